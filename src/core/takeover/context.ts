/**
 * Defines the context that every part of the takeover stage receives: the state, the time, the other stages' results
 * and the output for actions.
 */

import type { Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../action.js';
import type { NodeEnvironment } from '../environment.js';
import type { UnplannedFailure } from '../health/checks/check-failure.js';
import type { NicHealthVerdict } from '../health/interfaces/nic-state.js';
import type { PeerRelease } from '../membership/fencing/exclusive.js';
import type { ClusterState, StateVersion } from '../membership/replication/cluster-state.js';
import type { HeartbeatPart } from '../wire/part.js';
import type { TakeoverState } from './state.js';

/**
 * The packages that this node may serve at the current step, and the lease under which it may, as decided by the
 * membership stage.
 */
export interface PermissionToServePackages {
  /**
   * The packages that this node may serve because it has a lease and a committed placement (rule N3), each with the
   * cluster state version of that placement.
   */
  may: Readonly<Record<string, StateVersion>>;
  /** The exclusive packages among `may` that an online peer may still hold (rule X2). */
  heldByPeers?: readonly PeerRelease[];
  /** The end of the lease on this node's clock, or null if there is no lease. */
  leaseEnd: Ms | null;
  clusterState: ClusterState | null;
  /**
   * Whether maintenance mode is on, in which the packages on this node keep running without a lease (rule K2).
   * `leaseEnd` is then far in the future.
   */
  isKept?: boolean;
  /** It is `on` while this node is the sole voter, whose gate stays open past `leaseEnd` (rule O2). */
  unleased?: 'on' | 'ending' | undefined;
  /**
   * Set if this daemon has asked the coordinator for a grace period in which it can restart without a failover (rule
   * U1). `until` is the end of that period, or null if it has not been granted yet.
   */
  restart?: { until: Ms | null } | undefined;
  /** Returns whether the placement with this epoch is known to be committed. */
  isCommitted: (epoch: StateVersion) => boolean;
  /** Returns whether this node is known to pass all required checks of the package. */
  passesRequiredChecks: (name: string) => boolean;
  /** Returns the check of the package that fails on this node, unless it fails on purpose (rule M9). */
  unplannedFailure?: (name: string, countsWeighted: boolean) => UnplannedFailure | null;
  /**
   * Whether a daemon that was asked to stop may exit now, because no other node will take over any more of its
   * packages.
   */
  mayGo: boolean;
}

/** The takeover stage's access to the other nodes. */
export interface PeerLookupAndMessaging {
  /** Returns the peers that are alive and have a working NIC on that network. */
  askable: (net: string) => string[];
  /** Returns whether the peer's heartbeats used to arrive on that network, and have stopped. */
  isCutOff: (node: string, net: string) => boolean;
  tell: (node: string, part: HeartbeatPart) => void;
  /** Returns the node whose NIC has sent poll frames from that MAC address, or null. */
  nodeOf: (mac: string) => string | null;
  /** Returns whether a peer may be serving the package at the same time as this node, as far as is known. */
  mayShare: (pkg: Package) => boolean;
  /** Returns whether `mayShare` can be true for any package. */
  mayShareAny: () => boolean;
  /** Returns whether the peer in a pair without a quorum has neither reported its state nor been lost. */
  isPeerUnknown?: () => boolean;
  /** Returns how isolated this node is, if it serves without a ping target (rule O11). */
  isolation?: () => { degree: number; contestedAt?: Ms } | undefined;
  /** Returns whether the peer's kernel may be answering for the virtual IPs without a lease (rule O7). */
  mayServeUnleased: () => boolean;
  /** Returns whether another machine is running as this node. */
  isCloned?: () => boolean;
  /** Returns the time at which the peer's last heartbeat arrived. */
  heardAt: (node: string) => Ms;
  /** Returns whether the peer is online and reports that it has nothing of the package. */
  reportsHalted: (node: string, name: string) => boolean;
}

/** Returns the health stage's verdict for a NIC, which the interface failover relies on. */
type NicVerdictLookup = (nic: string) => NicHealthVerdict;

/** The context for one step of the takeover stage. */
export interface TakeoverContext {
  readonly env: NodeEnvironment;
  readonly state: TakeoverState;
  readonly now: Ms;
  readonly verdict: NicVerdictLookup;
  readonly servingPermission: PermissionToServePackages;
  readonly peers: PeerLookupAndMessaging;
  readonly out: Action[];
}
