/** Compares the gate's nftables tables in the kernel with their expected contents. */

import type { Ms } from '../../../src/base/time.js';
import { belongsToClientRules } from '../clients/rules.js';
import type { NftablesSession } from '../netlink/nftables-session.js';
import {
  decodeChain,
  decodeElements,
  decodeRule,
  decodeSet,
  decodeTable,
  encodeFamilyDump,
  encodeElementDump,
  encodeRuleDump,
  chainSignature,
  NFT_MSG_GETCHAIN,
  NFT_MSG_GETRULE,
  NFT_MSG_GETSET,
  NFT_MSG_GETSETELEM,
  NFT_MSG_GETTABLE,
  type DumpedSetElement,
  type NftChain,
  type NftSet,
  type NftTable,
} from '../netlink/nftables.js';
import type { GateConfigLists } from './hook-rules.js';
import { belongsToPacketRules } from './packet-rules.js';
import { FORMER_LEASE_SET, LEASE_ETHERTYPES, LEASE_SET } from './rule-parts.js';
import {
  ARP_GATE_TABLE,
  INET_GATE_TABLE,
  nicNameFromSetKey,
  nftSetsForGateList,
  GATE_TABLES,
  chainsOf,
  type GateTable,
  type GateListName,
  type GateTableContents,
  addressFromSetKey,
} from './rules.js';

export interface GateInspection {
  /**
   * The tables that exist. `lacks` lists the missing sets and chains, and is null if the table has an unexpected or
   * altered one.
   */
  tables: { table: GateTable; flags: number; lacks: GateTableContents | null }[];
  /** Descriptions of the differences, or an empty list if there are none. The elements of the sets are not compared. */
  wrong: string[];
}

type Dumping = Pick<NftablesSession, 'dump'>;

/** Reads baton's two nftables tables and compares them with their definitions. Throws `NetlinkError`. */
export async function inspectGateTables(session: Dumping, lists: GateConfigLists): Promise<GateInspection> {
  const tables: GateInspection['tables'] = [];
  const wrong: string[] = [];
  for (const table of GATE_TABLES) {
    const [found] = await session.dump(NFT_MSG_GETTABLE, encodeFamilyDump(table), (payload) =>
      decodeTable(payload, table),
    );
    if (found === undefined) {
      wrong.push(missingTableText(table));
      continue;
    }
    const { lacks, words } = await differences(session, table, lists);
    tables.push({ table, ...found, lacks });
    wrong.push(...words);
  }
  return { tables, wrong };
}

const missingTableText = ({ family, name }: NftTable): string => `table ${family} ${name} is missing`;

/** Returns a description of each of baton's two tables that does not exist. Throws `NetlinkError`. */
export async function describeMissingTables(session: Dumping): Promise<string[]> {
  const missing: string[] = [];
  for (const table of GATE_TABLES) if (!(await tableExists(session, table))) missing.push(missingTableText(table));
  return missing;
}

export async function tableExists(session: Dumping, table: NftTable): Promise<boolean> {
  const found = await session.dump(NFT_MSG_GETTABLE, encodeFamilyDump(table), (payload) => decodeTable(payload, table));
  return found.length > 0;
}

/** Returns whether each chain of the table has as many rules as its definition. Throws `NetlinkError`. */
export async function ruleCountsMatch(
  session: Dumping,
  table: NftTable,
  chains: readonly NftChain[],
): Promise<boolean> {
  const found = await session.dump(NFT_MSG_GETRULE, encodeRuleDump(table), (payload) =>
    decodeRule(payload, table, (name) => !belongsToPacketRules({ name })),
  );
  return text(found.map(({ chain }) => chain)) === text(chains.flatMap(({ name, rules }) => rules.map(() => name)));
}

export const dumpSets = (session: Dumping, table: NftTable): Promise<NftSet[]> =>
  session.dump(NFT_MSG_GETSET, encodeFamilyDump(table), (payload) => decodeSet(payload, table));

export const dumpChains = (session: Dumping, table: NftTable): Promise<{ name: string; form: string }[]> =>
  session.dump(NFT_MSG_GETCHAIN, encodeFamilyDump(table), (payload) => decodeChain(payload, table));

