/**
 * Changes whether the gate's tables have an owner. batond owns them only while it runs, because nft 1.0.6 lists a table
 * whose owner has exited in a form that it cannot load, so a saved firewall would fail at boot. The kernel cannot change
 * the PERSIST flag of a table, so one transaction deletes the tables and creates them again.
 */

import type { Ms } from '../../../src/core/base/time.js';
import type { NftablesSession } from '../netlink/nftables-session.js';
import { addElements, deleteTable, type NftMessage } from '../netlink/nftables.js';
import type { GateConfigLists } from './hook-rules.js';
import { dumpSetElements, readGateLease, tableExists } from './inspection.js';
import { RELAY_TABLE } from './relay-rules.js';
import { addLeases } from './renewal.js';
import { createGateTables, GATE_TABLES } from './rules.js';

/** Only a node that serves without a lease (rules K2, O2) opens its gate for longer than this. */
const UNLEASED_MIN_MS: Ms = 86_400_000;
/** The sets whose elements neither come from the configuration nor expire. */
const COPIED_SETS: readonly string[] = ['held4', 'held6', 'held_link', 'real4', 'real6', 'served'];

/**
 * Returns the transaction that recreates the tables with these flags and without relays. It returns null while a lease
 * is running, because a pause before the commit would extend the lease (rule G6). Throws `NetlinkError`.
 */
export async function recreateGateTables(
  session: NftablesSession,
  lists: GateConfigLists,
  flags: number,
): Promise<NftMessage[] | null> {
  const { leftMs } = await readGateLease(session);
  if (leftMs > 0 && (leftMs < UNLEASED_MIN_MS || leftMs === Infinity)) return null;
  const messages = [...GATE_TABLES.map(deleteTable), ...createGateTables(lists, flags)];
  if (await tableExists(session, RELAY_TABLE)) messages.push(deleteTable(RELAY_TABLE));
  for (const table of GATE_TABLES) {
    for (const { name } of table.sets.filter((set) => COPIED_SETS.includes(set.name))) {
      const elements = (await dumpSetElements(session, table, name)).map(({ key }) => ({ key }));
      messages.push(...addElements(table, name, elements));
    }
  }
  return leftMs === 0 ? messages : [...messages, ...addLeases({ timeoutMs: Math.floor(leftMs) })];
}
