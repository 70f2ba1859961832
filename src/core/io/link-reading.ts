/** Defines how the driver reports the speed, counters and switch port of the local NICs. */

import type { Ms } from '../../base/time.js';
import type { LinkDetails, SwitchPort } from '../reporting/link-status.js';

/** What the kernel and LLDP report about one network device. A device without carrier has no speed, duplex or neighbor. */
export interface DeviceReading extends Omit<LinkDetails, 'ports'> {
  name: string;
  ifindex: number;
  /** Set if the device has no cable of its own, like a bond, a veth or a paravirtual NIC. Its speed is not negotiated. */
  isVirtual?: true;
  /** Every LLDP neighbor that may be a switch. A recording of version 0.4.0 has `neighbor` instead. */
  neighbors?: SwitchPort[];
  /** The numbers of bytes received and sent. */
  bytes?: { rx: number; tx: number };
}

export interface LinkReading {
  nic: string;
  /** The NIC itself or, if it is a VLAN, the device under it. It is absent if the NIC does not exist. */
  device?: DeviceReading;
  /** The ports of the device, if it is a bond or team. */
  ports?: DeviceReading[];
}

/**
 * Reports some or all NICs, every ten seconds, soon after a change of carrier or switch port, and in answer to
 * `read-links`. `readAt` is the time of the reading on the driver's clock, from which rates are computed.
 */
export interface LinksReadInput {
  kind: 'links-read';
  readAt: Ms;
  links: LinkReading[];
}
