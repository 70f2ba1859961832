/** What this stage keeps, and what it decides from. All of it is plain data. */
import type { Action } from '../action.js';
import type { Package } from '../config/cluster.js';
import type { Facts } from '../equality.js';
import type { CheckVerdict } from '../health/monitor.js';
import type { PackageDrop } from '../cause.js';
import type { HealthState } from '../health/state.js';
import type { Equipment, Ms } from '../input.js';
import type { Document, Orders } from '../membership/document.js';
import type { MembershipState, NodeView } from '../membership/member.js';
import type { Alarm, Decision, PackageStatus } from '../status.js';
import type { OperatorAnswer, ClusterRequest, MoveOrder } from '../request.js';
import type { World } from '../world.js';

/** A request that this node was asked and has not answered yet. */
export interface Asked {
  id: number;
  request: ClusterRequest;
  /** Package → where this node knew it to be placed when it was asked. */
  at: Record<string, string>;
  since: Ms;
  /** When it was last sent to the coordinator. */
  sentAt: Ms;
  /** Since when no coordinator is known; null: one is. */
  aloneSince: Ms | null;
  /** As in `Task`. */
  waitMs?: Ms;
}

/** A request that the coordinator carries out. */
export interface Task {
  /** The node that was asked. */
  node: string;
  request: ClusterRequest;
  at: Record<string, string>;
  since: Ms;
  /** Its orders and wishes stand in a document. */
  begun: boolean;
  /** What is done, in words. */
  text: string;
  /** Package → the node that it is to run on, and the one it comes from. */
  targets: Record<string, { to: string; from: string | null }>;
  /** Packages that are up again before it is done, wherever. */
  awaits: string[];
  /** How long listeners may hold it back, beyond its own time. Absent: there were none when it was asked. */
  waitMs?: Ms;
  /** The listeners that were not ready in time, in words. */
  late?: string[];
  answer: OperatorAnswer | null;
  answeredAt: Ms;
}

/** The programs that want to be warned before a package moves. */
export interface Listeners {
  /** Of this node: package → the longest time that one of them may take to get ready; and when that is told again. */
  own: Record<string, Ms>;
  sayAt: Ms;
  /** Node → the incarnation of its daemon that was told last. */
  runs: Record<string, string>;
  /** Package → node → what that node has told, this one included. */
  of: Record<string, Record<string, Listening>>;
  /** Package → the newest warning that this node's listeners were given; and how many there were. */
  warned: Record<string, Warned>;
  warnings: number;
}

export interface Listening {
  withinMs: Ms;
  /** Forgotten then, unless it is told again. */
  until: Ms;
  /** Its newest answer to this node as coordinator. */
  ready?: { id: string; lateMs: Ms | null };
}

export interface Warned {
  /** The coordinator, and its name for the warning. */
  by: string;
  id: string;
  /** Its order, and from where to where. */
  way: string;
  /** This node's number for it. */
  warning: number;
  heardAt: Ms;
  ready: { lateMs: Ms | null } | null;
  isOver: boolean;
}

/** What the coordinator has warned of, until the package runs again. */
export interface Warning {
  id: string;
  order: MoveOrder;
  from: string;
  to: string | null;
  /** Of the placement that is to end. */
  epoch: string;
  /** The packages that leave together, and so wait together: a dependent that went first would be out for the whole wait. */
  group: string[];
  /** One of them failed during the wait, so the move may have another cause by now. */
  isOvertaken?: true;
  /** Nodes that are told; those of them that are not ready yet, and until when they are waited for. */
  nodes: string[];
  awaited: string[];
  until: Ms;
  saidAt: Ms;
}

/** As in `Task`. */
export interface Plan {
  orders: Orders;
  targets: Task['targets'];
  /** Absent: none. */
  awaits?: Task['awaits'];
  /** What is done, for `--dry-run`. */
  text: string;
  /** What the membership is to do as it begins. */
  fence?: { does: 'vouch' | 'open'; node: string };
}

export type Planned = { plan: Plan } | { refused: string } | { done: string };

