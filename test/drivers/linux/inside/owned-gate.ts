/** Leaves the gate's tables behind as batond 0.12.0 does on Linux 6.9 or later. */

import { addLeases } from '../../../../drivers/linux/gate/renewal.js';
import { addToGateList, createGateTables, GATE_TABLES } from '../../../../drivers/linux/gate/rules.js';
import { encodeNftBatch } from '../../../../drivers/linux/netlink/batch.js';
import { NftablesSession } from '../../../../drivers/linux/netlink/nftables-session.js';
import { newTable, NFT_TABLE_F_OWNER, NFT_TABLE_F_PERSIST } from '../../../../drivers/linux/netlink/nftables.js';
import { monotonicMs } from '../../../../drivers/linux/runtime/wake-timer.js';

/** The gate is closed if `leaseMs` is 0. Returns a time by which the lease has ended. */
export async function leaveOwnedGate(addresses: string[], leaseMs: number): Promise<number> {
  const session = new NftablesSession('owner');
  const tables = GATE_TABLES.map((table) => newTable(table, NFT_TABLE_F_OWNER | NFT_TABLE_F_PERSIST));
  const contents = createGateTables({ floating: addresses, nic: ['eth0'], probe: [] }).filter(
    ({ type }) => type !== tables[0]!.type,
  );
  const lease = leaseMs === 0 ? [] : [...addToGateList('held', addresses), ...addLeases({ timeoutMs: leaseMs })];
  await session.commit(encodeNftBatch([...tables, ...contents, ...lease]));
  session.close();
  return monotonicMs() + leaseMs;
}
