import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeLldp } from '../../../src/core/wire/lldp.js';
import { formatPort } from '../../../src/render/text/link-words.js';
import { CHASSIS, lldpFrame, PORT, TTL_120, type TestTlv } from './lldp-frames.js';

const MAC = '02:00:00:00:00:aa';

it('a frame is decoded from its canonical bytes, and padding after the end marker is ignored', () => {
  const hex =
    '0180c200000e 020000000007 88cc 020704 0200000000aa 040805 4769312f302f37 06020078 0a04 73772d61 0000 ffff';
  expect(decodeLldp(Buffer.from(hex.replaceAll(' ', ''), 'hex'))).toEqual({
    sourceMac: '02:00:00:00:00:07',
    neighbor: { switch: 'sw-a', port: 'Gi1/0/7', chassisId: MAC },
    portId: 'Gi1/0/7',
    ttlMs: 120_000,
    isEndStation: false,
  });
});

it.each<[string, TestTlv[], string, string]>([
  ['a switch without a name has its chassis ID', [CHASSIS, PORT, TTL_120], MAC, 'Gi1/0/7'],
  ['a named port ignores its description', [CHASSIS, PORT, TTL_120, [4, 'uplink']], MAC, 'Gi1/0/7'],
  ['a MAC gives way to the description', [CHASSIS, [2, 3, 2, 0, 0, 0, 0, 1], TTL_120, [4, 'swp1']], MAC, 'swp1'],
  ['an SNMP index gives way to the description', [CHASSIS, [2, 7, '523'], TTL_120, [4, 'ge-0/0/1']], MAC, 'ge-0/0/1'],
  ['a port number stays', [CHASSIS, [2, 7, '24'], TTL_120, [4, 'uplink']], MAC, '24'],
  ['an address is formatted', [[1, 5, 1, 10, 0, 0, 1], PORT, TTL_120], '10.0.0.1', 'Gi1/0/7'],
  ['a binary ID is shown in hex', [CHASSIS, [2, 7, 0, 200], TTL_120], MAC, '00c8'],
  ['a terminating zero is dropped', [CHASSIS, [2, 5, 'e1', 0], TTL_120, [5, 'sw', 0]], 'sw', 'e1'],
  ['control characters are replaced', [CHASSIS, PORT, TTL_120, [5, '\x1b[2Ja\r\n`b\u202e']], '?[2Ja ?b?', 'Gi1/0/7'],
  ['UTF-8 is kept', [CHASSIS, [2, 7, 'Büro 3'], TTL_120, [5, '交换机-Köln']], '交换机-Köln', 'Büro 3'],
  ['invalid UTF-8 is replaced', [CHASSIS, PORT, TTL_120, [5, 'K', 0xf6, 'ln']], 'K?ln', 'Gi1/0/7'],
  ['invisible characters are replaced', [CHASSIS, PORT, TTL_120, [5, 'a\u200b\u3164\u2028\x9b']], 'a????', 'Gi1/0/7'],
  [
    'no character is cut in half',
    [CHASSIS, PORT, TTL_120, [5, `x${'𠀀'.repeat(70)}`]],
    `x${'𠀀'.repeat(63)}`,
    'Gi1/0/7',
  ],
  ['a long name is cut', [CHASSIS, PORT, TTL_120, [5, 'x'.repeat(511)]], 'x'.repeat(64), 'Gi1/0/7'],
])('%s', (_, tlvs, name, port) => {
  expect(decodeLldp(lldpFrame(tlvs))?.neighbor).toMatchObject({ switch: name, port });
});

it.each<[TestTlv[], string]>([
  [[PORT, TTL_120, [4, 'rack 7']], 'Gi1/0/7 (rack 7)'],
  [[PORT, TTL_120, [4, 'Gi1/0/7']], 'Gi1/0/7'],
  [[[2, 7, '523'], TTL_120, [4, 'ge-0/0/1']], 'ge-0/0/1 (ID 523)'],
])('a port is shown with its ID and its description (case %#)', (tlvs, text) => {
  expect(formatPort(decodeLldp(lldpFrame([CHASSIS, ...tlvs]))!.neighbor)).toBe(text);
});

