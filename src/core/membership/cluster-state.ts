/**
 * The document: the cluster's whole memory. Written by the coordinator only, replicated whole.
 */
import type { Origin, Revision } from '../revision.js';

/** Ordered by term, then revision. (−1, 0) is the blank document of a node without state. */
export interface Version {
  term: number;
  revision: number;
}

/** Name of the arbiter as a voter; no node's name can be it. */
export const ARBITER = '@arbiter';

export interface Voter {
  name: string;
  /** 32 hex digits, made with the voter's durable record: a lost disk is another voter. */
  storageId: string;
}

export interface Placement {
  /** Null: nowhere. */
  node: string | null;
  /** Version of the document that made the placement. */
  epoch: Version;
  state: 'run' | 'halt';
  /** Keys of `reasons`, the newest first; the last one is why it came to its node. */
  why?: string[];
  /** A prepared move (C7): who has served it so far, and in which epoch. Absent: nobody else can have it. */
  giver?: { node: string; epoch: Version };
  /** Of a halted exclusive package: its node has said that all is gone, so nobody has to ask or shut that node again. */
  isLetGo?: true;
  /** It was placed under a cluster file by which it starts only beside a watchdog of this time-out. */
  watchdogMs?: number;
}

/** Why a package was placed, or halted. */
export interface Reason {
  /** The named cause. */
  cause: string;
  /** In words. */
  text: string;
  /** Node on which it was before, if that is another one. */
  from?: string;
}

/** What operators said, until they say otherwise. */
export interface Orders {
  /** `baton cluster halt`: nothing runs. */
  clusterHalted: boolean;
  /** `baton node halt`: nothing runs there. */
  haltedNodes: string[];
  /** Nodes that will not come back: nobody waits for them. */
  removedNodes: string[];
  /** Package → what was ordered. Absent: as the cluster file says. */
  packages: Record<string, PackageOrder>;
  /** By `package db` or `node alpha`. Absent: none. */
  locks?: Record<string, Lock>;
  /** `baton cluster halt --keep-packages`. `nodes`: those whose gate may be open without a lease. */
  kept?: { phase: 'beginning' | 'on' | 'ending'; nodes: string[] };
}

export interface Lock {
  owner: string;
  reason: string;
  /** How long it lasts from the document of that version on; absent: until it is unlocked. */
  left?: { ms: number; from: string };
  /** The package was down when it was locked, and so it stays. */
  isDown?: true;
}

export interface PackageOrder {
  enabled?: boolean;
  /** `baton package halt`: it stays down until started. */
  halted?: boolean;
  /** Node to which an operator moved it: it does not go home by itself while it runs there. */
  at?: string;
  /** Epoch in which a program ended with exit code 1, for which the package was disabled. */
  failedIn?: string;
}

export interface FenceMark {
  /** `due`: no agent had success yet. */
  state: 'due' | 'done';
  /** Which agent did it: index in the cluster file; absent: none yet, or an operator vouches. */
  by?: number;
  /** How the node was kept from shared storage; an operator's word counts as `power`. Absent: it was not. */
  cut?: 'power' | 'storage';
}

/** The revision of the cluster file whose digest the document has. */
export interface AppliedFile extends Revision, Origin {
  /** The file before, while the change is under way: leases of that one are good under this one (F3). */
  before?: { digest: string; id: string };
  /** Floating addresses that no node raises yet (F4). Absent: nothing of the file before answers anywhere (F5). */
  barred?: string[];
  /** The nodes that lived, and the packages that ran. `confirmMs`: an operator has to keep it within that time. */
  trial?: { nodes: string[]; packages: string[]; confirmMs?: number };
}

export interface Document {
  version: Version;
  /** `previous` present: a joint document. */
  voters: { next: Voter[]; previous?: Voter[] };
  placements: Record<string, Placement>;
  /** Absent: a version wrote it that keeps none. */
  reasons?: Record<string, Reason>;
  orders: Orders;
  /** Nodes that were shut by fence agents, or are to be. */
  fences?: Record<string, FenceMark>;
  /** Of the cluster file under which leases are granted: no lease runs under another one. */
  digest: string;
  /** Written under `quorum: none`: that it has one voter says nothing of what others have decided. */
  alone?: true;
  /** When such a lease is surely over, T(L) of that file; absent: as of the reader's. */
  overMs?: number;
  /** Absent: no cluster file was ever applied. */
  file?: AppliedFile;
  /** Node → the run of its daemon that is given time to restart (U1). Absent: none. */
  restarts?: Record<string, string>;
}

export const BLANK: Version = { term: -1, revision: 0 };

/** Negative: `a` is older. */
export function compareVersions(a: Version, b: Version): number {
  return a.term - b.term || a.revision - b.revision;
}

export function showVersion({ term, revision }: Version): string {
  return `${term}.${revision}`;
}

/** The newer of two. */
export function newerVersion(a: Version, b: Version): Version {
  return compareVersions(a, b) >= 0 ? a : b;
}

type Fields = Record<string, unknown>;

