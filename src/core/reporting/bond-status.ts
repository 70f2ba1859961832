/** Defines the part of the node status that describes the ports of a bond. */

import type { BondPortsMode } from '../../base/cluster.js';
import type { LagPort } from '../input.js';
import type { BondObservation } from '../io/bond-io.js';

/** Why a port that has a carrier is of no use. */
export type PortFault =
  /** An LACP member has not joined the bond's aggregate. */
  | 'not-aggregated'
  /** A backup port no longer receives the polls of its own node, or an LACP member misses frames that were sent to the bond. */
  | 'deaf'
  /** The frames of an LACP member reach no ping target, or without one no peer, although those of another member do. */
  | 'mute'
  /** No ping target answered while the port was active, and another port is better connected. */
  | 'unreachable';

/** A port is `untested` without evidence either way. A backup port that has never received a poll is also `unheard`. */
export type PortVerdict =
  | { health: 'up'; reason?: never }
  | { health: 'untested'; reason?: 'unheard' }
  | { health: 'failed'; reason: PortFault };

/** The verdict is absent for a port that is down, for a team, with `bondPorts: ignore`, and before version 0.8.0. */
export interface BondPortStatus extends LagPort {
  health?: PortVerdict['health'];
  reason?: PortFault | 'unheard';
}

export interface BondStatus extends BondObservation {
  /** The network's `bondPorts` setting. */
  setting: BondPortsMode;
  /** The nodes whose polls arrive on any LACP member. They run, even if a bad member drops their heartbeats. */
  heardNodes?: string[];
}

/** What a node tells its peers about a bond. */
export interface SharedBond extends Pick<BondObservation, 'name' | 'mode' | 'minLinks'> {
  members: BondPortStatus[];
}
