/** Defines the data behind those texts of the status that an alarm also states. `render/wording/status-details.ts` has the words. */
import type { HealthReason, NicHealth } from './nic-health.js';
import type { ServicePort } from './probe-io.js';

export type QuorumWaitCode =
  | 'state-directory'
  | 'ping-target'
  | 'quorum-switch'
  | 'operator'
  | 'start-wait'
  | 'boot'
  | 'election'
  | 'lost-state'
  | 'voters'
  | 'latest-state'
  | 'founders'
  | 'coordinator'
  | 'arbiter'
  | 'arbiter-clearing'
  | 'formation';

/** What a node is waiting for to reach a quorum. */
export interface QuorumWait {
  code: QuorumWaitCode;
  voters: string[];
  /** For `start-wait`, the time that is left. */
  seconds?: number;
  /** For `ping-target`, whether this node has any. */
  hasTargets?: boolean;
  /** For `arbiter-clearing`, the command that ends the wait. */
  command?: string;
}

/** The evidence for a package's reachability. Unless the code is `probed`, it says why there are no `probes`. */
export interface ReachabilityEvidence {
  /**
   * - `reachable`: a probe succeeds, and none that used to succeed fails.
   * - `unverified`: no probe gives any evidence, for example because the network filters them all.
   * - `doubtful`: one node cannot use the service, but the fault may be that node's own.
   * - `partial`: some of the virtual IPs are unreachable, and others are reachable.
   * - `unreachable`: a probe that used to succeed fails. This outlasts a move, until the probe succeeds on the new node.
   */
  state: 'reachable' | 'unverified' | 'doubtful' | 'partial' | 'unreachable';
  code: 'probed' | 'no-probes' | 'probes-removed' | 'not-served' | 'never-passed' | 'in-progress' | 'inconclusive';
  /** The worst failure or, if the package is reachable, one passing probe of each kind. `node` ran the package. */
  probes: (
    | { kind: 'ping'; node: string; address: string; target: string | undefined }
    | { kind: 'check'; node: string; check: string; observers: string[]; repeatsLocalCheck: boolean }
  )[];
}

/** What clients outside the cluster get from one port of a virtual IP, as the active node sees it. */
export interface PortStatus extends ServicePort {
  /** The package's `ports` name it, a check uses it, or it has only been seen to answer clients. */
  origin: 'configured' | 'check' | 'observed';
  /**
   * - `serving`: clients are answered, on new or on established connections.
   * - `idle`: too few clients have tried for a conclusion.
   * - `never-answered`: clients try, but the port has never answered any, as with a one-way service.
   * - `doubtful`: clients get no answer, but the fault may be their own.
   * - `failing`: clients get no answer, and other evidence confirms the fault.
   * - `unknown`: the active node does not count clients.
   */
  state: 'serving' | 'idle' | 'never-answered' | 'doubtful' | 'failing' | 'unknown';
  /** The connection attempts or datagrams of the last ten seconds, and how many of them were answered. */
  attempts: number;
  answered: number;
  /** Whether a socket listens on the port, or null if that is unknown. DNAT and IPVS need none. */
  isListening: boolean | null;
}

/** A reason why a standby NIC would not work if it were needed now. */
export type StandbyFault =
  | { code: 'health'; health: NicHealth; reason?: HealthReason }
  | { code: 'mtu' | 'link-type'; found: number | string; expected: number | string }
  | { code: 'not-member' | 'member'; master: string }
  | { code: 'ipv6-disabled' | 'no-link-local' }
  | { code: 'unexpected-address'; addresses: string[] };
