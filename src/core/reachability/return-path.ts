/**
 * Tests the path from the clients' side to a virtual IP. The active node pings the network's targets from that address,
 * and the replies take the route and the neighbor entry that a client's packets take. After a lost reply, a ping from
 * the node's own address is the control.
 */

import type { Cluster } from '../../base/cluster.js';
import { memoizeByObject } from '../../base/computed-once.js';
import { ipFamily, samePrefix } from '../../base/ip.js';
import { NEVER, type Ms } from '../../base/time.js';
import type { NodeEnvironment } from '../environment.js';
import { isMovableAddress } from '../io/movable-address.js';
import { announceAgain, recordMiss, recordSuccess, setResult, takeWithinRateLimit } from './attempts.js';
import { probedPackages, type PingProbe, type Probe } from './plan.js';
import type { OwnAttempts, ProbeState, ReachabilityContext } from './state.js';

const INTERVAL_MS: Ms = 2000;
/** A ping is repeated after this time. A later reply still counts. */
export const RETRY_MS: Ms = 200;
/** The interval of a ping that is known to fail. */
const FAILED_INTERVAL_MS: Ms = 500;
/**
 * A probe fails when this many consecutive pings are lost while each control is answered. Random loss of any rate
 * causes that less than once in a million attempts.
 */
const LOSSES_TO_FAIL = 10;
const LOSSES_TO_ANNOUNCE = 3;
/** The number of probes that are repeated quickly at the same time, outside the rate limit. */
const CONFIRMING_MAX = 10;

interface DuePing extends ProbeState {
  ping: PingProbe;
  target: string;
}

export function sendDuePings(context: ReachabilityContext): void {
  const { env, state, now } = context;
  const confirming: DuePing[] = [];
  const routine: DuePing[] = [];
  let places = CONFIRMING_MAX;
  for (const { pkg, probes } of probedPackages(env.cluster)) {
    if (state.packages[pkg.name]!.active?.node !== env.self.name) continue;
    for (const ping of probes) {
      const target = ping.kind === 'ping' ? ping.targets[env.self.name] : undefined;
      if (ping.kind !== 'ping' || target === undefined) continue;
      const probe = state.probes[ping.index]!;
      const { own } = probe;
      if (own.askedAt !== null && now >= own.askedAt + RETRY_MS) {
        recordLostPing(context, pkg.name, probe, (state.controlAnsweredAt[target] ?? NEVER) >= own.askedAt);
      }
      const isQuick = probe.isVerified && isUndecided(own) && places-- > 0;
      state.isUrgent ||= isQuick;
      if (own.askedAt === null && (isQuick || now >= own.dueAt)) {
        (isQuick ? confirming : routine).push({ ...probe, ping, target });
      }
    }
  }
  send(context, [...confirming, ...takeWithinRateLimit(context, 'ping', routine)]);
}

function isUndecided({ misses, result, controlled }: OwnAttempts): boolean {
  return misses > 0 && result !== 'fails' && (result !== 'inconclusive' || controlled > 0);
}

function recordLostPing(context: ReachabilityContext, name: string, probe: ProbeState, hasControl: boolean): void {
  const { own } = probe;
  recordMiss(context, probe, FAILED_INTERVAL_MS);
  if (!probe.isVerified) return;
  own.controlled = hasControl ? Math.max(0, own.controlled) + 1 : Math.min(0, own.controlled) - 1;
  // The time in which the target answered nobody is no evidence of an outage.
  if (own.result === 'inconclusive' && !hasControl) own.missedSince = context.now;
  if (own.controlled === LOSSES_TO_ANNOUNCE) announceAgain(context, name);
  if (own.controlled >= LOSSES_TO_FAIL) {
    setResult(context, own, 'fails');
  } else if (own.controlled <= -LOSSES_TO_FAIL || (own.result !== 'fails' && own.misses >= 3 * LOSSES_TO_FAIL)) {
    setResult(context, own, 'inconclusive');
  }
}

/** The controls go last, so that a router that limits its replies drops a control before it drops a probe. */
function send({ env, health, now, out }: ReachabilityContext, pings: readonly DuePing[]): void {
  const controls = new Map<string, { nic: string; source: string }>();
  for (const { ping, target, own, isVerified } of pings) {
    own.askedAt = now;
    const { nic, source } = ownAddressToward(env, ping, target);
    // A ping to a host that answers no ARP request would only make the kernel broadcast, so it counts as lost unsent.
    if (nic === undefined || health.nics[nic]?.targets[target]?.contact.phase === 'dormant') continue;
    out.push({ kind: 'ping-from', source: ping.address, target, nic });
    if (isVerified && own.misses > 0 && source !== undefined) controls.set(target, { nic, source });
  }
  for (const [target, control] of controls) out.push({ kind: 'ping-from', ...control, target });
}

/** Returns the interface that has the network's addresses, and the best source on it that is not a virtual IP. */
export function ownAddressToward(
  { cluster, self, host }: NodeEnvironment,
  { net, address }: Pick<PingProbe, 'net' | 'address'>,
  target: string,
): { nic: string | undefined; source: string | undefined } {
  const nics = self.nets.flatMap((it) => (it.net === net ? [it.primary, ...it.standby] : []));
  const addressesOf = (nic = ''): (typeof host)[string]['addresses'] => host[nic]?.addresses ?? [];
  const nic =
    nics.find((it) => addressesOf(it).some(({ local }) => local === address)) ??
    nics.find((it) => addressesOf(it).some(isMovableAddress)) ??
    nics[0];
  const [virtual, family] = [pingsByVirtualIp(cluster), ipFamily(target)];
  const own = addressesOf(nic).filter((it) => it.family === family && !virtual.has(it.local));
  const best =
    own.find(({ local, prefixLength }) => samePrefix(local, target, prefixLength)) ??
    own.find(isMovableAddress) ??
    own[0];
  return { nic, source: best?.local };
}

const pingsByVirtualIp = memoizeByObject((cluster: Cluster) => {
  const byAddress = new Map<string, { name: string; pings: (Probe & PingProbe)[] }>();
  for (const { name, resources } of cluster.packages) {
    for (const it of resources) if (it.kind === 'address') byAddress.set(it.address.address, { name, pings: [] });
  }
  for (const { probes } of probedPackages(cluster)) {
    for (const probe of probes) if (probe.kind === 'ping') byAddress.get(probe.address)?.pings.push(probe);
  }
  return byAddress;
});

export function handlePingReply(context: ReachabilityContext, source: string, target: string): void {
  const { env, state, now } = context;
  const found = pingsByVirtualIp(env.cluster).get(source);
  if (found === undefined) return void (state.controlAnsweredAt[target] = now);
  const ping = found.pings.find(({ targets }) => targets[env.self.name] === target);
  if (ping !== undefined && state.packages[found.name]?.active?.node === env.self.name) {
    recordSuccess(context, state.probes[ping.index]!, INTERVAL_MS);
  }
}
