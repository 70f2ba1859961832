/** Test cases that nics-kernel.test.ts runs inside a network namespace. */

import { NicRegistry } from '../../../../drivers/linux/interfaces/nics.js';
import { readIfindex, ip } from './kernel.js';

/** Swaps the names of two NICs, and returns the names that the NIC table then has for their ifindexes. */
export function swapped(one: string, other: string) {
  const nics = new NicRegistry([one, other]);
  nics.refresh();
  for (const [from, to] of [
    [one, 'aside'],
    [other, one],
    ['aside', other],
  ]) {
    ip(`link set ${from} name ${to}`);
  }
  nics.refresh([one]);
  nics.refresh([other]);
  return [one, other].map((nic) => nics.nameOf(readIfindex(nic)));
}
