/** The words that daemon, command, console and tests share: journal entries and the status document. */
import type { DutyName, HealthReason } from './cause.js';

export type { DownReason, HealthReason, SuspectReason, UpNote } from './cause.js';
import type { LagPort, Ms, ProgramRun } from './input.js';
import type { Origin } from './revision.js';

export type NicHealth = 'up' | 'suspect' | 'down';

/** One line per transition: old → new, cause, evidence. `at` is the node's own monotonic milliseconds. */
export interface JournalEntry {
  at: Ms;
  /** What kind of thing changed, a closed list; tests and `events` filter by it. */
  event: JournalEvent;
  net?: string;
  nic?: string;
  address?: string;
  /** Name of another node. */
  peer?: string;
  /** Name of a package. */
  package?: string;
  from?: string;
  to?: string;
  /** One of `Cause`, or of another version's. */
  cause: string;
  /** What was seen, for `why`: plain data. */
  evidence?: Record<string, unknown>;
}

export type JournalEvent =
  | 'node-started'
  | 'node-stopping'
  /** from, to: `up`, `up split`, `suspect missed`, `down carrier`. */
  | 'nic-health'
  /** Light ↔ full polling of a net. */
  | 'polling'
  /** Frames of another net were heard: evidence names both ends. */
  | 'cabling'
  /** Addresses begin to move: from NIC, to NIC. */
  | 'switch-started'
  | 'switch-done'
  | 'switch-failed'
  | 'mac-taken'
  | 'mac-tested'
  /** There is a reason to switch but it is not done: locked, no fit standby, flapping. */
  | 'switch-refused'
  /** What something else changed was put right. */
  | 'mended'
  /** The address set of a net was taken over from the kernel by a starting daemon. */
  | 'adopted'
  | 'settings'
  | 'announced'
  /** Things baton does not move are named. */
  | 'not-moved'
  | 'readiness'
  /** A port of a bond or team. from, to: `active`, `backup`, `up`, `down`, `gone`. */
  | 'port'
  | 'alarm-raised'
  | 'alarm-cleared'
  | 'link-locked'
  | 'link-unlocked'
  | 'operator'
  | 'stalled'
  /** Only with --shadow: the steps that were held back, or what the simulator says of another program's failover. */
  | 'shadow'
  | 'clash'
  /** Of a peer. from, to: `alive`, `suspect`, `lost`, `left`. */
  | 'peer-health'
  /** Cluster keys, by their ids: the file has changed; every node knows the newest; the older one is given up. */
  | 'keys'
  /** Of a way to a peer. from, to: `up`, `down`. */
  | 'path'
  /** To a peer: the private paths are silent; and back. from, to: `private`, `public`. */
  | 'rerouted'
  /** Of this node. from, to: `follower`, `pre-candidate`, `candidate`, `coordinator`. */
  | 'role'
  /** Another coordinator is heard, or none. from, to: node's name. */
  | 'coordinator'
  /** A document was committed: evidence has the version and what it changed. */
  | 'committed'
  /** Who votes, as this node learns of it; cause: `joint` while both the new and the former ones count, then `final`. */
  | 'voters'
  /** This node's lease: from, to `valid`, `over`. */
  | 'lease'
  | 'gate'
  /** The durable record is missing or damaged: this node is a new voter. */
  | 'state-lost'
  /**
   * The coordinator has a lost node shut by fence agents, and opened again. to: `begun`, `done`, `failed`, `given-up`;
   * `went-on`: an agent succeeded that shuts nobody.
   */
  | 'fencing'
  | 'unfencing'
  | 'formed'
  /** A package here: from, to the state of its job. */
  | 'package'
  /** Is a package served anywhere, as far as this node can tell? batond's, not the machine's: see report/service.ts. */
  | 'service'
  /** The coordinator places a package: from, to node's name. */
  | 'placed'
  /** Of a package, on this node. from, to: `passes`, `fails`. */
  | 'check'
  /** Of a package, on this node. from, to: `halted`, `starting`, `running`, `failed`, `halting`. */
  | 'program'
  /** A line that a program wrote; the cause is its command: `start`, `halt`, `kill`. */
  | 'output'
  /** Of the cluster file. to: `taken`, `on-trial`, `kept`, `going-back`; evidence has the revision's number. */
  | 'file'
  /** Noted by way of the control socket: who steered from the page, a drill, a copy, a notification. */
  | DutyName
  | 'announce-confirmed'
  | 'address-conflict'
  | 'rival';

