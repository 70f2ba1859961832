/** Defines the contract with the drivers for the ports of a bond. `nic` is the configured interface, which may be a VLAN or a bridge on the bond. */

export interface BondObservation {
  /** The name of the bonding device itself. */
  name: string;
  mode: 'active-backup' | 'lacp' | 'other';
  /** Whether the bonding driver tests the ports itself, by ARP or NDP. */
  hasArpMonitor: boolean;
  /** The number of members without which an LACP bond goes down (`min_links`). It is absent if one is enough. */
  minLinks?: number;
  /** The VLAN tag that the NIC's frames have on the ports. It is absent if they have none. */
  vlan?: number;
  /** Set if the driver cannot listen on the ports, because it does not know that tag or cannot open a socket. */
  isUntestable?: true;
}

export type BondAction =
  /**
   * Replaces the set of ports on which the driver listens for that NIC. It delivers the poll frames, the member polls and the
   * replies to member pings that arrive in the NIC's VLAN, as `port-frame-received`.
   */
  | { kind: 'listen-on-ports'; nic: string; ports: string[] }
  /** Sends a frame on one LACP member on which the driver listens. The driver adds the NIC's VLAN tag. */
  | { kind: 'send-port-frame'; nic: string; port: string; bytes: Uint8Array }
  /** Sets `active_slave`. Only the next `host-observed` shows whether that has worked. */
  | { kind: 'set-active-port'; bond: string; port: string };

/** A frame without its VLAN tag. If the bond accepts the frame too, it also arrives as `frame-received`. */
export interface PortFrameInput {
  kind: 'port-frame-received';
  nic: string;
  port: string;
  bytes: Uint8Array;
}
