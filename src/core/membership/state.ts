/** What the membership stage remembers, as plain data. Records and documents are replaced, never changed in place. */
import type { Cause, MembershipDrop } from '../cause.js';
import type { Action } from '../action.js';
import type { Abilities } from '../frame/abilities.js';
import type { Ailments } from '../frame/ailments.js';
import type { Echo, Message } from '../frame/dialogue.js';
import type { Standing } from '../frame/standing.js';
import type { Cluster, ClusterNode } from '../config/cluster.js';
import type { Facts } from '../equality.js';
import type { Reach } from '../health/reach.js';
import { computedOnce } from '../computed-once.js';
import type { Ms } from '../input.js';
import type { Revision } from '../revision.js';
import type { Alarm, Decision, PeerHealth } from '../status.js';
import type { World } from '../world.js';
import type { ArbiterMemory } from './arbiter-memory.js';
import type { ArbiterRecord, ArbiterRequest, ArbiterStamp, ArbiterTrouble, DiskBlock } from './arbiter-record.js';
import type { Fencing } from './fence-state.js';
import { BLANK, type Document, type Version, type Voter } from './document.js';

/** Long before everything: state must survive JSON, which knows no -Infinity. */
export const NEVER: Ms = -1e15;
/** Long after everything. */
export const FAR: Ms = 1e15;

/** The durable record: one file, whole. */
export interface DurableRecord {
  storageId: string;
  /** Highest term seen. */
  term: number;
  /** Whom this voter voted for in it. */
  votedFor: Voter | null;
  /** The newest stored, committed or not; null: blank. */
  document: Document | null;
}

/** A record on its way to the disk. */
export interface Storing {
  id: number;
  /** When it was handed to the disk. */
  at: Ms;
  record: DurableRecord;
}

/** `name/storageId`. */
export type VoterKey = string;

/** What the coordinator knows of a voter. */
export interface Acked {
  /** Sending time of the newest append of this term that it answered. */
  sentAt: Ms;
  /** Newest document of which it said that it has stored it. */
  version: Version;
}

/** The newest answer of a node. */
export interface Answered extends Echo {
  at: Ms;
  /** Sequence of the append that it answered. */
  round: number;
  storageId: string;
  version: Version;
  held: string[];
}

export interface Coordinatorship {
  role: 'coordinator';
  since: Ms;
  /** Every lease that an older coordinator granted is surely over then (E8). */
  oldLeasesEnd: Ms;
  committed: Version;
  acked: Record<VoterKey, Acked>;
  /** By node: every lease granted to it is surely over then (C5). Absent: `oldLeasesEnd`. */
  leaseBounds: Record<string, Ms>;
  answered: Record<string, Answered>;
  roundAt: Ms;
  /** Sequence of the newest round's appends. */
  round: number;
  /** Whoever has not answered by then is asked again. */
  repeatAt: Ms;
  /** A round is due at once. */
  roundWanted: boolean;
  /** Of the proposal under way. */
  cause: Cause;
  /** The document before it. */
  before: Document | null;
  /** The voters that there should be (V1), and since when they have been the same. */
  wanted: string;
  wantedSince: Ms;
  /** Name → why its vote came or went with the last change. */
  why: Record<string, string>;
  /** Prepared moves (C7): the new node has stored them, so the old one is told; the old one has let go, so the new one is told. */
  prepared: string[];
  given: string[];
  /** Moves that were given up before the new node was told, until that has stored a document of then. */
  withheld: { node: string; epoch: Version; until: Version }[];
  /** By node: the last document that went to it in pieces, and when. */
  pieced: Record<string, { version: Version; at: Ms }>;
}

export type Post =
  | { role: 'follower' }
  | { role: 'pre-candidate'; round: number; since: Ms; yes: Record<VoterKey, true> }
  /** Voter → its arrival minus its age (E8). */
  | { role: 'candidate'; since: Ms; votes: Record<VoterKey, Ms>; askedArbiter: boolean }
  | Coordinatorship;

export interface Lease {
  end: Ms;
  /** Of the coordinator that granted it. */
  term: number;
  /** What was committed, as it said with the grant. */
  committed: Version;
}

/** A grant that waits for a document (N2). */
export interface WaitingGrant extends Lease {
  need: Version;
}

/** An append whose answer is owed, or that may be answered anew. */
export interface Append extends Echo {
  node: string;
  term: number;
}

