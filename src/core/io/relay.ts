/**
 * Defines what the state machine asks of the gate (baton's nftables rules) during a relayed move, in which the source
 * node forwards packets to the destination node so that none is lost (rules M1 to M9).
 *
 *   source        serves ──▶ tracking ─────────────▶ forwarding (and draining) ──▶ releases
 *   destination                        armed ──first forwarded frame──▶ open ──▶ holds the addresses, announces
 *
 * Everything that a relay permits is valid only while the gate's lease is, so it ends in the kernel if batond hangs.
 */

import type { Cluster } from '../../base/cluster.js';
import { findPackage } from '../../base/lookup.js';
import type { Ms } from '../../base/time.js';

/** How long the source node may still send from an address after it has begun to forward that address (rule M4). */
export const RELAY_LINGER_MS: Ms = 50;
/** How long packets are forwarded after the addresses have left. It covers three rounds of announcements. */
const FORWARDING_MS: Ms = 1500;

/** Returns how long to forward. A network's `announceRate` delays the last announcement, and so extends that time. */
export function forwardingMs(cluster: Cluster, name: string): Ms {
  const nets = findPackage(cluster, name)?.resources.flatMap((it) => (it.kind === 'address' ? it.net : [])) ?? [];
  const rates = cluster.nets.flatMap((net) => (nets.includes(net.name) ? (net.announceRate ?? []) : []));
  const frames = 2 * nets.length;
  return FORWARDING_MS + (1000 * frames) / Math.min(...rates);
}

/** The prefix of the `run-agent` IDs under which `onDrain` commands run. */
export const DRAIN_HOOK_PREFIX = 'drain ';

/** The kernel rules for one package's move on one interface. A package on two networks has two entries with one ID. */
export interface GateRelay {
  /**
   * Identifies the move by package and epoch. The connections that the kernel has recorded for a move are kept for as
   * long as consecutive writes list its ID.
   */
  id: string;
  /**
   * The source node uses `tracking` and `forwarding`, and the destination node uses `armed` and `returning`.
   *
   * - `tracking`: The addresses are still held. The kernel records every TCP and UDP flow that uses them.
   * - `forwarding`: The addresses are not held. IP packets for them that arrive in frames for `mac` are sent on to
   *   `peerMac`. Of those that came from there, only UDP is. An address that the previous write held may send for
   *   `RELAY_LINGER_MS`.
   * - `armed`: The addresses are not held. The first frame from `peerMac` for an address lets that address send and
   *   receive IP packets. ARP and neighbor advertisements stay blocked.
   * - `returning`: The addresses are held, and the source node still has connections. It is used only with `drains`,
   *   and has an entry for each standby interface too.
   */
  step: 'tracking' | 'forwarding' | 'armed' | 'returning';
  /**
   * Whether the source node keeps its established TCP and UDP flows, including those that it translates with NAT (rules
   * M5, M6). The source node accepts the packets of recorded flows, and forwards the others, even those from `peerMac`.
   * The destination node accepts SYNs, whatever comes from `peerMac`, and the flows of either. It sends other TCP and
   * UDP packets to `peerMac`.
   */
  drains: boolean;
  /**
   * Set with `tracking` if the other node is still draining the previous move (rule M8). The rules of `returning` then
   * apply too, and only the connections that they accept are recorded.
   */
  returns?: true;
  addresses: string[];
  nic: string;
  /** The MAC address of `nic`. */
  mac: string;
  /** The MAC address of the other node's interface on this network. */
  peerMac: string;
}

/** Asks about the TCP and UDP flows of a package that this node is about to drain, or is draining. */
export interface DrainAction {
  kind: 'drain-connections';
  /** The ID of the move, as in `GateRelay`. */
  relay: string;
  addresses: string[];
  /** The destination node's own addresses on the package's networks. Their connections cannot outlast the switch. */
  peerAddresses?: string[];
  /**
   * `keep` makes the move's recorded flows match this node's sockets and NAT entries for these addresses. `reset` aborts
   * the TCP sockets, so that their clients get a reset, and hands the UDP flows to the destination node. Either is
   * answered with `connections-counted`.
   */
  does: 'keep' | 'reset';
}

/** The result of `drain-connections`. A connection is any flow that uses the addresses, also a UDP or DNAT flow. */
export interface ConnectionsCounted {
  kind: 'connections-counted';
  relay: string;
  does: DrainAction['does'];
  /** The number of connections that were open. */
  count: number;
  /** The number of connections that this drain has ever kept, including those in `count` and `cut`. */
  seen?: number;
  /** The number of connections from the destination node. They are not waited for, and count as reset. */
  cut?: number;
  /** Set while answers to earlier UDP requests may follow, so that a `count` of 0 does not end the drain yet. */
  waits?: true;
  /** Names the traffic that a drain cannot keep on this host, such as `IPVS connections`. */
  uncovered?: string;
  /** The reason why a drain hurts clients on this host. The drain then ends, or does not begin. */
  harm?: string;
  /** Set if the connections could not be listed, recorded or aborted. `count` is then 0. */
  error?: string;
}

/** What became of the connections of a drain. */
export interface DrainOutcome {
  finished: number;
  reset: number;
  /** The traffic that the drain could not keep. It is absent if there is none. */
  uncovered?: string;
  /** The reason why the drain ended although connections and time remained. */
  endedEarly?: string;
}

export type RelayInput =
  /** Reports once after startup whether the kernel accepts the rules of a relay. `error` is null if it does. */
  { kind: 'relay-probed'; error: string | null } | ConnectionsCounted;
