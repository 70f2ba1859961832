/**
 * Rule O7: ends a split brain in which the peer's daemon hung while both nodes served alone. That node's gate stays
 * open, so only this node can give way. It resumes when its probes go unanswered.
 */

import { ISOLATION } from '../../wire/health-flags.js';
import { nodeOfMac } from '../announce/address-conflict.js';
import { cancelAnnouncements } from '../announce/announce.js';
import type { AddressClaim } from '../announce/claim.js';
import type { TakeoverContext } from '../context.js';
import { activeNicForNet } from '../host/own-nets.js';
import { evaluateBy } from './evaluation-schedule.js';
import { ANSWERED_ROUNDS_UNTIL_ALARM } from './first-claim-probe.js';
import { floatingAddressesOfPackage } from './floating-address.js';
import { findFloatingAddressOn } from './floating-interfaces.js';
import { setJobState } from './job.js';

/** Suspends the package if the claim is the absent peer's reply for one of its addresses. Returns whether it did. */
export function yieldToUnleasedPeer(context: TakeoverContext, nic: string, claim: AddressClaim): boolean {
  const { env, state, now, peers, servingPermission } = context;
  const { firstClaims } = state.floating;
  const floating = findFloatingAddressOn(env, nic, claim.address);
  // This node serves without a lease only while it hears nothing from the peer's daemon, which would also announce.
  if (servingPermission.unleased !== 'on' || !claim.answers || claim.gratuitous || !peers.mayServeUnleased()) {
    return false;
  }
  // Rule O11: the peer may merely be returning from an isolation, so a node that has reached a target stays.
  const hasReachedTarget = (peers.isolation?.()?.degree ?? ISOLATION.noTarget) < ISOLATION.noTarget;
  if (hasReachedTarget && state.floating.reclaim?.announceAt == null) return false;
  if (!firstClaims || !floating || env.jobs[floating.package]!.state !== 'running') return false;
  // A standby NIC also receives this node's own replies.
  if (nic !== activeNicForNet(context, floating.net)) return false;
  const node = nodeOfMac(context, claim.mac);
  if (claim.mac !== floating.mac && (node === null || node === env.self.name)) return false;
  const answer = { address: floating.id, mac: claim.mac };
  firstClaims.probes[floating.package] = {
    dueAt: now,
    silentRounds: 0,
    answeredRounds: ANSWERED_ROUNDS_UNTIL_ALARM,
    answer,
    ...(claim.mac !== floating.mac && { macs: { [floating.id]: claim.mac } }),
  };
  for (const { net, prefix } of floatingAddressesOfPackage(env.cluster, floating.package)) {
    cancelAnnouncements(state.announcer, net, prefix.address);
  }
  setJobState(context, floating.package, 'suspended', 'rival');
  evaluateBy(state.floating, now);
  return true;
}