export interface Peer {
  health: PeerHealth | 'unheard';
  /** Null: it has said nothing since this daemon's start, or not since its own. */
  standing: Standing | null;
  /** Said beside it. */
  ailments: Ailments;
  abilities: Abilities;
  incarnation: string;
  /** NEVER before the first beat. */
  heardAt: Ms;
  /** When it was last heard under another cluster file: it is there, though it counts for nothing. */
  otherFileAt: Ms;
  /** Since when it is heard again, or its daemon is another one. */
  aliveAt: Ms;
}

/** Pieces of one document from one node. */
export interface Pieces {
  founds: boolean;
  term: number;
  version: Version;
  count: number;
  texts: Record<string, string>;
}

export interface ArbiterQuestion {
  id: number;
  at: Ms;
  request: ArbiterRequest;
  /** What it is good for if it succeeds. */
  purpose: { for: 'look' } | { for: 'formation' } | { for: 'vote'; term: number; seenAt: Ms } | { for: 'ack' };
}

/** What is known of shared disks as arbiter (A7). */
export interface DiskMemory {
  /** Of which `blocks` and the counters are. */
  storageId: string;
  /** As the newest view showed them. */
  blocks: Record<string, DiskBlock | null>;
  /** Highest counts of the own block, written or tried. */
  beat: number;
  writes: number;
  /** Terms of the newest vote that this run of the daemon asked for, and that it counted. */
  stoodIn: number;
  wonIn: number;
  /** When a write was last seen to be there. */
  wroteAt: Ms;
}

export interface ArbiterState {
  /** Null: it is a register. */
  disk: DiskMemory | null;
  /** Of the newest question that came to nothing. */
  trouble: { why: ArbiterTrouble | null; text: string } | null;
  question: ArbiterQuestion | null;
  askedAt: Ms;
  answeredAt: Ms;
  /** Since when it is seen to be another voter than the document has; while it is not: the last step. */
  lostSince: Ms;
  /** Questions in a row without an answer. */
  missed: number;
  /** When a write was last asked for. */
  triedAt: Ms;
  /** Writes in a row of which nothing came, and why not of the newest. */
  lostWrites: number;
  failure: string;
  /** Nothing is asked again before, but for votes. */
  pauseUntil: Ms;
  /** Of the newest answer; null: none yet, or not known any more. */
  seen: {
    stamp: ArbiterStamp;
    record: ArbiterRecord;
    /** Arrival of the first answer that showed this stamp (A4). */ since: Ms;
  } | null;
  /** The newest answer said that there is no key. */
  missing: boolean;
  /** Of the newest record that was read; null: none yet. */
  storageId: string | null;
  /** The newest that a register has shown; null: nothing yet. */
  memory: ArbiterMemory | null;
  /** How well clients are reached from here, or from a node that follows, as of this step (A8). */
  reach: Reach;
  sequence: number;
}

export interface Waiting {
  /** Id of the store before which it must not leave. */
  after: number;
  to: string;
  message: Message;
  /** It was said before, and perhaps lost. */
  again: boolean;
}

