/**
 * Defines the parsed configuration that the state machine uses. All defaults are filled in, durations are in
 * milliseconds and addresses are canonical.
 */

import type { CopyJob } from './model/copy-job.js';
import type { DrillPlan } from './model/drill-plan.js';
import type { Hook } from './model/hook.js';
import type { Notification } from './model/notification.js';
import type { ProviderAddress } from './model/provider-address.js';
import type { WebConsoleConfig } from './model/web-console.js';
import type { Ms } from './time.js';

export interface Timing {
  pollMs: Ms;
  pollMisses: number;
  carrierPollMs: Ms;
  heartbeatMs: Ms;
  nodeTimeoutMs: Ms;
  marginMs: Ms;
  renewLateMaxMs: Ms;
}

export interface IpPrefix {
  family: 4 | 6;
  /** The IP address in canonical form. */
  address: string;
  prefixLength: number;
}

export interface PingTarget {
  family: 4 | 6;
  address: string;
}

export interface Net {
  name: string;
  heartbeat?: 'public' | 'private';
  /** If set, the nodes share no layer 2 segment, and a route or a provider leads clients to the active node. */
  routed?: true;
  /** The ping targets of all nodes: addresses that should always answer. They are on-link unless the network is routed. */
  targets: PingTarget[];
  failureDetection: 'inonly_or_inout' | 'inout';
  autoSwitchBack: boolean;
  upDelayMs: Ms;
  flapMax: number;
  flapWindowMs: Ms;
  announceEveryMs: Ms;
  /** The maximum number of address announcements per second. If absent, there is no limit. */
  announceRate?: number;
  /** If this is false, baton takes a virtual IP for the first time even if another host answers for it. */
  probeBeforeClaim?: boolean;
  /** What baton does with the ports of a bond. If absent, it is `watch`. */
  bondPorts?: BondPortsMode;
  /** If this is false, no planned move is relayed or drained on this network. */
  relay?: boolean;
  /** The fraction of lost frames at which a path is lossy, the round trip at which it is slow, and whether loss moves nothing. */
  quality?: { lossRatio?: number; latencyMs?: Ms; reportOnly?: true };
  /**
   * If set to `follow`, the MAC address moves to the standby NIC together with the IP addresses when a NIC fails. If
   * absent, each NIC keeps its own MAC address.
   */
  mac?: 'follow';
}

/** The NICs and addresses of one node on one network. */
export interface NodeNet {
  net: string;
  primary: string;
  standby: string[];
  /**
   * The node's own (not virtual) IP addresses on this network. If the list is empty, they are learned from the primary
   * NIC.
   */
  addresses: IpPrefix[];
  /** On a routed network, the ping targets that this node has in addition to the network's. It is absent if there are none. */
  targets?: PingTarget[];
}

export interface ClusterNode {
  name: string;
  nets: NodeNet[];
  /** The serial heartbeat line to the other node of a two-node cluster. */
  serial?: { device: string; baud: number };
  /** The total weight of packages that the node can run. If absent, there is no limit. */
  capacity?: number;
}

export type Arbiter =
  | { kind: 'etcd'; endpoints: string[]; ca?: string; cert?: string; key?: string }
  /** A disk arbiter on one or two block devices or files. If there are two, both are required. */
  | { kind: 'disk'; paths: string[] }
  /** A tie-breaker, which is `baton arbiter serve` on a host outside the cluster. */
  | { kind: 'baton'; host: string; port: number };

export interface Quorum {
  arbiter?: Arbiter;
  onArbiterLoss: 'surrender' | 'keep';
  startWaitMs: Ms;
}

/** A command and its arguments, which are run without a shell. */
export type CommandLine = string[];

