/** Builds LLDP frames for tests. */

import { encodeEthernet } from '../../../src/core/wire/ethernet.js';
import { ETHERTYPE_LLDP, NEAREST_BRIDGE_MAC } from '../../../src/core/wire/lldp.js';

export type TestTlv = [type: number, ...value: (number | string)[]];

export const CHASSIS: TestTlv = [1, 4, 2, 0, 0, 0, 0, 0xaa];
export const PORT: TestTlv = [2, 5, 'Gi1/0/7'];
export const TTL_120: TestTlv = [3, 0, 120];

export function lldpFrame(tlvs: TestTlv[], source = '02:00:00:00:00:07', destination = NEAREST_BRIDGE_MAC): Uint8Array {
  const payload = tlvs.flatMap(([type, ...pieces]) => {
    const value = pieces.flatMap((piece) => (typeof piece === 'string' ? [...Buffer.from(piece)] : piece));
    return [(type << 1) | (value.length >> 8), value.length & 0xff, ...value];
  });
  return encodeEthernet({ destination, source, etherType: ETHERTYPE_LLDP, payload: Uint8Array.from(payload) });
}
