/** The cluster file as the machine sees it: every default filled in, durations in milliseconds, addresses canonical. */
import type { Ms } from '../time.js';
import type { CopyJob } from './copy-job.js';
import type { DrillPlan } from './drill-plan.js';
import type { Notification } from './notification.js';
import type { WebPage } from './web-page.js';

export interface Timing {
  pollMs: Ms;
  pollMisses: number;
  carrierPollMs: Ms;
  heartbeatMs: Ms;
  nodeTimeoutMs: Ms;
  marginMs: Ms;
  renewLateMaxMs: Ms;
}

export interface Prefix {
  family: 4 | 6;
  /** Canonical text. */
  address: string;
  prefixLength: number;
}

export interface Net {
  name: string;
  heartbeat?: 'public' | 'private';
  /** On-link addresses that should always answer. */
  targets: { family: 4 | 6; address: string }[];
  failureDetection: 'inonly_or_inout' | 'inout';
  autoSwitchBack: boolean;
  upDelayMs: Ms;
  flapMax: number;
  flapWindowMs: Ms;
  announceEveryMs: Ms;
  /** Announcements a second; absent: no limit. */
  announceRate?: number;
  /** `follow`: the MAC moves with the addresses in a local switch. Absent: it stays with the NIC. */
  mac?: 'follow';
}

/** The NICs and addresses of one node on one net. */
export interface NodeNet {
  net: string;
  primary: string;
  standby: string[];
  /** Stationary addresses of the file; may be empty: then what the primary carries is learnt. */
  addresses: Prefix[];
}

export interface ClusterNode {
  name: string;
  nets: NodeNet[];
  /** Serial line to the other of two nodes. */
  serial?: { device: string; baud: number };
  /** The total weight of packages that the node can run; absent: any. */
  capacity?: number;
}

export type Arbiter =
  | { kind: 'etcd'; endpoints: string[]; ca?: string; cert?: string; key?: string }
  /** One or two block devices or files; of two both are needed. */
  | { kind: 'disk'; paths: string[] };

export interface Quorum {
  arbiter?: Arbiter;
  onArbiterLoss: 'surrender' | 'keep';
  startWaitMs: Ms;
}

/** Command with its arguments, no shell. */
export type CommandLine = string[];

export type Resource =
  | {
      kind: 'address';
      /** A floating address, with the prefix length of the file, else /32 or /128. */
      address: Prefix;
      net: string;
      mac?: string;
      /** May it be chosen as source of new connections? */
      source: boolean;
      /** Name to compare with DNS. */
      name?: string;
    }
  | Program;

/** What is started and halted with its package. */
export interface Program {
  kind: 'exec' | 'systemd' | 'script' | 'service' | 'ocf';
  /** Stands for its kind and the command that starts it: under a cluster file that has the same, it is the same program. */
  id: string;
  /** For people; no other program of its package has it. */
  name: string;
  /** The `start` of a service is the service itself. `kill` ends the processes of a unit, `force` the users of a file system. */
  commands: { start: CommandLine; halt?: CommandLine; monitor?: CommandLine; kill?: CommandLine; force?: CommandLine };
  /** Of an OCF agent. `depths`: check level → how often its monitor goes so deep. */
  ocf?: { provider: string; type: string; parameters: Record<string, string>; depths: Record<string, Ms> };
  /** Where it mounts a file system. */
  mountPoint?: string;
  /** The name that it gives the host. */
  hostname?: string;
  /** It runs on every node of its package, so that it is ready when the package comes. */
  warm?: true;
  /** It tells how it is by `baton agent report`, and has failed when it is silent for so long. */
  reportsWithinMs?: Ms;
  /** It starts when the package answers, after all others. */
  deferred: boolean;
  everyMs: Ms;
  /** Of each command, and from TERM to KILL. */
  timeoutMs: Ms;
  restarts: number;
  restartWindowMs: Ms;
}

