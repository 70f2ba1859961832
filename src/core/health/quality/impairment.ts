/**
 * A NIC is impaired while it fails to carry a kind of traffic that it used to carry, and that other NICs still do. It is then
 * avoided like a lossy one. Full-size frames are the third such kind, and `blame.ts` treats them as loss.
 */

import type { Impairment } from '../../reporting/alarm.js';
import type { NetState, NicKey, NicState } from '../interfaces/nic-state.js';
import { type HealthContextWithoutActions } from '../state.js';
import { nicsCarryingMulticast, reviewMulticast } from './multicast.js';
import type { NetQuality, NicQuality } from './state.js';
import { nicsCarryingTransport, reviewTransport } from './transport.js';

/** Updates the findings about each kind of traffic. Returns whether any of them may move traffic. */
export function reviewImpairments(context: HealthContextWithoutActions, net: NetState, quality: NetQuality): boolean {
  for (const name of net.nics) reviewMulticast(context, net, quality, context.state.nics[name]!);
  reviewTransport(context, net, quality);
  return quality.transportFault !== undefined || Object.values(quality.nics).some((own) => impairmentOf(own) !== null);
}

export function impairmentOf({ multicastFault, transportFailedAt }: NicQuality): Impairment | null {
  if (transportFailedAt !== undefined) return { traffic: 'tcp-udp' };
  if (!multicastFault?.isProven || !multicastFault.isLocated) return null;
  return { traffic: 'multicast', direction: multicastFault.direction };
}

/** Returns the NICs that have shown that they carry what this one does not, or null if it is not impaired. */
export function findUnimpairedNics(
  context: HealthContextWithoutActions,
  nic: NicState,
  own: NicQuality,
): NicKey[] | null {
  switch (impairmentOf(own)?.traffic) {
    case 'tcp-udp':
      return nicsCarryingTransport(context, context.state.nets[nic.net]!);
    case 'multicast':
      return nicsCarryingMulticast(context, nic, own);
    case undefined:
      return null;
  }
}