export type PackageResource =
  | {
      kind: 'address';
      /** The virtual IP. Its prefix length is the configured one, or else /32 or /128. */
      address: IpPrefix;
      net: string;
      mac?: string;
      /** Whether the kernel may choose the address as the source of new connections. */
      source: boolean;
      /** The host name whose DNS record is compared with the address. */
      name?: string;
      /** The label of an IPv4 address, such as `eth0:1`. */
      label?: string;
    }
  | PackageProgram;

/** A program that is started and stopped with its package. */
export interface PackageProgram {
  kind: 'exec' | 'systemd' | 'script' | 'service' | 'ocf';
  /**
   * Identifies the program by its kind and start command. A program with the same ID in a new configuration is the same
   * program.
   */
  id: string;
  /** The display name, which is unique within the package. */
  name: string;
  /**
   * The program's commands. For a service, `start` is the service process itself. `kill` ends the processes of a unit,
   * and `force` ends the processes that use a file system. `look` replaces `monitor` in confirming a stop.
   */
  commands: {
    start: CommandLine;
    halt?: CommandLine;
    monitor?: CommandLine;
    look?: CommandLine;
    kill?: CommandLine;
    force?: CommandLine;
  };
  /**
   * The settings of an OCF resource agent. `depths` maps each check level to the interval at which the monitor runs at
   * that level.
   */
  ocf?: { provider: string; type: string; parameters: Record<string, string>; depths: Record<string, Ms> };
  /** The directory at which the program mounts a file system. */
  mountPoint?: string;
  /** The host name that the program sets. */
  hostname?: string;
  /** Whether the program runs on every node of its package, so that it is ready when the package arrives. */
  warm?: true;
  /**
   * If set, the program reports its health with `baton agent report`, and counts as failed after this long without a
   * report.
   */
  reportsWithinMs?: Ms;
  /** Whether the program starts only after all others, once the package answers clients. */
  deferred: boolean;
  everyMs: Ms;
  /**
   * If set, the exit of the program's process makes its monitor run at once. It is set for a monitored `systemd`, `exec` or
   * `ocf` program that does not state `every`, and is not part of the digest.
   */
  detectsCrash?: true;
  /** The arguments of a `route` resource. They are not part of the digest, which covers `literalRoutingCommands`. */
  route?: string;
  /** Set for a `route` or `rule` resource. It is not part of the digest either. */
  isRouting?: true;
  /** The default timeout for the program's commands, and also the time from SIGTERM to SIGKILL. */
  timeoutMs: Ms;
  startTimeoutMs?: Ms;
  stopTimeoutMs?: Ms;
  /** Replaces the stop timeout if no failover waits for the stop. It is not part of the digest. */
  plannedStopTimeoutMs?: Ms;
  monitorTimeoutMs?: Ms;
  /** The user that its start, stop and monitor commands run as. If absent, they run as root. */
  user?: string;
  restarts: number;
  restartWindowMs: Ms;
}

export type CheckTarget =
  /** A check that passes if the port accepts a TCP connection. */
  | { kind: 'tcp'; host: string; port: number }
  /** A check that passes if the URL answers with a status from 200 to 399. `host` replaces the URL's Host header. */
  | { kind: 'http'; url: string; host?: string }
  /** A check that passes if the server at the IP address `host` answers a UDP query for `name` with NOERROR. */
  | { kind: 'dns'; name: string; host: string; port: number }
  /** A check that passes if the network interface is up and has carrier. */
  | { kind: 'interface'; name: string }
  /** A check that passes if the command exits with 0. It runs as `user`, or as root if that is absent. */
  | { kind: 'command'; command: CommandLine; user?: string }
  /** A check that passes if a process with that name is running. */
  | { kind: 'process'; name: string }
  /** A check that passes if the file exists or, if `isThere` is false, if it does not. */
  | { kind: 'file'; path: string; isThere: boolean };

