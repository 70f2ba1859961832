/**
 * Announces a network's addresses when the active port of its bond changes. The bonding driver announces only the bond's own,
 * so the switches would keep sending those on a bridge, and a virtual MAC address, to the old port.
 */

import type { NicObservation } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { startAnnouncementBurst } from './announce.js';
import { runningAddressesOnNet } from './refresh.js';

export function announceAfterPortChange(context: TakeoverContext, { nic, bond, ports }: NicObservation): void {
  const { state, now } = context;
  const active = ports?.find((port) => port.state === 'active')?.nic;
  if (bond?.mode !== 'active-backup' || active === undefined) return;
  const known = (state.announcer.activePorts ??= {});
  const before = known[nic] ?? active;
  known[nic] = active;
  if (before === active) return;
  for (const { net, nicConfig } of Object.values(state.nets).filter((it) => it.active === nic)) {
    const virtual = runningAddressesOnNet(context, net).map(({ prefix }) => prefix.address);
    for (const address of [...virtual, ...nicConfig.addresses.map(({ local }) => local)]) {
      startAnnouncementBurst(state.announcer, now, { net, nic, address, cause: 'port' });
    }
  }
}
