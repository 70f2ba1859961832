import { expect, test } from 'vitest';
import { LeaseRenewalBatches } from '../../../drivers/linux/gate/renewal.js';

/** An address that contains the placeholder bytes that are later replaced with the token's key. */
const MARKED = 'fd77::b1e5:5edc:ffe';
const HELD = [MARKED, ...Array.from({ length: 500 }, (_, i) => `10.78.${i >> 8}.${i & 255}`)];

test('a firewall lease renewal encodes the owned addresses before its time-limited step begins, and reuses the encoding until they change', () => {
  const renewal = new LeaseRenewalBatches();
  renewal.prepare(HELD);
  renewal.arm(20);
  const { bytes } = renewal.act(500, HELD);
  renewal.arm(20);
  expect(renewal.act(900, HELD).bytes).toBe(bytes);
  expect(renewal.act(900, HELD.slice(1)).bytes).not.toBe(bytes);
});

test('filling in the template of a firewall lease renewal does not alter an address that happens to contain the placeholder bytes', () => {
  const renewal = new LeaseRenewalBatches();
  renewal.arm(20);
  const { bytes } = renewal.act(500, HELD);
  expect(bytes.includes(Buffer.from('fd770000000000000000b1e55edc0ffe', 'hex'))).toBe(true);
});
