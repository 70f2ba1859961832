/**
 * The interface between a scenario run and a test environment in which faults can be injected. There are two
 * implementations: `namespaces` (this kernel, real daemons, real clients) and `simulator` (memory and virtual time).
 * The same scenario runs on both.
 */

import type { Ms } from '../src/base/time.js';
import type { ActivityStatus, BriefStatus, JournalEntry, NodeStatus } from '../src/core/status.js';
import type { Fault, Scenario } from './scenario/scenario.js';

/** The actual contents of one node's kernel tables, regardless of what its daemon believes. */
export interface NodeKernelState {
  /** Maps each NIC to its sorted addresses, such as `10.77.0.1/24`. Link-local addresses are omitted. */
  addresses: Record<string, string[]>;
  /**
   * The routes of `ip route show table all`, sorted, each as one canonical line such as `default via 10.77.0.254 dev
   * eth0 metric 100`. Routes that the kernel creates (protocol kernel, local table) are omitted.
   */
  routes: string[];
}

/** The results of one client probing one address. Times are relative to the start of the scenario run. */
export interface ClientProbeReport {
  client: string;
  address: string;
  /**
   * Every gap of more than 5 ms between replies, as [start, end). The client sends one probe per millisecond. A gap
   * that is still open ends at the time of the query.
   */
  gaps: { fromMs: Ms; toMs: Ms }[];
  sent: number;
  answered: number;
  /** The probes that got no reply. A probe is counted 1024 probes after it was sent. Only the kernel lab reports it. */
  lost?: number;
  /** The replies to probes that had already been answered. Only the kernel lab reports it. */
  duplicated?: number;
}

/** The interval at which a client tries each port of a package. An attempt that is not answered within it has failed. */
export const PORT_ATTEMPT_EVERY_MS: Ms = 500;

/** The results of one client's attempts on one port. Each time is that at which an attempt began. */
export interface PortAttemptReport {
  client: string;
  address: string;
  port: number;
  /** The failed attempts, in chronological order. */
  failedAt: Ms[];
  /** It is -Infinity if no attempt has been answered. */
  lastAnsweredAt: Ms;
}

/** An interval in which an injected fault was active. It ends at Infinity until the fault is healed. */
export interface FaultInterval {
  fault: Fault;
  fromMs: Ms;
  toMs: Ms;
}

/** An interval from the end of a program's start until its process is gone. It ends at Infinity while the program runs. */
export interface ProgramInterval {
  node: string;
  package: string;
  /** Identifies the program within its package. */
  program: string;
  fromMs: Ms;
  toMs: Ms;
}

export interface TcpConnectionReport {
  client: string;
  address: string;
  /** Whether the initial connection is still established and carried data in both directions during the last second. */
  alive: boolean;
  /** The longest pause between echoed bytes. */
  pauseMaxMs: Ms;
}

/** An interval in which two or more nodes answered for one virtual IP, as seen by a probing host on the switch. */
export interface SplitBrainInterval {
  address: string;
  nodes: string[];
  fromMs: Ms;
  toMs: Ms;
}

/** An interval in which a node answered for a virtual IP, as seen by the observer on the switch. */
export interface OwnershipInterval {
  address: string;
  node: string;
  fromMs: Ms;
  toMs: Ms;
}

/** An interval in which frames with this source MAC came from one NIC and from no other observed NIC. */
export interface MacLocationInterval {
  mac: string;
  node: string;
  nic: string;
  fromMs: Ms;
  toMs: Ms;
}

/** A gratuitous ARP or unsolicited neighbor advertisement that a client received. */
export interface ObservedAnnouncement {
  at: Ms;
  client: string;
  address: string;
  mac: string;
  form: 'arp-request' | 'arp-reply' | 'neighbour-advertisement';
}

export interface CommandResult {
  code: number;
  stdout: string;
  stderr: string;
}

export interface ScenarioTestEnvironment {
  readonly name: 'simulator' | 'kernel';
  /**
   * Makes each daemon run record its inputs for replay, in a file such as `alpha-000001.jsonl` in `folder`, regardless
   * of its configuration file. Call this before `build`. All recordings are there once the lab is destroyed.
   */
  record(folder: string): void;
  /** Builds the topology and its clients, but does not start the daemons. */
  build(scenario: Scenario): Promise<void>;
  startDaemon(node: string): Promise<void>;
  /** Returns the milliseconds since the scenario run began, which is when all daemons were ready. */
  now(): Ms;
  /** Makes the current moment the zero point of `now`. */
  begin(): void;
  /** Runs the lab until the given scenario time. */
  runUntil(at: Ms): Promise<void>;
  injectFault(fault: Fault): Promise<void>;
  clearFault(fault: Fault): Promise<void>;
  /** Runs a CLI command, such as `['link', 'switch', ...]`, on the node and returns its result. */
  runCommand(node: string, command: string[]): Promise<CommandResult>;
  /** Starts a CLI command on the node without waiting for its result. */
  startCommand(node: string, command: string[]): void;
  kernelState(node: string): Promise<NodeKernelState>;
  /**
   * Returns how many of the package's programs have a process on the node. On a real kernel, only the test script
   * `/lab/program` is counted.
   */
  programs(node: string, name: string): Promise<number>;
  /** Returns the node's status, or null if its daemon does not answer. */
  status(node: string): Promise<NodeStatus | null>;
  /** Returns a part of the status, which the simulator builds much faster than the whole. */
  briefStatus(node: string): Promise<BriefStatus | null>;
  /** Returns another such part. */
  activityStatus(node: string): Promise<ActivityStatus | null>;
  /** Returns the event log entries of all nodes so far, sorted by time. `at` is in scenario time. */
  journal(): (JournalEntry & { node: string })[];
  probes(): ClientProbeReport[];
  portAttempts(): PortAttemptReport[];
  /** Returns the history of the faults that last until they are healed. */
  faultIntervals(): FaultInterval[];
  /** Returns when the packages' programs were up. On a real kernel, only the test script `/lab/program` is observed. */
  programIntervals(): ProgramInterval[];
  connections(): TcpConnectionReport[];
  announcements(): ObservedAnnouncement[];
  /**
   * Returns the node that answered one of the lab's last two probes for the virtual IP, or null if none did. If
   * several did, it returns the last.
   */
  currentOwner(address: string): string | null;
  /** Returns every node that the observer has seen answer for the virtual IP, in order of first appearance. */
  allOwners(address: string): string[];
  /**
   * Returns the intervals in which nodes answered for virtual IPs, sorted by address and time. Times before the
   * start of the scenario run are negative.
   */
  ownershipIntervals(): OwnershipInterval[];
  /** Returns the intervals in which more than one node answered the same probe from the observer. */
  overlaps(): SplitBrainInterval[];
  /** Returns the NICs that each movable MAC address was sent from, as intervals sorted by time. */
  macLocations(): MacLocationInterval[];
  /** Returns the MAC address in the client's neighbor cache for the address, or null if there is none. */
  neighbour(client: string, address: string): Promise<string | null>;
  /** Returns whether the client currently gets a reply from the address. */
  reaches(client: string, address: string): Promise<boolean>;
  /**
   * Returns how many datagrams of a client's multicast stream a receiver on the node has received since `since`. See
   * `multicast` in `Scenario`.
   */
  multicastReceived(node: string, since: Ms): number;
  /** Removes everything that was built. It is safe to call this twice, or after a failed build. */
  destroy(): Promise<void>;
}

/** The reason why a lab cannot run on this host, such as `needs root`, or null if it can run. */
export type LabUnavailableReason = string | null;