async function differences(
  session: Dumping,
  table: GateTable,
  lists: GateConfigLists,
): Promise<{ lacks: GateTableContents | null; words: string[] }> {
  const name = `${table.family} ${table.name}`;
  const wantedChains = chainsOf(table, lists);
  const whileCounting = chainsOf(table, lists, true);
  // The rules that count clients may be present or not. They see only packets that the gate has admitted.
  // So may those that renew the lease, whose effect each renewal verifies.
  const isOfGate = (item: { name: string }): boolean =>
    !belongsToPacketRules(item) && (table !== INET_GATE_TABLE || !belongsToClientRules(item));
  const sets = (await dumpSets(session, table)).filter(isOfGate);
  const chains = (await dumpChains(session, table)).filter(isOfGate);
  const rules = await session.dump(NFT_MSG_GETRULE, encodeRuleDump(table), (payload) =>
    decodeRule(payload, table, (chain) => isOfGate({ name: chain })),
  );
  const missingSets = findMissing(table.sets, sets, (set) => set);
  const missingChains = findMissing(wantedChains, chains, (chain) => ({
    name: chain.name,
    form: chainSignature(chain),
  }));
  const words: string[] = [];
  if (missingSets?.length !== 0) words.push(`the sets of table ${name} were changed`);
  if (missingChains?.length !== 0) words.push(`the chains of table ${name} were changed`);
  for (const [i, chain] of wantedChains.entries()) {
    const found = rules.filter((rule) => rule.chain === chain.name).map((rule) => rule.expressions);
    if (![chain.rules, whileCounting[i]!.rules].some((wanted) => JSON.stringify(found) === JSON.stringify(wanted))) {
      words.push(`the rules of chain ${name} ${chain.name} were changed`);
    }
  }
  return { lacks: missingSets && missingChains && { sets: missingSets, chains: missingChains }, words };
}

/** Returns the items of `wanted` that were not found, or null if anything unexpected was found. */
function findMissing<T>(wanted: readonly T[], found: readonly object[], formOf: (item: T) => object): T[] | null {
  const lines = found.map(asLine);
  const missing = wanted.filter((one) => !lines.includes(asLine(formOf(one))));
  return found.length + missing.length === wanted.length ? missing : null;
}

const asLine = (thing: object): string => JSON.stringify(Object.entries(thing).sort());
const text = (lines: string[]): string => lines.sort().join('\n');

/** Returns the combined elements of the given sets of a table. */
export async function dumpSetElements(
  session: Dumping,
  table: NftTable,
  ...sets: string[]
): Promise<DumpedSetElement[]> {
  const found: DumpedSetElement[][][] = [];
  for (const set of sets) {
    found.push(await session.dump(NFT_MSG_GETSETELEM, encodeElementDump(table, set), decodeElements));
  }
  return found.flat(2);
}

/** Returns whether the list's sets in both tables contain exactly these addresses or NICs. Throws `NetlinkError`. */
export async function gateListMatchesKernelSets(
  session: Dumping,
  list: GateListName,
  names: readonly string[],
): Promise<boolean> {
  for (const { table, set, keys } of nftSetsForGateList(list, names)) {
    const found = (await dumpSetElements(session, table, set)).map(({ key }) => key.toString('hex'));
    if (text(found) !== text(keys.map((key) => key.toString('hex')))) return false;
  }
  return true;
}

/** A table that was changed, or that another version created, can lack some sets. */
async function readerOfExistingSets(
  session: Dumping,
  table: NftTable = INET_GATE_TABLE,
): Promise<(...sets: string[]) => Promise<DumpedSetElement[]>> {
  const existingSets = await dumpSets(session, table);
  return (...sets) =>
    dumpSetElements(session, table, ...sets.filter((set) => existingSets.some(({ name }) => name === set)));
}

/**
 * Reads the configured lists from the kernel's sets, regardless of the rules. A missing set counts as empty.
 * Throws `NetlinkError`.
 */
export async function readGateLists(session: Dumping): Promise<GateConfigLists> {
  const elementsIn = await readerOfExistingSets(session);
  return {
    floating: (await elementsIn('floating4', 'floating6', 'floating_link')).flatMap(
      ({ key }) => addressFromSetKey(key) ?? [],
    ),
    nic: (await elementsIn('nic')).map(({ key }) => nicNameFromSetKey(key)),
    probe: (await elementsIn('probe')).map(({ key }) => String(key.readUInt16BE())),
  };
}

/**
 * Returns the virtual IPs that the nftables rules currently allow, and the remaining lease time. Throws
 * `NetlinkError`.
 */
export async function readGateLease(session: Dumping): Promise<{ held: string[]; leftMs: Ms }> {
  const elementsIn = await readerOfExistingSets(session);
  const held = await elementsIn('held4', 'held6', 'held_link');
  const elementsInArpTable = await readerOfExistingSets(session, ARP_GATE_TABLE);
  const leases = [
    ...(await elementsIn(LEASE_SET.name, FORMER_LEASE_SET)),
    ...(await elementsInArpTable(LEASE_SET.name, FORMER_LEASE_SET)),
  ];
  const left = leases.filter(({ key }) => Object.values(LEASE_ETHERTYPES).some((protocol) => protocol.equals(key)));
  return {
    held: held.flatMap(({ key }) => addressFromSetKey(key) ?? []),
    leftMs: Math.max(0, ...left.map(({ leftMs }) => leftMs ?? Infinity)),
  };
}
