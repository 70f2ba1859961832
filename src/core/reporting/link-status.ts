/** Defines the part of the node status that describes the quality of links. */

import type { Ms } from '../../base/time.js';

/**
 * A `dead` path delivers nothing, and has a `lossRatio` of 1. On a `congested` one, frames are queued, so that their loss is
 * not held against any interface. A path whose state is unknown has no row.
 */
export type PathState = 'clean' | 'congested' | FaultyPathState;
export type FaultyPathState = 'dead' | 'lossy' | 'slow';

/** A row of the table of paths: the frames from one NIC, named like `alpha/eth0`, to another NIC or to a ping target. */
export interface PathQualityStatus {
  from: string;
  to: string;
  state: PathState;
  /**
   * The numbers of probes sent and lost. They start again from 0 when either daemon restarts or is reconfigured, and stand
   * still while the path is dead.
   */
  sent: number;
  lost: number;
  /** The fraction of the probes that were lost in the last 30 s, or since the loss began. */
  lossRatio: number;
  /**
   * These are absent until a round trip has been measured, and while the path is dead. The first two are moving averages,
   * except that a slow path has its latest round trip.
   */
  roundTripMs?: Ms;
  jitterMs?: Ms;
  lastRoundTripMs?: Ms;
  /** Set if the latest round trip exceeded the limit. The path may not be `slow` yet, or may be lossy as well. */
  isDelayed?: true;
}

/** The round-trip time of a path while it is well. `nic` is local, and `far` is another NIC or a ping target. */
export interface UsualRoundTrip {
  nic: string;
  far: string;
  roundTripMs: Ms;
}

/** A period in which a node's batond was paused or not running, although its host was up. */
export interface Absence {
  node: string;
  from: Ms;
  until: Ms;
}

/** Where a NIC, or one port of a bond, was last known to be plugged in. The configuration file gives no `port`. */
export interface Attachment extends Partial<Pick<SwitchPort, 'port' | 'portId' | 'portDescription'>> {
  switch: string;
  /** The port of the bond that is plugged in there. */
  bondPort?: string;
}

/** A part of the network that can explain faulty paths. */
export type FaultPlace =
  /** A NIC, its cable or its switch port. */
  | { kind: 'interface'; nic: string; direction: 'sends' | 'receives' | 'both'; attachments?: Attachment[] }
  /**
   * Whatever connects two groups of NICs. `switches` names the known switches of each side. If only one direction is known
   * to be faulty while the other works, `failsFrom` is the index of the side whose frames are affected.
   */
  | { kind: 'trunk'; sides: [string[], string[]]; switches?: [string[], string[]]; failsFrom?: 0 | 1 }
  | { kind: 'switch'; switch: string; nics: string[] }
  /** A ping target, or the part of the way to it that no other path shares. */
  | { kind: 'target'; target: string }
  /** Nodes that are powered off or whose batond does not run. */
  | { kind: 'node'; nodes: string[]; nics: string[] }
  /** Every known path is affected. */
  | { kind: 'network' }
  /** The fault is not located. */
  | { kind: 'path'; from: string; to: string };

/** A fault that explains some rows of the table of paths. */
export type LinkFaultStatus = FaultPlace & {
  /** The state of those rows. If it is absent, they are lossy. */
  state?: FaultyPathState;
  lossRatio: number;
  /** Set if small frames pass. `lossRatio` then applies to full-size frames. */
  isOnlyLarge?: true;
  /** Set if the loss is so far below the threshold that it raises no alarm. */
  isMarginal?: true;
  /** The mean round-trip time of the paths, if they are slow. */
  roundTripMs?: Ms;
  /** The other places that explain the same rows equally well. It is absent if the evidence leaves only one. */
  alternatives?: FaultPlace[];
};

export interface LinkQualityStatus {
  /** Whether a lost frame has started a fast test, which is still running. */
  isTesting: boolean;
  /** Every directed pair of NICs whose state is known, including the pairs between other nodes. */
  paths: PathQualityStatus[];
  /** The rest of the table: the round trips from this node's NICs to the ping targets, whose addresses are in `to`. */
  targetPaths?: PathQualityStatus[];
  /** The smallest set of faults that explains the table. Dead paths come first, then lossy ones, then slow ones. */
  faults: LinkFaultStatus[];
  /** The known attachments by NIC. They are remembered when LLDP or the NIC's node falls silent. */
  attachments?: Record<string, Attachment[]>;
}

/** The part of the node status that holds the table of paths. */
export interface PathTableStatus {
  now: Ms;
  nets: { name: string; quality?: Pick<LinkQualityStatus, 'paths' | 'targetPaths'> }[];
  /** The latest absence that each node has reported. Its silence in that time says nothing about its links. */
  absences?: Absence[];
}

/** The switch port that a NIC is plugged into, from LLDP. The text is sanitized but untrusted. */
export interface SwitchPort {
  /** The switch's system name or, if it sends none, its chassis ID. */
  switch: string;
  /** The name that is printed on the switch: the port's ID or, if that is a MAC address or an index, its description. */
  port: string;
  /** Some switches send another one on each port. Use `isSameSwitch` or `nameSwitches` to compare switches. */
  chassisId: string;
  /** The ID and the description are absent if they are the same as `port`. */
  portId?: string;
  portDescription?: string;
  managementAddress?: string;
}

/** What the kernel and LLDP report about a NIC, or about one port of a bond. An unknown value is absent. */
export interface LinkDetails {
  speedMbps?: number;
  duplex?: 'full' | 'half';
  errors?: { rx: number; tx: number; rxCrc: number; rxDropped: number; txDropped: number };
  neighbor?: SwitchPort;
  /** Present instead of `neighbor` if several devices may be the switch. It has the names of the first few. */
  candidates?: string[];
  /** The ports of a bond or team, by name. */
  ports?: Record<string, Omit<LinkDetails, 'ports'>>;
}