export interface PackagesState {
  startedAt: Ms;
  dropped: Record<string, number>;
  asked: Asked[];
  /** `node/incarnation/id` → task; answered ones are kept for a while, to answer the same again. */
  tasks: Record<string, Task>;
  /** Package → where an operator wants it, until it is there. */
  wishes: Record<string, string>;
  /** Package → when it was moved without an operator, within `movesWindow`. */
  moves: Record<string, Ms[]>;
  /** `package@node` → until when it is not tried there again: it did not start. Kept as long as the node is there. */
  failed: Record<string, Ms>;
  /** Condition → since when it holds without a break. */
  since: Record<string, Ms>;
  /** Package → what this node last saw of it. */
  seen: Record<string, Seen>;
  /** The orderly stop, with the packages that were here then; `mayGo`: nothing more is to be waited for. */
  leaving: { since: Ms; packages: string[]; mayGo: boolean } | null;
  /** Package → node → what that host has of all that the package needs; and when this node tells its own again. */
  equipment?: { of: Record<string, Record<string, Equipment>>; sayAt: Ms };
  /** Absent: no node has told of any. */
  listeners?: Listeners;
  /** By package; only a coordinator has any. */
  warnings?: Record<string, Warning>;
  alarms: Record<string, Alarm>;
  decisions: Decision[];
  /** A node that does not coordinate looks once a heartbeat: for alarms, that is soon enough. */
  lookedAt: Ms;
  /** A coordinator need not look again before, while of its own node this is so; null: it has to. */
  rest: Rest | null;
  dueAt: Ms;
}

export interface Seen {
  state: PackageStatus['state'];
  since: Ms;
  node: string | null;
  epoch: string | null;
}

/** One step of this stage. */
export interface Context {
  world: World;
  state: PackagesState;
  now: Ms;
  health: HealthState;
  membership: MembershipState;
  out: Action[];
}

export interface NodePicture extends NodeView {
  /** For a heartbeat it has owed that it stored what is committed: it is dead, or its disk hangs, and nobody knows yet. */
  isBehind: boolean;
  /** Net → has it a NIC that is not down? Null: not known. */
  nets: Record<string, boolean | null>;
  /** Package → what its checks say there; absent: it has none. */
  checks: Record<string, CheckVerdict>;
  /** Nets that are up for so long that one may go there for their sake. */
  steady: string[];
  /** Programs that failed there count for nothing, for there is no better node. */
  isPardoned?: true;
}

/** All that placement is decided from, as the coordinator knows it at one moment. */
export interface Picture {
  now: Ms;
  nodeTimeoutMs: Ms;
  /** How long a net must be down before a package leaves because of it. */
  netDownMs: Ms;
  packages: readonly Package[];
  /** By name, in the order of the file. */
  nodes: Record<string, NodePicture>;
  capacities: Record<string, number>;
  document: Document;
  released: Record<string, boolean>;
  /** May that package run where it is until its new node is ready (C7)? */
  mayPrepare: (name: string) => boolean;
  /** Package → node to which it may go back at once, for its prepared move has not come to the new node yet; null: none. */
  givers: Record<string, string | null>;
  /** Package → the node that is to be shut first, in words; null: none. */
  awaited?: Record<string, string | null>;
  /** Exclusive package → which node may have it though it is not placed there, in words; null: none. */
  otherUsers?: Record<string, string | null>;
  memory: Pick<PackagesState, 'wishes' | 'moves' | 'failed'>;
  /** Holds the condition, which is so now, for that long without a break? */
  lasts: (condition: string, forMs: Ms) => boolean;
}

export interface Rest {
  /** When this stage forgets something that it decided from. */
  until: Ms;
  /** Until then the membership tells nothing else, if it hears nothing. */
  steadyUntil: Ms;
  /** What may change without a word of the membership, and all there is. */
  own: Facts;
  all: Facts;
}

export function drop({ state }: Context, reason: PackageDrop): void {
  state.dropped[reason] = (state.dropped[reason] ?? 0) + 1;
}
