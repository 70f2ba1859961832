/** Decides whether `bondPorts: steer` suits the interfaces that a host has on one network. */

import type { HostNic } from '../host.js';
import { deviceUnderlyingVlans } from './lag-findings.js';

export interface BondSteering {
  bond: string;
  obstacle?: 'guests' | 'arp-monitor';
}

export const STEERING_BENEFIT =
  'baton changes to the backup port when the active port keeps its carrier but stops forwarding';

/** Returns undefined without an active-backup bond. Among several, one whose guests would be harmed decides. */
export function assessSteering(nics: readonly string[], host: readonly HostNic[]): BondSteering | undefined {
  const found = host
    .filter(({ nic }) => nics.includes(nic))
    .map((nic) => deviceUnderlyingVlans(nic, host))
    .filter(({ bond }) => bond?.isActiveBackup)
    .map((device): BondSteering => {
      if (device.bond!.arpIntervalMs > 0) return { bond: device.nic, obstacle: 'arp-monitor' };
      return { bond: device.nic, ...(carriesGuests(device, host) && { obstacle: 'guests' }) };
    });
  return found.find(({ obstacle }) => obstacle === 'guests') ?? found[0];
}

/** The bridge may be on another VLAN of the bond than baton's interface. */
function carriesGuests(bond: HostNic, host: readonly HostNic[]): boolean {
  const bridges = host.filter(({ kind }) => kind === 'bridge' || kind === 'openvswitch');
  return bridges.some(({ nic }) => {
    const ports = host.filter(({ master }) => master === nic);
    return ports.length > 1 && ports.some((port) => deviceUnderlyingVlans(port, host) === bond);
  });
}

export function describeObstacle({ bond, obstacle }: BondSteering): string {
  return obstacle === 'guests'
    ? `${bond} also carries the guests of a bridge, which can be unreachable after a change of port until they send a frame`
    : `${bond} has an ARP monitor, so baton leaves the choice of its port to the kernel`;
}
