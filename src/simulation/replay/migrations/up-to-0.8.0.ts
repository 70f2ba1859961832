/** Migrates what the versions up to 0.8.0 recorded. */

import { isIgnoredPeerCause } from '../../../core/health/sessions/ignored-peers.js';
import { diskTestFailed } from '../../../core/membership/peers/fitness-state.js';
import type { NodeState } from '../../../core/node.js';
import { move } from './fields.js';

/** Renames the fields that versions up to 0.8.0 recorded under other names. */
export function renameFieldsOf080({ membership, takeover }: NodeState): void {
  for (const peer of Object.values(membership.peers)) move(peer, 'standing', 'header');
  move(membership.election, 'given', 'released');
  if (membership.arbiter?.suspended) move(membership.arbiter.suspended.election, 'given', 'released');
  for (const net of Object.values(takeover.nets)) {
    move(net, 'portfolio', 'nicConfig');
    if (net.mac.move !== null) move(net.mac.move.request, 'portfolio', 'nicConfig');
  }
}

/** Versions up to 0.8.0 kept some facts only as alarms. This function copies them into the fields that now hold them. */
export function copyFactsFromAlarms({ health, membership, takeover }: NodeState): void {
  if (health.ignoredPeers.length === 0) {
    for (const { what, about } of Object.values(health.alarms)) {
      if (isIgnoredPeerCause(what)) health.ignoredPeers.push({ node: about.node!, cause: what });
    }
  }
  for (const [key, route] of Object.entries(health.defaultRoutes)) {
    [route.family, route.table] = key.split(' ').map(Number) as [4 | 6, number];
    if (`no-way-out ${key}` in health.alarms) route.hasFailed = true;
  }

  const { alarms, storage, fitness, campaign } = membership;
  if ('state-not-stored' in alarms) Object.assign(storage, { hasLastWriteFailed: true });
  if ('disk-test-failed' in alarms) diskTestFailed(fitness);
  if ('dual' in alarms) Object.assign(campaign, { rivalSince: alarms['dual'].since });

  for (const [id, conflict] of Object.entries(takeover.floating.rivals)) {
    if (`conflict ${id}` in takeover.alarms) conflict.involvesForeignHost = true;
  }
  for (const [key, claim] of Object.entries(takeover.provider?.claims ?? {})) {
    if (`provider-failing ${key}` in takeover.alarms) claim.isFailing = true;
  }
  for (const [account, test] of Object.entries(takeover.provider?.tests ?? {})) {
    if (`provider-test ${account}` in takeover.alarms) test.isFailing = true;
  }
}
