/** Leaves the gate's tables behind as batond 0.12.0 does. */

import {
  FORMER_LEASE_SET,
  hasLease,
  lacksArpLease,
  lacksLease,
  LEASE_SET,
} from '../../../../drivers/linux/gate/rule-parts.js';
import { encodeNftBatch } from '../../../../drivers/linux/netlink/batch.js';
import { NftablesSession } from '../../../../drivers/linux/netlink/nftables-session.js';
import { newTable, NFT_SET_TIMEOUT } from '../../../../drivers/linux/netlink/nftables.js';
import { monotonicMs } from '../../../../drivers/linux/runtime/wake-timer.js';

/** The gate is closed if `leaseMs` is 0. Returns a time by which the lease has ended. */
export async function leaveFormerGate(addresses: string[], leaseMs: number, tableFlags: number): Promise<number> {
  Object.assign(LEASE_SET, { name: FORMER_LEASE_SET, flags: NFT_SET_TIMEOUT, size: undefined });
  for (const lookup of [hasLease, lacksLease, lacksArpLease]) Object.assign(lookup.at(-1)!, { set: FORMER_LEASE_SET });
  // These modules build their rules when they load, so they are loaded after the set has changed.
  const { addLeases } = await import('../../../../drivers/linux/gate/renewal.js');
  const { addToGateList, createGateTables, GATE_TABLES } = await import('../../../../drivers/linux/gate/rules.js');
  const session = new NftablesSession('owner');
  const tables = GATE_TABLES.map((table) => newTable(table, tableFlags));
  const contents = createGateTables({ floating: addresses, nic: ['eth0'], probe: [] }).filter(
    ({ type }) => type !== tables[0]!.type,
  );
  const lease = leaseMs === 0 ? [] : [...addToGateList('held', addresses), ...addLeases({ timeoutMs: leaseMs })];
  await session.commit(encodeNftBatch([...tables, ...contents, ...lease]));
  session.close();
  return monotonicMs() + leaseMs;
}