export type CheckTarget =
  /** It takes a connection. */
  | { kind: 'tcp'; host: string; port: number }
  /** It answers with a status from 200 to 399. */
  | { kind: 'http'; url: string }
  /** It ends with 0. */
  | { kind: 'command'; command: CommandLine }
  /** One of that name runs. */
  | { kind: 'process'; name: string }
  /** It is there, or is not. */
  | { kind: 'file'; path: string; isThere: boolean };

/** What each node that may run a package looks at, to know whether that is of use there. */
export interface Check {
  target: CheckTarget;
  everyMs: Ms;
  timeoutMs: Ms;
  /** So many failures in a row, and then so many successes, change the verdict. */
  fall: number;
  rise: number;
}

export interface Package {
  name: string;
  /** The first is the primary node, the others are adoptive nodes. */
  nodes: string[];
  failover: 'configured-node' | 'min-package-node' | 'manual' | 'never';
  failback: 'manual' | 'automatic';
  enabled: boolean;
  onLeaseLoss: 'halt' | 'kill' | 'reboot';
  movesMax: number;
  movesWindowMs: Ms;
  priority: number;
  weight: number;
  dependsOn: string[];
  excludes: string[];
  /** Absent: none, so that such a file has the digest that it always had. */
  checks?: Check[];
  /** Would its programs do harm on two nodes at once? Absent: it has none. */
  exclusive?: boolean;
  /** Each address answers as soon as it is there. Absent: when all programs run. */
  answers?: 'in-order';
  /** Its programs are killed when one has failed. Absent: they are halted in order. */
  onFailure?: 'kill';
  /** It is halted for a package of higher priority even if no other node can take it. */
  givesWay?: true;
  /** Absent: none. */
  copy?: CopyJob[];
  drill?: DrillPlan;
  /** Started in this order, halted in the reverse. */
  resources: Resource[];
}

export interface FenceAgent {
  /** Nodes that it can shut; absent in the file: all. */
  nodes: string[];
  /**
   * `agent`: of the fence-agents package, `fence_ipmilan`; in its parameters `{node}` stands for the node's name; `plugs`: node
   * → its plug. `command`: with the action and the node's name as last arguments.
   */
  run: { agent: string; parameters: Record<string, string>; plugs: Record<string, string> } | { command: CommandLine };
  /** `off`: the node stays shut until it is opened again. `reboot`: it comes back by itself. */
  action: 'off' | 'reboot';
  /** When what was shut by `off` is opened again: as soon as the node is heard and has let go of all, or by an operator only. */
  unfence: 'heard' | 'manual';
  /** What it takes from the node. Absent: the file has no exclusive package, and need not say. */
  cuts?: 'power' | 'storage' | 'ports';
  timeoutMs: Ms;
  /** The file names no time: an agent whose own parameters need longer gets longer. */
  mayTakeLonger?: true;
}

export interface Cluster {
  name: string;
  /** Path of the key file. */
  key: string;
  nets: Net[];
  nodes: ClusterNode[];
  timing: Timing;
  port: number;
  /** Quorum as in the file. Absent: majority of nodes. */
  quorum?: 'none' | Quorum;
  /** How a node without a lease is kept from serving. */
  fence: 'gate' | 'lifetime' | 'none';
  fenceAgents: FenceAgent[];
  /** Resets a node that holds storage without a lease. Absent: no package has `onLeaseLoss: reboot`. */
  watchdog?: { device: string; timeoutMs: Ms };
  packages: Package[];
  /** The web page. Absent: off. */
  console?: WebPage;
  notify: Notification[];
  /** Which NICs hang on which switch, `alpha.eth0`: hints for `audit`. */
  switches?: Record<string, string[]>;
  /** Write the flight recording. */
  record: boolean;
  log: { level: 'trace' | 'debug' | 'info' | 'warn' | 'error'; file?: string; keep: number };
  /** Group that may use the control socket. */
  group?: string;
  /** SHA-256 of the canonical content, hex. */
  digest: string;
}
