/** Defines the part of the node status that describes the quality of links. */
import type { Ms } from './time.js';

/** The measurements of the frames from one NIC to another. Both are named like `alpha/eth0`. */
export interface PathQualityStatus {
  from: string;
  to: string;
  /** `congested` means that frames are queued, so that their loss is not held against any interface. */
  state: 'clean' | 'lossy' | 'congested';
  /** The numbers of probes sent and lost. They start again from 0 when either daemon restarts or is reconfigured. */
  sent: number;
  lost: number;
  /** The fraction of the probes that were lost in the last 30 s, or since the loss began. */
  lossRatio: number;
  /** Both are absent until a round trip has been measured. */
  roundTripMs?: Ms;
  jitterMs?: Ms;
}

/** Where frames are lost, as far as the evidence can tell. */
export type LinkFaultStatus = {
  lossRatio: number;
  /** Set if small frames pass. `lossRatio` then applies to full-size frames. */
  isOnlyLarge?: true;
} & (
  | { kind: 'interface'; nic: string; direction: 'sends' | 'receives' | 'both' }
  | { kind: 'trunk'; sides: [string[], string[]] }
  | { kind: 'path'; from: string; to: string }
);

export interface LinkQualityStatus {
  /** Whether a lost frame has started a fast test, which is still running. */
  isTesting: boolean;
  /** Every directed pair of NICs that was measured recently, including the pairs between other nodes. */
  paths: PathQualityStatus[];
  faults: LinkFaultStatus[];
}

/** The switch port that a NIC is plugged into, from LLDP. The text is sanitized but untrusted. */
export interface SwitchPort {
  /** The switch's system name or, if it sends none, its chassis ID. */
  switch: string;
  /** The name that is printed on the switch: the port's ID or, if that is a MAC address or an index, its description. */
  port: string;
  /** Some switches send another one on each port. Use `isSameSwitch` or `nameSwitches` to compare switches. */
  chassisId: string;
  /** These fields are absent if the switch does not send them, or if the node runs version 0.4.0. */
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
  /** The ports of a bond or team, by name. */
  ports?: Record<string, Omit<LinkDetails, 'ports'>>;
}