function isRecord(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

/** At most a day: a damaged one does not close a cluster for good. */
function isSpan(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= 86_400_000;
}

/** What a peer, the arbiter or the disk calls a version, if it is one; null: it is none. The same for the others here. */
export function readVersion(value: unknown): Version | null {
  if (!isRecord(value)) return null;
  const { term, revision } = value;
  if (!Number.isSafeInteger(term) || !Number.isSafeInteger(revision)) return null;
  if ((term as number) < -1 || (revision as number) < 0 || (term as number) > 2 ** 47) return null;
  return { term: term as number, revision: revision as number };
}

export function readVoter(value: unknown): Voter | null {
  if (!isRecord(value)) return null;
  const { name, storageId } = value;
  return isText(name) && isText(storageId) && /^[0-9a-f]{32}$/.test(storageId) ? { name, storageId } : null;
}

function readVoters(value: unknown): Voter[] | null {
  if (!Array.isArray(value)) return null;
  const voters = value.map(readVoter).filter((voter) => voter !== null);
  return voters.length === value.length && voters.length > 0 ? voters : null;
}

function readPlacement(value: unknown): Placement | null {
  if (!isRecord(value)) return null;
  const { node, state, why, isLetGo, watchdogMs } = value;
  const giver = value['giver'] === undefined ? undefined : readGiver(value['giver']);
  const epoch = readVersion(value['epoch']);
  if ((node !== null && !isText(node)) || epoch === null || (state !== 'run' && state !== 'halt')) return null;
  if (giver === null) return null;
  return {
    node,
    epoch,
    state,
    ...(Array.isArray(why) && why.every(isText) && { why }),
    ...(giver && { giver }),
    ...(isSpan(watchdogMs) && { watchdogMs }),
    ...(isLetGo === true && { isLetGo }),
  };
}

function readGiver(value: unknown): Placement['giver'] | null {
  if (!isRecord(value) || !isText(value['node'])) return null;
  const epoch = readVersion(value['epoch']);
  return epoch === null ? null : { node: value['node'], epoch };
}

/** Nothing is decided by them: one that is none is left out, and harms nothing else. */
function readReasons(value: unknown): Record<string, Reason> | undefined {
  if (!isRecord(value)) return undefined;
  const reasons: Record<string, Reason> = {};
  for (const [key, found] of Object.entries(value)) {
    if (!isRecord(found)) continue;
    const { cause, text, from } = found;
    if (isText(cause) && isText(text)) reasons[key] = { cause, text, ...(isText(from) && { from }) };
  }
  return reasons;
}

function readOrders(value: unknown): Orders | null {
  if (!isRecord(value) || typeof value['clusterHalted'] !== 'boolean' || !isRecord(value['packages'])) return null;
  const { clusterHalted, haltedNodes, removedNodes } = value;
  if (!Array.isArray(haltedNodes) || !Array.isArray(removedNodes)) return null;
  if (!haltedNodes.every(isText) || !removedNodes.every(isText)) return null;
  if (!Object.values(value['packages']).every(isRecord)) return null;
  const packages = value['packages'] as Orders['packages'];
  return { ...value, clusterHalted, haltedNodes, removedNodes, packages };
}

function readFences(value: unknown): Record<string, FenceMark> | null {
  if (!isRecord(value)) return null;
  const fences: Record<string, FenceMark> = {};
  for (const [node, found] of Object.entries(value)) {
    if (!isRecord(found)) return null;
    const { state, by, cut } = found;
    if ((state !== 'due' && state !== 'done') || (by !== undefined && !Number.isSafeInteger(by))) return null;
    fences[node] = {
      state,
      ...(by !== undefined && { by: by as number }),
      ...((cut === 'power' || cut === 'storage') && { cut }),
    };
  }
  return fences;
}

function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every(isText);
}

function readFile(value: unknown): AppliedFile | null {
  if (!isRecord(value) || readVersion(value['since']) === null) return null;
  const { number, id, by, cause, before, barred, trial } = value;
  const fits =
    Number.isSafeInteger(number) &&
    [id, by, cause].every(isText) &&
    (before === undefined || (isRecord(before) && isText(before['digest']) && isText(before['id']))) &&
    (barred === undefined || isTexts(barred)) &&
    (trial === undefined || (isRecord(trial) && isTexts(trial['nodes']) && isTexts(trial['packages'])));
  return fits ? (value as unknown as AppliedFile) : null;
}

function readRestarts(value: unknown): Record<string, string> | null {
  return isRecord(value) && Object.values(value).every(isText) ? (value as Record<string, string>) : null;
}

/** Fields of orders that this version does not know are kept. */
export function readDocument(value: unknown): Document | null {
  if (!isRecord(value) || !isRecord(value['voters']) || !isRecord(value['placements'])) return null;
  const { voters, digest, overMs, alone } = value;
  const fences = value['fences'] === undefined ? undefined : readFences(value['fences']);
  const file = value['file'] === undefined ? undefined : readFile(value['file']);
  const restarts = value['restarts'] === undefined ? undefined : readRestarts(value['restarts']);
  if (file === null || restarts === null) return null;
  const version = readVersion(value['version']);
  const next = readVoters(voters['next']);
  const previous = voters['previous'] === undefined ? undefined : readVoters(voters['previous']);
  const orders = readOrders(value['orders']);
  if (version === null || version.term < 0 || next === null || previous === null || orders === null) return null;
  if (!isText(digest) || fences === null || (overMs !== undefined && !isSpan(overMs))) return null;
  const placements: Document['placements'] = {};
  for (const [name, found] of Object.entries(value['placements'])) {
    const placement = readPlacement(found);
    if (placement === null) return null;
    placements[name] = placement;
  }
  const who = previous === undefined ? { next } : { next, previous };
  const reasons = readReasons(value['reasons']);
  const rest = {
    ...(overMs !== undefined && { overMs }),
    ...(fences !== undefined && { fences }),
    ...(alone === true && { alone: true as const }),
    ...(file && { file }),
    ...(restarts && { restarts }),
  };
  return { version, voters: who, placements, ...(reasons && { reasons }), orders, digest, ...rest };
}
