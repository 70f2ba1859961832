import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isMacvlanName, macvlanAlias, macvlanName, MACVLAN_ALIAS_PREFIX } from '../../../src/base/macvlan.js';
import { decodeMacTest, encodeMacTest, MAX_MACS_PER_TEST_MESSAGE } from '../../../src/core/wire/mac-test.js';
import { parseMac, derivePlaceholderMac } from '../../../src/core/wire/mac.js';

const mac = fc
  .uint8Array({ minLength: 6, maxLength: 6 })
  .map((bytes) => [...bytes].map((octet) => octet.toString(16).padStart(2, '0')).join(':'));

describe('the MAC test message', () => {
  it('a MAC test message with one MAC is encoded to the expected bytes and decoded back', () => {
    const trial = { token: 0x01020304, macs: ['02:ba:73:00:00:64'] };
    expect(Buffer.from(encodeMacTest(trial)).toString('hex')).toBe('0102030401' + '02ba73000064');
    expect(decodeMacTest(encodeMacTest(trial))).toEqual(trial);
  });

  it('any MAC test message is unchanged by encoding and decoding', async () => {
    const trial = fc.record({
      token: fc.nat(2 ** 31 - 1),
      macs: fc.array(mac, { maxLength: MAX_MACS_PER_TEST_MESSAGE }),
    });
    await fc.assert(fc.property(trial, (each) => void expect(decodeMacTest(encodeMacTest(each))).toEqual(each)));
  });

  it('a MAC test message with the wrong length or too many MACs is rejected', () => {
    const whole = encodeMacTest({ token: 7, macs: ['02:ba:73:00:00:64'] });
    for (let length = 0; length < whole.length; length++) expect(decodeMacTest(whole.slice(0, length))).toBeNull();
    expect(decodeMacTest(Uint8Array.of(...whole, 0))).toBeNull();
    expect(decodeMacTest(Uint8Array.of(0, 0, 0, 1, MAX_MACS_PER_TEST_MESSAGE + 1, ...new Uint8Array(54)))).toBeNull();
  });
});

describe('macvlan names and spare MACs', () => {
  it("a macvlan name is deterministic, unique for each NIC and MAC, and within the kernel's 15-character limit", () => {
    expect(macvlanName('eth0', '02:ba:73:00:00:64')).toBe(macvlanName('eth0', '02:ba:73:00:00:64'));
    const names = new Set<string>();
    for (const nic of ['eth0', 'eth1', 'enp3s0f1', 'bond0']) {
      for (let i = 0; i < 64; i++) names.add(macvlanName(nic, `02:ba:73:00:00:${i.toString(16).padStart(2, '0')}`));
    }
    expect(names.size).toBe(4 * 64);
    for (const name of names) {
      expect(isMacvlanName(name)).toBe(true);
      expect(name.length).toBeLessThanOrEqual(15);
    }
    expect(isMacvlanName('eth0')).toBe(false);
    expect(macvlanAlias('eth0', '02:ba:73:00:00:64').startsWith(MACVLAN_ALIAS_PREFIX)).toBe(true);
  });

  it('a spare MAC is deterministic, locally administered, unicast, and different from the MAC that it replaces', async () => {
    await fc.assert(
      fc.property(mac, (each) => {
        const spare = derivePlaceholderMac(each);
        const [first] = parseMac(spare) ?? [];
        expect(first! & 0x03).toBe(0x02);
        expect(spare).toBe(derivePlaceholderMac(each));
        expect(spare).not.toBe(each);
      }),
    );
  });
});