/** A health check that every eligible node runs, to determine whether the package would work there. */
export interface HealthCheck {
  target: CheckTarget;
  everyMs: Ms;
  timeoutMs: Ms;
  /** The check fails after `fall` consecutive failures, and passes again after `rise` consecutive successes. */
  fall: number;
  rise: number;
  /**
   * If set, the check also fails when its listener or process has been gone for a moment. It is set for a check of a local
   * service that states neither `every` nor `fall`, and is not part of the digest.
   */
  detectsCrash?: true;
  /** If set, the check runs only on these nodes, and the package's other nodes ignore it. */
  nodes?: string[];
  /** If set, the package runs only on a node that passes this check, even if it then runs nowhere. */
  required?: true;
  /**
   * If set, the check passes only on the node that other software has elected as its leader, and the package runs only
   * on a node that passes it.
   */
  leader?: true;
  /**
   * If set, the check only changes the node's priority. A positive weight is added while the check passes, and a
   * negative one while it fails.
   */
  weight?: number;
  /** Set on a weighted check whose failure is not a fault. */
  preference?: true;
}

/** A check that the package's other nodes run against the active node. */
export type OutsideCheck = Pick<HealthCheck, 'target' | 'everyMs' | 'timeoutMs' | 'fall'>;

/** A package's settings for the reachability probes. Absent fields have their defaults. */
export interface Reachability {
  /** If false, the active node does not ping the targets from the virtual IPs. */
  ping?: false;
  /** If present, these checks replace the one that is derived from the local HTTP check. */
  checks?: OutsideCheck[];
  /** Whether an unreachable package fails over. By default it does unless programs would have to move. */
  failover?: boolean;
}

export interface Package {
  name: string;
  /** The nodes that may run the package. The first is its primary node, and the others are standbys. */
  nodes: string[];
  failover: 'configured-node' | 'min-package-node' | 'manual' | 'never';
  failback: 'manual' | 'automatic';
  /** How long a preferred node must have been fit before an automatic failback. If absent, it is five node timeouts. */
  failbackDelayMs?: Ms;
  /** The base priority of each node in `nodes`. If absent, the order of `nodes` alone is the order of preference. */
  nodePriorities?: Record<string, number>;
  enabled: boolean;
  onLeaseLoss: 'halt' | 'kill' | 'reboot';
  /** No automatic failback happens after this many automatic moves within `movesWindowMs`. */
  movesMax: number;
  movesWindowMs: Ms;
  /** Automatic failover stops after this many failovers in a row. If absent, it never stops. */
  stopAfterMoves?: number;
  priority: number;
  weight: number;
  dependsOn: string[];
  excludes: string[];
  /**
   * The package's health checks. The property is absent if there are none, so that the hash of a configuration without
   * checks is the same as in older versions.
   */
  checks?: HealthCheck[];
  /**
   * Whether running the package's programs on two nodes at once would do harm. It is absent if the package has no
   * programs.
   */
  exclusive?: boolean;
  /**
   * With `in-order`, each address answers as soon as it is added. If absent, the addresses answer once all programs are
   * running.
   */
  answers?: 'in-order';
  /** With `kill`, all programs are killed when one fails. If absent, they are stopped in order. */
  onFailure?: 'kill';
  /** If set, the package is stopped to make room for a higher-priority package even if no other node can take it. */
  givesWay?: true;
  /** How long established TCP connections may stay on the old node after a planned move. If absent, they are reset. */
  drainMs?: Ms;
  /** The command that runs on the old node when a drain begins. */
  onDrain?: CommandLine;
  /** If false, the package's TCP connections are not reset after it has moved. If absent, they are. */
  resetConnections?: false;
  /** The ports that clients use on the virtual IPs. It is absent if the package names none. */
  ports?: ListedPort[];
  /** The settings of the reachability probes. It is absent if all have their defaults. */
  reachability?: Reachability;
  /** The TCP port that answers a load balancer's health probes on the active node. */
  probePort?: number;
  /** The commands that run when the package changes its state on a node. It is absent if there are none. */
  hooks?: Hook[];
  /** The addresses that a provider's API directs to the active node. It is absent if there are none. */
  providerAddresses?: ProviderAddress[];
  /** The jobs that copy the package's files to its other nodes. It is absent if there are none. */
  copy?: CopyJob[];
  drill?: DrillPlan;
  /** The package's resources, which are started in this order and stopped in reverse. */
  resources: PackageResource[];
}

