/** Defines the data behind those texts of the status that an alarm also states. `render/wording/status-details.ts` has the words. */

import type { ServicePort } from '../io/probe-io.js';
import type { HealthReason, NicHealth } from './nic-health.js';

/** Why a node that does not report running the package may be serving it nevertheless. */
export type SilenceDoubt =
  /** Its daemon is in an announced restart. */
  | 'restarting'
  /** The coordinator leaves the package there although nothing prevents a failover, so it probably hears the node. */
  | 'heard-by-coordinator'
  /** Rule O2: it last reported that its gate stays open without a lease. */
  | 'unleased'
  /** With `fence: none`, nothing stops its kernel. */
  | 'unfenced'
  /** With `quorum: none`, it needs no lease from this node. */
  | 'needs-no-lease';

export type Doubt =
  | SilenceDoubt
  | 'maintenance'
  | 'other-software'
  | 'not-member'
  | 'quorum-elsewhere'
  | 'other-network'
  | 'some-clients'
  | 'probably-cut-off'
  | 'clients-answered';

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

/** One probe in a finding. `node` ran the package. */
export type ProbeEvidence =
  | { kind: 'ping'; node: string; address: string; target: string | undefined }
  | { kind: 'check'; node: string; check: string; observers: string[]; repeatsLocalCheck: boolean };

/** One port in a finding. `node` ran the package. */
export type PortEvidence = Pick<PortStatus, keyof ServicePort | 'state' | 'fault'> & { node: string };

/** The evidence for a package's reachability. */
export interface ReachabilityEvidence {
  /**
   * - `reachable`: clients are answered or a probe succeeds, and nothing shows that clients fail.
   * - `unverified`: nothing gives any evidence, for example because the network filters all probes.
   * - `doubtful`: a probe or some clients fail, which does not prove that the service does.
   * - `partial`: some of the virtual IPs or ports are unreachable, and others are reachable.
   * - `unreachable`: clients fail, nothing answers on the address, or a configured check fails. This outlasts a move,
   *   until there is new evidence.
   */
  state: 'reachable' | 'unverified' | 'doubtful' | 'partial' | 'unreachable';
  /**
   * `clients` means that `ports` decide the state, and `probed` that `probes` do. With `address-only`, a ping succeeds
   * and nothing verifies the service. The other codes say why there is no evidence.
   */
  code:
    | 'clients'
    | 'probed'
    | 'address-only'
    | 'no-probes'
    | 'probes-removed'
    | 'not-served'
    | 'never-passed'
    | 'in-progress'
    | 'inconclusive';
  /** The worst failure or, if the package is reachable, one passing probe of each kind. */
  probes: ProbeEvidence[];
  /** The ports that fail or, if the package is reachable, those that answer clients. */
  ports?: PortEvidence[];
  /** It is set if the package is reachable, but a configured check has not passed since batond started. */
  hasUnprovenCheck?: true;
}

/**
 * - `no-listener`: no socket is bound to the port on the virtual IP.
 * - `no-reply`: the clients' attempts arrive, and no reply leaves the node.
 * - `replies-lost`: replies leave the node, and no handshake completes.
 * - `no-attempts`: the port was busy before a move, no client has arrived since, and the pings from its address fail.
 */
export type PortFault = 'no-listener' | 'no-reply' | 'replies-lost' | 'no-attempts';

/** The attempts and answers that one node has counted on a port since it learned of the port. */
export interface PortTotals {
  attempts: number;
  answered: number;
}

/** What clients outside the cluster get from one port of a virtual IP, as the active node sees it. */
export interface PortStatus extends ServicePort {
  /** The package's `ports` name it, a check uses it, or it has only been seen to answer clients. */
  origin: 'configured' | 'check' | 'observed';
  /**
   * - `serving`: clients are answered, on new or on established connections.
   * - `idle`: too few clients have tried for a conclusion.
   * - `never-answered`: clients try, but the port has never answered any, as with a one-way service.
   * - `doubtful`: clients get no answer or the listener is gone, but nothing proves a fault of the service.
   * - `failing`: clients get no answer, and other evidence confirms the fault.
   * - `unknown`: the active node does not count clients.
   */
  state: 'serving' | 'idle' | 'never-answered' | 'doubtful' | 'failing' | 'unknown';
  /** What is wrong. It is present in the states `never-answered`, `doubtful` and `failing`. */
  fault?: PortFault;
  /** Whether a failure of the port makes the package unreachable. That of another port is only a warning. */
  isDecisive: boolean;
  /** Set if the package's `ports` say that the port need not reply. */
  needsNoReply?: true;
  /** The connection attempts or datagrams of the last ten seconds, and how many of them were answered. */
  attempts: number;
  answered: number;
  /** Unlike the other fields, these are the counts of the node that reports the status. */
  totals: PortTotals;
  /** Whether a socket listens on the port, or null if that is unknown. DNAT and IPVS need none. */
  isListening: boolean | null;
}

/** A reason why a standby NIC would not work if it were needed now. */
export type StandbyFault =
  | { code: 'health'; health: NicHealth; reason?: HealthReason }
  | { code: 'mtu' | 'link-type'; found: number | string; expected: number | string }
  | { code: 'not-member' | 'member'; master: string }
  | { code: 'ipv6-disabled' | 'no-link-local' | 'hidden-gateway' }
  | { code: 'needs-carrier'; primary: string; lacks: 'policy-rules' | 'default-route'; hasDropIn: boolean }
  | { code: 'unexpected-address'; addresses: string[] };