/** Plain data. */
export interface MembershipState {
  /** `off`: no packages. `solo`: quorum none. */
  kind: 'off' | 'voting' | 'solo';
  started: boolean;
  startedAt: Ms;
  dropped: Record<string, number>;
  alarms: Record<string, Alarm>;
  decisions: Decision[];
  record: DurableRecord;
  /** The newest that is surely on the disk; null: none yet. */
  durable: DurableRecord | null;
  storing: Storing[];
  storeId: number;
  /** The newest that succeeded. */
  storedId: number;
  /** A store failed: tried again then. */
  retryAt: Ms;
  /** The disk held no good record when the daemon started. */
  wasBlank: boolean;
  post: Post;
  /** Last word from a coordinator; at start: the start. */
  heardAt: Ms;
  /** Last time this voter answered a coordinator, itself included; at start: the start. */
  answeredAt: Ms;
  electAt: Ms;
  /** How often it stood since it last heard a coordinator. */
  tries: number;
  /** The first document goes out again then. */
  spreadAt: Ms;
  /** E10: until then it does not stand if it needs the arbiter for it. */
  patientUntil: Ms;
  /** Appends, answers and rounds. */
  sequence: number;
  /** When they were sent: the newest come last, and what was sent a lease ago is not kept. */
  sent: { sequence: number; at: Ms }[];
  lease: Lease;
  grants: WaitingGrant[];
  /** From the newest answer to its grant; null: there was none yet. */
  grantTookMs: Ms | null;
  /** When the lease ended lately, the newest last. */
  lapses: Ms[];
  /** Whom it follows, or itself. */
  coordinator: string | null;
  coordinatorHeardAt: Ms;
  /** The newest of the present coordinator. */
  append: Append | null;
  answerOwed: boolean;
  /** When the answer left to which no grant has come yet; null: one has, or none is owed. */
  ungrantedSince: Ms | null;
  /** Quorum none: it was coordinator until another one was met, or no target, and has not let go of all yet. */
  yields: boolean;
  /** Packages that the last answer called held. */
  saidHeld: string[];
  /** Packages that were held at the last step. */
  held: string[];
  outbox: Waiting[];
  pieces: Record<string, Pieces>;
  peers: Record<string, Peer>;
  arbiter: ArbiterState | null;
  fencing: Fencing;
  leaving: boolean;
  /** This daemon is about to restart. `until`: its gate may stay open so long (U1); null: it waits to be given that time. */
  restart?: { until: Ms | null };
  /** A committed revision of the cluster file that this node cannot get. */
  forgone?: Revision;
  /** What the standing words were made of that were last given. */
  words: Facts;
  /** As the journal last said. */
  told: { role: string; coordinator: string | null; lease: boolean; voters: Document['voters'] | null };
  /** Since when there is no quorum; while there is one: the last step. */
  quorumMissedAt: Ms;
  /** Time of the last step. */
  now: Ms;
  dueAt: Ms;
}

/** This stage at one moment, for whoever only looks. */
export interface Moment {
  readonly world: World;
  readonly state: MembershipState;
  readonly now: Ms;
}

/** One step of this stage: what it asks for is put into `out`. */
export interface Context extends Moment {
  readonly out: Action[];
}

export function drop(state: MembershipState, reason: MembershipDrop): void {
  state.dropped[reason] = (state.dropped[reason] ?? 0) + 1;
}

export function voterKey({ name, storageId }: Voter): VoterKey {
  return `${name}/${storageId}`;
}

export function selfVoter({ world, state }: Moment): Voter {
  return { name: world.self.name, storageId: state.record.storageId };
}

const selfKeyOf = computedOnce(({ storageId }: DurableRecord, name: string) => voterKey({ name, storageId }));

export function selfKey({ world, state }: Moment): VoterKey {
  return selfKeyOf(state.record, world.self.name);
}

/** The first of them that is still to come; FAR: none is. */
export function soonest(now: Ms, moments: readonly Ms[]): Ms {
  let at = FAR;
  for (const moment of moments) if (moment > now && moment < at) at = moment;
  return at;
}

export function versionOf(record: DurableRecord | null): Version {
  return record?.document?.version ?? BLANK;
}

const packageNamesOf = computedOnce((cluster: Cluster): readonly string[] => cluster.packages.map(({ name }) => name));

export function packageNames({ cluster }: World): readonly string[] {
  return packageNamesOf(cluster);
}

const othersOf = computedOnce((self: ClusterNode, { nodes }: Cluster): readonly string[] =>
  nodes.map(({ name }) => name).filter((name) => name !== self.name),
);

/** All nodes of the cluster file but this one. */
export function others({ cluster, self }: World): readonly string[] {
  return othersOf(self, cluster);
}

/** How long a follower waits for its coordinator before it stands (E3). */
export function promiseMs(world: World): Ms {
  return 2 * world.cluster.timing.heartbeatMs;
}

/** Who was asked and has not answered by then may be gone. */
export function patienceMs(world: World): Ms {
  return 1.5 * world.cluster.timing.heartbeatMs;
}

export function between(world: World, low: number, high: number): number {
  return low + (high - low) * world.random();
}

/** So many times 8 hex digits. */
export function drawWords(world: World, count: number): string {
  const word = (): string =>
    Math.floor(world.random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0');
  return Array.from({ length: count }, word).join('');
}

/** 32 hex digits; two daemons never draw the same, for their incarnation is in it. */
export function drawStorageId(world: World): string {
  return world.incarnation.padStart(16, '0').slice(0, 16) + drawWords(world, 2);
}
