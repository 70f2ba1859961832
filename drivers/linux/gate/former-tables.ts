/**
 * Takes over the tables that batond 0.12.0 leaves, from which a saved firewall would not load reliably. Their lease is in
 * a set that is not dynamic, and on Linux 6.9 or later they have the flag PERSIST. The kernel can change neither, so one
 * transaction deletes the tables and creates them again, with the same addresses and lease.
 */

import type { Ms } from '../../../src/base/time.js';
import { randomBytes } from '../native/crypto.js';
import { encodeNftBatch, NftTransactionError } from '../netlink/batch.js';
import type { NftablesSession } from '../netlink/nftables-session.js';
import { addElements, deleteElements, deleteTable, type NftMessage } from '../netlink/nftables.js';
import type { GateConfigLists } from './hook-rules.js';
import { dumpSetElements, dumpSets, readGateLease, tableExists } from './inspection.js';
import { RELAY_TABLE } from './relay-rules.js';
import { addLeases } from './renewal.js';
import { FORMER_LEASE_SET, LEASE_SET } from './rule-parts.js';
import { createGateTables, GATE_TABLES, GATE_TOKEN_KEY_BYTES, INET_GATE_TABLE } from './rules.js';

/** The sets whose elements neither come from the configuration nor expire. */
const COPIED_SETS: readonly string[] = ['held4', 'held6', 'held_link', 'real4', 'real6', 'served'];
const FIRST_TOKEN_MS: Ms = 20;

/** Returns whether both tables have all the sets of batond 0.12.0, and have no newer lease. Throws `NetlinkError`. */
export async function hasFormerGateTables(session: NftablesSession): Promise<boolean> {
  for (const table of GATE_TABLES) {
    const found = (await dumpSets(session, table)).map(({ name }) => name);
    const expected = table.sets.map((set) => (set === LEASE_SET ? FORMER_LEASE_SET : set.name));
    if (found.includes(LEASE_SET.name) || !expected.every((name) => found.includes(name))) return false;
  }
  return true;
}

/**
 * Replaces the tables with copies in the current form, without relays. A token keeps a pause from extending the lease
 * (rules G2 to G4). The lease loses the token's lifetime twice: once for that pause, and once for the time in which the
 * kernel creates the tables. Throws `NetlinkError`.
 */
export async function recreateGateTables(session: NftablesSession, lists: GateConfigLists): Promise<void> {
  const copy = await copyOfTables(session, lists);
  for (let tokenMs = FIRST_TOKEN_MS; ; tokenMs *= 2) {
    const key = randomBytes(GATE_TOKEN_KEY_BYTES);
    await session.commit(encodeNftBatch(addElements(INET_GATE_TABLE, 'token', [{ key, timeoutMs: tokenMs }])));
    const timeoutMs = Math.floor((await readGateLease(session)).leftMs) - 2 * tokenMs;
    if (timeoutMs <= 0 || timeoutMs === Infinity) return session.commit(encodeNftBatch(copy));
    const messages = [deleteElements(INET_GATE_TABLE, 'token', [key]), ...copy, ...addLeases({ timeoutMs })];
    try {
      return await session.commit(encodeNftBatch(messages));
    } catch (error) {
      if (!(error instanceof NftTransactionError && error.isOnly(0, 'ENOENT'))) throw error;
    }
  }
}

async function copyOfTables(session: NftablesSession, lists: GateConfigLists): Promise<NftMessage[]> {
  const messages = [...GATE_TABLES.map(deleteTable), ...createGateTables(lists)];
  if (await tableExists(session, RELAY_TABLE)) messages.push(deleteTable(RELAY_TABLE));
  for (const table of GATE_TABLES) {
    for (const { name } of table.sets.filter((set) => COPIED_SETS.includes(set.name))) {
      const elements = (await dumpSetElements(session, table, name)).map(({ key }) => ({ key }));
      messages.push(...addElements(table, name, elements));
    }
  }
  return messages;
}
