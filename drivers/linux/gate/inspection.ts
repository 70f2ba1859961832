/** Our tables as the kernel has them, against what they must be. */
import type { Ms } from '../../../src/input.js';
import { addressText } from '../netlink/address-text.js';
import {
  decodeChain,
  decodeElements,
  decodeRule,
  decodeSet,
  decodeTable,
  dumpOf,
  dumpOfElements,
  dumpOfRules,
  formOfChain,
  NFT_MSG_GETCHAIN,
  NFT_MSG_GETRULE,
  NFT_MSG_GETSET,
  NFT_MSG_GETSETELEM,
  NFT_MSG_GETTABLE,
  type FoundElement,
  type Table,
} from '../netlink/nftables.js';
import type { NftablesSession } from '../netlink/nftables-session.js';
import {
  ARP,
  INET,
  nicOfKey,
  PROTOCOL,
  setsOf,
  TABLES,
  type FileLists,
  type GateTable,
  type List,
  type Parts,
} from './rules.js';

export interface Found {
  /** Those that are there. `lacks` null: it has a set or chain that it must not have, or in another form. */
  tables: { table: GateTable; flags: number; owner?: number; lacks: Parts | null }[];
  /** What is not as it must be, in words; empty if all is, what the lists hold aside. */
  wrong: string[];
}

type Dumping = Pick<NftablesSession, 'dump'>;

/** Throws NetlinkError. */
export async function inspect(session: Dumping): Promise<Found> {
  const tables: Found['tables'] = [];
  const wrong: string[] = [];
  for (const table of TABLES) {
    const [found] = await session.dump(NFT_MSG_GETTABLE, dumpOf(table), (payload) => decodeTable(payload, table));
    if (found === undefined) {
      wrong.push(`table ${table.family} ${table.name} is missing`);
      continue;
    }
    const { lacks, words } = await differences(session, table);
    tables.push({ table, ...found, lacks });
    wrong.push(...words);
  }
  return { tables, wrong };
}

async function differences(session: Dumping, table: GateTable): Promise<{ lacks: Parts | null; words: string[] }> {
  const name = `${table.family} ${table.name}`;
  const sets = await session.dump(NFT_MSG_GETSET, dumpOf(table), (payload) => decodeSet(payload, table));
  const chains = await session.dump(NFT_MSG_GETCHAIN, dumpOf(table), (payload) => decodeChain(payload, table));
  const rules = await session.dump(NFT_MSG_GETRULE, dumpOfRules(table), (payload) => decodeRule(payload, table));
  const lackedSets = lacking(table.sets, sets, (set) => set);
  const lackedChains = lacking(table.chains, chains, (chain) => ({ name: chain.name, form: formOfChain(chain) }));
  const words: string[] = [];
  if (lackedSets?.length !== 0) words.push(`the sets of table ${name} are others`);
  if (lackedChains?.length !== 0) words.push(`the chains of table ${name} are others`);
  for (const chain of table.chains) {
    const found = rules.filter((rule) => rule.chain === chain.name).map((rule) => rule.expressions);
    if (JSON.stringify(found) !== JSON.stringify(chain.rules))
      words.push(`the rules of chain ${name} ${chain.name} are others`);
  }
  return { lacks: lackedSets && lackedChains && { sets: lackedSets, chains: lackedChains }, words };
}

/** Of `wanted` those that were not found. Null: something else was found. */
function lacking<T>(wanted: readonly T[], found: readonly object[], formOf: (one: T) => object): T[] | null {
  const lines = found.map(asLine);
  const lacked = wanted.filter((one) => !lines.includes(asLine(formOf(one))));
  return found.length + lacked.length === wanted.length ? lacked : null;
}

const asLine = (thing: object): string => JSON.stringify(Object.entries(thing).sort());
const text = (lines: string[]): string => lines.sort().join('\n');

/** Of these sets of that table together. */
async function elementsOf(session: Dumping, table: Table, ...sets: string[]): Promise<FoundElement[]> {
  const found: FoundElement[][][] = [];
  for (const set of sets)
    found.push(await session.dump(NFT_MSG_GETSETELEM, dumpOfElements(table, set), decodeElements));
  return found.flat(2);
}

/** Is the list, in both tables, just these addresses or NICs? Throws NetlinkError. */
export async function holds(session: Dumping, list: List, names: readonly string[]): Promise<boolean> {
  for (const { table, set, keys } of setsOf(list, names)) {
    const found = (await elementsOf(session, table, set)).map(({ key }) => key.toString('hex'));
    if (text(found) !== text(keys.map((key) => key.toString('hex')))) return false;
  }
  return true;
}

/** What is in the lists, whatever the rules around them are; nothing where there is none. Throws NetlinkError. */
export async function listed(session: Dumping): Promise<FileLists> {
  const there = await session.dump(NFT_MSG_GETSET, dumpOf(INET), (payload) => decodeSet(payload, INET));
  const elementsIn = (...sets: string[]): Promise<FoundElement[]> =>
    elementsOf(session, INET, ...sets.filter((set) => there.some(({ name }) => name === set)));
  return {
    floating: (await elementsIn('floating4', 'floating6')).flatMap(({ key }) => addressText(key) ?? []),
    nic: (await elementsIn('nic')).map(({ key }) => nicOfKey(key)),
  };
}

/** What the gate lets speak at this moment, and for how long. Throws NetlinkError. */
export async function opening(session: Dumping): Promise<{ held: string[]; leftMs: Ms }> {
  const held = await elementsOf(session, INET, 'held4', 'held6');
  const leases = [...(await elementsOf(session, INET, 'lease')), ...(await elementsOf(session, ARP, 'lease'))];
  const left = leases.filter(({ key }) => Object.values(PROTOCOL).some((protocol) => protocol.equals(key)));
  return {
    held: held.flatMap(({ key }) => addressText(key) ?? []),
    leftMs: Math.max(0, ...left.map(({ leftMs }) => leftMs ?? Infinity)),
  };
}