export interface FenceAgent {
  /** The nodes that this agent can fence. The default in the configuration file is all nodes. */
  nodes: string[];
  /**
   * The executable to run. `agent` names one from the fence-agents package, such as `fence_ipmilan`; `{node}` in its
   * parameters is replaced by the node's name, and `plugs` maps each node to its plug. A custom `command` gets the
   * action and the node's name as its last arguments.
   */
  run: { agent: string; parameters: Record<string, string>; plugs: Record<string, string> } | { command: CommandLine };
  /** With `off`, the node stays fenced until it is unfenced. With `reboot`, it comes back by itself. */
  action: 'off' | 'reboot';
  /**
   * When a node that was fenced with the action `off` is unfenced: automatically once it is back and has released all
   * its resources (`heard`), or only by an operator (`manual`).
   */
  unfence: 'heard' | 'manual';
  /**
   * The resource that the fence agent cuts off from the node. It may be absent if no package is exclusive (unsafe to
   * run on two nodes at once).
   */
  cuts?: 'power' | 'storage' | 'ports';
  timeoutMs: Ms;
  /** Set if no timeout is configured. The agent then gets more time if its own parameters require it. */
  mayTakeLonger?: true;
}

export interface Cluster {
  name: string;
  /** The path of the key file. */
  key: string;
  nets: Net[];
  nodes: ClusterNode[];
  timing: Timing;
  port: number;
  /** The quorum settings as configured. If absent, a majority of the nodes forms the quorum. */
  quorum?: 'none' | Quorum;
  /** With `quorum: none`, set if a node without its peer serves although no ping target answers. */
  onTargetLoss?: 'keep';
  /**
   * How a node without a lease is kept from serving virtual IPs: nftables rules block them (`gate`), their address
   * lifetimes expire (`lifetime`), or not at all (`none`).
   */
  fence: 'gate' | 'lifetime' | 'none';
  fenceAgents: FenceAgent[];
  /**
   * The watchdog that resets a node that holds storage without a lease. It is absent if no package has `onLeaseLoss:
   * reboot`.
   */
  watchdog?: { device: string; timeoutMs: Ms };
  packages: Package[];
  /** The settings of the web console, which is disabled if they are absent. */
  console?: WebConsoleConfig;
  notify: Notification[];
  /** The NICs that are connected to each switch, named like `alpha.eth0`. `baton audit` uses this as a hint. */
  switches?: Record<string, string[]>;
  /** If set, a node accepts new commands and other privileged settings only if its own file has them. */
  commandsFrom?: 'local-file';
  /** Whether the daemon records its inputs in a flight recording, which can be replayed later. */
  record: boolean;
  log: {
    level: 'trace' | 'debug' | 'info' | 'warn' | 'error';
    /**
     * The log format, which is JSON if this is absent. The default is not stored, so that the hash of an existing
     * configuration stays the same as in older versions.
     */
    format?: 'text';
    file?: string;
    keep: number;
  };
  /** The Unix group that may use the control socket. */
  group?: string;
  /** The Unix group that may only view the cluster. */
  readGroup?: string;
  /** The Unix group that may only send health reports. */
  agentGroup?: string;
  /** The SHA-256 digest of the canonical configuration, in hex. */
  digest: string;
}

export type BondPortsMode = 'watch' | 'steer' | 'ignore';

/** An entry of a package's `ports`. */
export interface ListedPort {
  protocol: 'tcp' | 'udp';
  port: number;
  /** Set for a UDP port of which only the listener counts. */
  needsNoReply?: true;
}