export interface Alarm {
  since: Ms;
  /** Stable word: `cabling`, `flapping`, `rival-manager`, `standby-unfit`, `clash`, `switch-failed`. */
  what: string;
  text: string;
}

export interface NicStatus {
  name: string;
  /** Of several, the first in the file. */
  net: string;
  /** All nets for which it stands by, if there are several. */
  nets?: string[];
  role: 'primary' | 'standby';
  health: NicHealth;
  reason?: HealthReason;
  since: Ms;
  /** Addresses of the net that it carries now, `10.77.0.1/24`. */
  carrying: string[];
  /** Is it the poller of its net on this node? */
  poller: boolean;
  rxPackets: number;
  txPackets: number;
  /** Polls of other NICs since batond's start: those that came, and those lost between two that came. Absent: an older batond. */
  polls?: { heard: number; lost: number };
  /** Whom it heard in the last window: `beta/eth0` → milliseconds ago. */
  hears: Record<string, Ms>;
  /** Who says that it heard it, in the same form. */
  heardBy: Record<string, Ms>;
  /** Of a bond or team, or a VLAN on one. */
  ports?: LagPort[];
  /** Target → answered, how long ago, and how long its newest timely answer took. */
  targets: Record<string, { answers: boolean; agoMs?: Ms; roundTripMs?: Ms; note?: 'probe-blocked' }>;
  /** Fit to take over now? If not, why not, in words. Standbys only. */
  ready?: { ok: boolean; why: string[] };
  locked?: { owner: string; reason: string; until?: Ms };
  /**
   * MACs under which it speaks that are not the card's own, of floating addresses or of a net that says `mac: follow`. `wait`: a
   * test frame under it was not answered yet; `plain`: it was not heard, so the card's own is announced instead.
   */
  macs?: { mac: string; of: 'floating' | 'net'; net?: string; use: 'wait' | 'mac' | 'plain' }[];
}

export interface NetStatus {
  name: string;
  polling: 'light' | 'full';
  /** NIC that carries the addresses of the net on this node. */
  carrier?: string;
  switching: boolean;
  switches: number;
  /** Whole hearing of the net as this node knows it: who heard whom, `node/nic`, milliseconds ago. */
  hearing: { from: string; to: string; agoMs: Ms }[];
}

/** Why a NIC has its health, or a net its carrier: the last decisions, newest last. */
export interface Decision {
  at: Ms;
  subject: string;
  text: string;
  /** The named cause, or in words. */
  cause: string;
  evidence: Record<string, unknown>;
}

export type PeerHealth = 'alive' | 'suspect' | 'lost' | 'left';

export interface PathStatus {
  peer: string;
  net: string;
  kind: 'private' | 'public' | 'serial';
  state: 'up' | 'down';
  /** It carries the heartbeats because the private paths are silent. */
  rerouted: boolean;
}

export interface PeerStatus {
  node: string;
  /** `unheard`: not since this daemon started. */
  health: PeerHealth | 'unheard';
  since: Ms;
  /** Of baton; absent: it has not said yet, or the cluster has no packages. */
  version?: string;
  /** It restarts on purpose, and its packages wait for it. */
  isRestarting?: true;
  /** NIC → `up`, `down carrier`: as it last said; absent: it has not said yet. */
  nics?: Record<string, string>;
  /** Of a heartbeat and its answer, measured every two seconds. Absent: not yet, or it is not alive. */
  roundTripMs?: Ms;
}

export interface ProgramStatus {
  name: string;
  kind: ProgramRun['kind'];
  state: 'halted' | 'starting' | 'running' | 'degraded' | 'halting' | 'failed' | 'unclean';
  /** Within its `restartWindow`. */
  restarts: number;
}

export interface PackageStatus {
  name: string;
  /** As the node says that has it, else as the document places it. */
  state: 'running' | 'starting' | 'halting' | 'halted' | 'failed' | 'unclean';
  since: Ms;
  /** Where it runs, or is to run. */
  node: string | null;
  epoch: string | null;
  enabled: boolean;
  locked: boolean;
  addresses: string[];
  /**
   * Would it run elsewhere if its node died now? If not, why not, in words. Absent: it does not run, or the cluster file gives it
   * no other node.
   */
  ready?: { ok: boolean; why: string[] };
  /**
   * Node → do its checks pass there? Null: not known yet. `fails`: the first that does not, as `tcp 80`. Absent: it has none, or an
   * older batond.
   */
  checks?: Record<string, { passes: boolean | null; fails?: string }>;
  /** As they are on the node that answers, in the order in which they start. Absent: it has none. */
  programs?: ProgramStatus[];
  /** Nodes where its programs have failed lately: it goes there only by an operator's word, or for want of another. Absent: none. */
  barred?: string[];
  /** Node → what it lacks for the programs, or has otherwise than the holder; null: it has not told. Absent: no node has. */
  lacks?: Record<string, string[] | null>;
  /** Why it is where it is, the newest reason first; the last one is why it came to its node, `from` another one. Absent: an older batond. */
  reasons?: { cause: string; text: string; from?: string }[];
}

