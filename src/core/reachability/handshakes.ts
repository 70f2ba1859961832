/** Tells the health stage on which networks this node's clients complete their handshakes, and on which none does. */

import { clientNetsByPackage } from '../../base/configured/client-nets.js';
import type { Handshakes } from '../health/quality/state.js';
import { findBlockedPath, setHandshakes } from '../health/quality/transport.js';
import type { ProbedPackage } from './plan.js';
import type { PortState } from './port-state.js';
import type { ReachabilityContext } from './state.js';

/** Returns whether no peer can confirm a failure, because its heartbeats fail on the very network of the clients. */
export function failsWithHeartbeats({ env, health, now }: ReachabilityContext, { pkg }: ProbedPackage): boolean {
  if (Object.values(health.paths).some(({ state, kind }) => state === 'up' && kind !== 'serial')) return false;
  const nets = clientNetsByPackage(env.cluster)[pkg.name] ?? [];
  return nets.some((net) => findBlockedPath({ env, state: health, now }, net) !== undefined);
}

const isServing = ({ view }: PortState): boolean => view?.verdict === 'fine' && view.isServed && !view.isSuspect;

const isUnanswered = ({ view }: PortState): boolean =>
  view?.verdict === 'failing' && (view.fault === 'no-reply' || view.fault === 'replies-lost');

export function reportHandshakes(context: ReachabilityContext, probed: readonly ProbedPackage[]): void {
  const { env, state, health, now } = context;
  const byNet: Record<string, Handshakes> = {};
  for (const { pkg } of probed) {
    const { active, clients } = state.packages[pkg.name]!;
    if (active?.node !== env.self.name) continue;
    const ports = Object.values(clients.ports).filter(({ protocol }) => protocol === 'tcp');
    for (const net of clientNetsByPackage(env.cluster)[pkg.name] ?? []) {
      if (ports.some(isServing)) byNet[net] = 'pass';
      else if (ports.some(isUnanswered)) byNet[net] ??= 'fail';
    }
  }
  setHandshakes({ env, state: health, now }, byNet);
}