it('the management address is the first complete IP address', () => {
  const addresses: TestTlv[] = [
    [8, 7, 6, 2, 0, 0, 0, 0, 1],
    [8, 5, 1, 10],
    [8, 5, 1, 0, 0, 0, 0],
    [8, 5, 1, 10, 0, 0, 9, 2],
  ];
  expect(decodeLldp(lldpFrame([CHASSIS, PORT, TTL_120, ...addresses]))!.neighbor.managementAddress).toBe('10.0.0.9');
});

const MAC_PORT: TestTlv = [2, 3, 2, 0, 0, 0, 0, 1];
const capable = (enabled: number): TestTlv => [7, 0, 0xff, 0, enabled];
const med = (deviceType: number): TestTlv => [127, 0, 0x12, 0xbb, 1, 0, 1, deviceType];

it.each<[string, TestTlv[], boolean]>([
  ['a Windows desktop', [MAC_PORT, TTL_120, [5, 'DESKTOP-1'], med(1)], true],
  ['the firmware of a NIC', [MAC_PORT, TTL_120], true],
  ['a server', [PORT, TTL_120, capable(0x80)], true],
  ['a telephone', [PORT, TTL_120, capable(0x24)], true],
  ['an access point', [PORT, TTL_120, capable(0x0c)], true],
  ['a switch with LLDP-MED', [PORT, TTL_120, capable(0x14), med(4)], false],
  ['a router with a radio', [PORT, TTL_120, capable(0x1c)], false],
  ['a switch without optional fields', [PORT, TTL_120], false],
  ['a switch without a name', [MAC_PORT, TTL_120, capable(0x04)], false],
])('whether %s is an end station', (_, tlvs, isEndStation) => {
  expect(decodeLldp(lldpFrame([CHASSIS, ...tlvs]))).toMatchObject({ isEndStation });
});

it.each<[string, Uint8Array]>([
  ['no time to live', lldpFrame([CHASSIS, PORT])],
  ['a short time to live', lldpFrame([CHASSIS, PORT, [3, 1]])],
  ['the wrong order', lldpFrame([PORT, CHASSIS, TTL_120])],
  ['an empty port ID', lldpFrame([CHASSIS, [2, 5], TTL_120])],
  ['a truncated TLV', lldpFrame([CHASSIS, PORT, TTL_120, [5, 'sw-a']]).subarray(0, -1)],
  ['a destination that bridges forward', lldpFrame([CHASSIS, PORT, TTL_120], undefined, '01:80:c2:00:00:00')],
])('a frame with %s is rejected', (_, frame) => {
  expect(decodeLldp(frame)).toBeNull();
});

it('any frame is either rejected or decoded to short printable text', async () => {
  const bytes = fc.oneof(fc.array(fc.nat(255), { maxLength: 300, size: 'max' }), fc.array(fc.nat(255)));
  const tlv = (type: fc.Arbitrary<number>): fc.Arbitrary<TestTlv> =>
    fc.tuple(type, fc.nat(8), bytes).map(([kind, subtype, value]): TestTlv => [kind, subtype, ...value]);
  const mandatory = fc.tuple(...[1, 2, 3].map((type) => tlv(fc.constant(type))));
  const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 2 });
  const outcomes = { rejected: 0, decoded: 0 };
  await fc.assert(
    fc.property(mandatory, fc.array(tlv(fc.nat(8)), { maxLength: 4 }), damage, (first, more, changes) => {
      const frame = lldpFrame([...first, ...more]);
      for (const [at, byte] of changes) frame[at % frame.length] = byte;
      const heard = decodeLldp(frame);
      outcomes[heard === null ? 'rejected' : 'decoded']++;
      if (heard === null) return;
      for (const text of Object.values(heard.neighbor)) expect(text).toMatch(/^[^\p{C}\p{Zl}\p{Zp}`]{1,64}$/u);
    }),
    { numRuns: 1000 },
  );
  expect(Math.min(outcomes.rejected, outcomes.decoded)).toBeGreaterThan(50);
});