/** What this node knows of the cluster; null in `NodeStatus` where there is none: no packages. */
export interface MembershipStatus {
  coordinator: string | null;
  role: 'follower' | 'pre-candidate' | 'candidate' | 'coordinator';
  term: number;
  /** Is there a coordinator with a majority, as far as this node knows? */
  quorum: boolean;
  /** What it waits for, in words: `waits for beta, gamma`. */
  waiting?: string;
  version: string;
  committed: string | null;
  /** `@arbiter` is one of them. */
  voters: string[];
  /** While they change: the former ones, of which a majority is needed too. */
  previousVoters?: string[];
  /** Nodes that are shut by fence agents, or are to be; the coordinator knows more of it. */
  fences: { node: string; state: 'due' | 'under-way' | 'failed' | 'shut' | 'opening'; agent?: string; text?: string }[];
  /** Is this node, with the storage that it has now, a voter? */
  hasVote: boolean;
  leaseLeftMs: Ms | null;
  arbiter?: {
    reachable: boolean;
    agoMs: Ms | null;
    kind: 'etcd' | 'disk';
    /** Why its newest question came to nothing. */ trouble?: string;
  };
}

export interface NodeStatus {
  cluster: string;
  node: string;
  /** The node's own monotonic now, to which all `at` and `since` belong. */
  now: Ms;
  alarms: Alarm[];
  nics: NicStatus[];
  nets: NetStatus[];
  peers: PeerStatus[];
  paths: PathStatus[];
  membership: MembershipStatus | null;
  gate: 'open' | 'closed' | 'off';
  packages: PackageStatus[];
  /** Node → what it is to the packages, for all nodes of the cluster file. */
  roles: Record<string, 'idle' | 'primary' | 'takeover' | 'dual'>;
  /** Nodes that an operator halted or removed. */
  halted: string[];
  /** Absent: none. */
  locks?: LockStatus[];
  /** Packages are kept as they are, with or without daemons. */
  maintenance?: boolean;
  /** Absent: no cluster file was ever applied. */
  file?: FileStatus;
  decisions: Decision[];
  /** Drop reason → count, over all stages. */
  dropped: Record<string, number>;
  keys: KeysStatus;
}

/** How it came is absent on a node that was away then. */
export interface FileStatus extends Partial<Origin> {
  /** Of the newest revision that this node has taken. */
  number: number;
  /** Of the text that it runs. */
  id: string;
  /** Why that is not the revision's text. */
  departs?: 'edited' | 'went-back';
  /** `changing`: the next one has to wait. `unconfirmed`: it goes back unless an operator keeps it. */
  state: 'changing' | 'trial' | 'unconfirmed' | 'settled';
  /** When it goes back at the latest, as far as this node can tell. */
  backAt?: Ms;
}

export interface LockStatus {
  what: 'package' | 'node';
  name: string;
  owner: string;
  reason: string;
  /** Absent: until it is unlocked. */
  until?: Ms;
}

/** Cluster keys by their ids, 8 hex digits each. Two are in the file while one replaces the other. */
export interface KeysStatus {
  /** Of the key file, the newest last. */
  file: string[];
  /** Of those, the ones that are taken. */
  taken: string[];
  /** What all hear is sealed with it. */
  speaks: string;
  /** While the file holds two: nodes that do not know the newest, and those that were not heard since batond's start. */
  lacking: string[];
  unheard: string[];
  /** Keys that have left the file and are still taken. */
  leaving: string[];
  peers: PeerKeysStatus[];
}

export interface PeerKeysStatus {
  node: string;
  /** As it last said, the newest last; none: it was not heard since batond's start. */
  takes: string[];
  /** Its last message was sealed with it; null: none was heard. */
  sends: string | null;
  /** What goes to it alone is sealed with it next. */
  spokenTo: string;
}
