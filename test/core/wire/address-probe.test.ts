import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatIp } from '../../../src/base/ip.js';
import {
  decodeProbeRequest,
  decodeProbeResult,
  encodeProbeRequest,
  encodeProbeResult,
  PROBE_ADDRESSES_MAX,
  MAX_OWN_MACS_PER_PROBE_MESSAGE,
} from '../../../src/core/wire/address-probe.js';
import { readMac } from '../../../src/core/wire/mac.js';
import { PART_MAX_BYTES } from '../../../src/core/wire/part.js';

const octets = (length: number): fc.Arbitrary<Uint8Array> => fc.uint8Array({ minLength: length, maxLength: length });
const mac = octets(6).map((bytes) => readMac(bytes, 0));
const address = fc.oneof(octets(4), octets(16)).map(formatIp);
const token = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const macs = fc.array(mac, { maxLength: MAX_OWN_MACS_PER_PROBE_MESSAGE });
const inquiry = fc.record({ token, macs, addresses: fc.array(address, { maxLength: PROBE_ADDRESSES_MAX }) });
const probeResult = fc.record({
  token,
  macs,
  seen: fc.array(fc.record({ address, mac }), { maxLength: PROBE_ADDRESSES_MAX }),
});
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

describe('probe requests and probe results', () => {
  it('a probe request and a probe result are encoded to the expected bytes', () => {
    const macs = ['02:00:00:00:00:01'];
    expect(hex(encodeProbeRequest({ token: 0x01020304, macs, addresses: ['10.77.0.100', 'fd77::100'] }))).toBe(
      '01020304' + '01020000000001' + '02' + '040a4d0064' + '06fd770000000000000000000000000100',
    );
    const seen = [{ address: '10.77.0.100', mac: '02:00:00:00:00:02' }];
    expect(hex(encodeProbeResult({ token: 7, macs: [], seen }))).toBe(
      '00000007' + '00' + '01' + '040a4d0064' + '020000000002',
    );
  });

  it('any probe request or result fits in a heartbeat part and is unchanged by encoding and decoding', async () => {
    await fc.assert(
      fc.property(inquiry, probeResult, (asked, seen) => {
        expect(decodeProbeRequest(encodeProbeRequest(asked))).toEqual(asked);
        expect(decodeProbeResult(encodeProbeResult(seen))).toEqual(seen);
        expect(encodeProbeRequest(asked).length).toBeLessThanOrEqual(PART_MAX_BYTES);
        expect(encodeProbeResult(seen).length).toBeLessThanOrEqual(PART_MAX_BYTES);
      }),
    );
  });

  it('the probe request and result decoders never throw on random bytes, and what they accept re-encodes to the same bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: PART_MAX_BYTES }), (bytes) => {
        const asked = decodeProbeRequest(bytes);
        if (asked !== null) expect(hex(encodeProbeRequest(asked))).toBe(hex(bytes));
        const seen = decodeProbeResult(bytes);
        if (seen !== null) expect(hex(encodeProbeResult(seen))).toBe(hex(bytes));
      }),
    );
  });

  it('a probe request is rejected if it has an extra or missing byte, too many MACs, or an unknown address family', async () => {
    await fc.assert(
      fc.property(inquiry, (asked) => {
        const bytes = encodeProbeRequest(asked);
        expect(decodeProbeRequest(bytes.subarray(0, -1))).toBeNull();
        expect(decodeProbeRequest(Uint8Array.of(...bytes, 0))).toBeNull();
      }),
    );
    expect(decodeProbeRequest(Uint8Array.of(0, 0, 0, 0, MAX_OWN_MACS_PER_PROBE_MESSAGE + 1, 0))).toBeNull();
    expect(decodeProbeRequest(Uint8Array.of(0, 0, 0, 0, 0, 1, 5, 1, 2, 3, 4))).toBeNull();
  });
});
