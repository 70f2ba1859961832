/**
 * Judges the ports of an active-backup bond. The network floods this node's polls, so a backup port that receives them is
 * connected to the same network as the active one. A backup port never sends, because the switches would learn the bond's MAC
 * address there. One that only cannot send is therefore not noticed. Some cards discard frames with their own source address, so
 * a peer's poll that reaches both ports is as good as one of this node.
 */

import { NEVER, type Ms } from '../../../base/time.js';
import type { PortVerdict } from '../../reporting/bond-status.js';
import { ETHERTYPE_POLL, readEtherType } from '../../wire/ethernet.js';
import { decodePoll, POLL_VERSION } from '../../wire/poll.js';
import { exchangesPolls } from '../interfaces/new-evidence.js';
import type { BondedNic, NetState, NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import { missedFramesThreshold, worstRecordedFrameLossRate } from '../poller/window.js';
import { acceptedKeys } from '../sessions/keys.js';
import { nicKey, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import { hasAnsweringPingTarget } from '../targets/target.js';
import { applyPortFinding } from './port-verdict.js';
import { portsInRole, type BackupReception, type PortState } from './state.js';

/** The time within which two events count as simultaneous, and for which a poll counts as recent. */
export function portWindowMs({ env }: HealthContextWithoutActions): Ms {
  return (env.cluster.timing.pollMisses + 1) * env.cluster.timing.pollMs;
}

function receptionOf(port: PortState): BackupReception {
  return (port.reception ??= { local: {}, otherAt: NEVER });
}

/** The frame is a copy of one that the bond may also receive, so it enters no session, no loss estimate and no count of dropped frames. */
export function recordBackupFrame(
  context: HealthContextWithoutActions,
  nic: BondedNic,
  port: PortState,
  bytes: Uint8Array,
): void {
  const { env, state, now } = context;
  if (readEtherType(bytes) !== ETHERTYPE_POLL || bytes[14] !== POLL_VERSION) return;
  const poll = decodePoll(bytes, state.clusterTag, env.hmac, acceptedKeys(state));
  if (typeof poll === 'string' || poll.kind === 'answer' || poll.net !== nic.net) return;
  // `nicKey` caches its results forever, so it must not see names that the configuration lacks.
  if (!(`${poll.node}/${poll.nic}` in state.netOf)) return;
  const reception = receptionOf(port);
  if (poll.node !== env.self.name) {
    reception.otherAt = now;
    if (isRecent(context, nic.hears[nicKey(poll.node, poll.nic)]?.at)) recordSharedPoll(context, nic, port);
    if (poll.rows[0]?.target !== 'answers') return;
    const run = reception.targetReports;
    reception.targetReports = { since: run && now - run.at < portWindowMs(context) ? run.since : now, at: now };
    return;
  }
  if (poll.incarnation !== env.incarnation || poll.round <= (reception.local[poll.nic]?.round ?? 0)) return;
  reception.local[poll.nic] = { round: poll.round, at: now };
  if (poll.nic !== nic.nic) reception.otherAt = now;
  else delete nic.bond.hearsOnlyPeers?.[port.name];
  for (const { name } of [port, ...portsInRole(nic.bond, 'active')]) nic.bond.pollsPass[name] = true;
}

function recordSharedPoll(context: HealthContextWithoutActions, nic: BondedNic, port: PortState): void {
  receptionOf(port).sharedAt = context.now;
  if (!missesPollsOf(context, nic, port)) return;
  (nic.bond.hearsOnlyPeers ??= {})[port.name] = true;
  nic.bond.pollsPass[port.name] = true;
}

function isRecent(context: HealthContextWithoutActions, at: Ms = NEVER): boolean {
  return context.now - at < portWindowMs(context);
}

/** Returns whether the backup port is shown to be on the same network as the active one. */
function isConnected(context: HealthContextWithoutActions, net: NetState, port: PortState): boolean {
  return !missesPollsOf(context, context.state.nics[net.poller]!, port) || isRecent(context, port.reception?.sharedAt);
}

function hearsPeer(context: HealthContextWithoutActions, net: NetState, nic: BondedNic): boolean {
  return net.members.some(({ node, key }) => node !== context.env.self.name && isRecent(context, nic.hears[key]?.at));
}

/** Returns whether the backup port has missed the latest polls of a local NIC. The very last one may still be on its way. */
export function missesPollsOf({ env }: HealthContextWithoutActions, sender: NicState, port: PortState): boolean {
  const missed = sender.round - (port.reception?.local[sender.nic]?.round ?? -Infinity);
  return missed > missedFramesThreshold(env, worstRecordedFrameLossRate(sender));
}

export function hearsOtherNic(context: HealthContextWithoutActions, { reception }: PortState): boolean {
  return isRecent(context, reception?.otherAt);
}

export function judgeActiveAndBackupPorts(context: HealthContext, net: NetState, nic: BondedNic): void {
  const settleMs = 2 * portWindowMs(context);
  for (const port of portsInRole(nic.bond, 'active')) {
    applyPortFinding(context, nic, port, judgeActivePort(context, net, nic), settleMs);
  }
  for (const port of portsInRole(nic.bond, 'backup')) {
    if (context.now - port.roleSince < portWindowMs(context)) continue;
    // A port that hears only peers falls silent with them too.
    const hasSender = !nic.bond.hearsOnlyPeers?.[port.name] || hearsPeer(context, net, nic);
    if (hasSender && !isConnected(context, net, port)) receptionOf(port).hasBeenSilent = true;
    applyPortFinding(context, nic, port, judgeBackupPort(context, net, nic, port), settleMs);
  }
}

/** Where there is a ping target, only it can tell which side of a split network matters. */
function isActivePortProven(context: HealthContextWithoutActions, net: NetState, nic: BondedNic): boolean {
  const { env, now } = context;
  if (bridgedNetConfig(env, net.name).targets.length > 0) return hasAnsweringPingTarget(env, nic, now);
  return exchangesPolls(context, net, nic);
}

function judgeActivePort(context: HealthContextWithoutActions, net: NetState, nic: BondedNic): PortVerdict | null {
  if (isActivePortProven(context, net, nic)) return { health: 'up' };
  const isBackupBetter = portsInRole(nic.bond, 'backup').some(
    (port) => findDisagreements(context, nic, port).length > 0 && leadsToWorkingTarget(context, nic, port),
  );
  return isBackupBetter ? { health: 'failed', reason: 'unreachable' } : null;
}

function judgeBackupPort(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: BondedNic,
  port: PortState,
): PortVerdict | null {
  const { env, now } = context;
  const wasLeft = port.verdict.reason === 'unreachable';
  if (isConnected(context, net, port)) {
    // A port that failed although it kept receiving cannot send, and listening does not show the end of that.
    return wasLeft && !port.reception?.hasBeenSilent ? null : { health: 'up' };
  }
  if (wasLeft) return null;
  if (hearsOtherNic(context, port)) return { health: 'untested' };
  if (!nic.bond.pollsPass[port.name]) return { health: 'untested', reason: 'unheard' };
  if (nic.bond.hearsOnlyPeers?.[port.name] && !hearsPeer(context, net, nic)) return null;
  const pollerHeardAt = net.poller === nic.nic ? now : (nic.hears[nicKey(env.self.name, net.poller)]?.at ?? NEVER);
  if (now - pollerHeardAt >= portWindowMs(context) || !isActivePortProven(context, net, nic)) return null;
  return haveAllPollsStopped(context, nic, port) ? null : { health: 'failed', reason: 'deaf' };
}

/** If both ports lost the polls at the same moment, the switch has begun to filter them or to isolate its ports. */
function haveAllPollsStopped(context: HealthContextWithoutActions, nic: BondedNic, port: PortState): boolean {
  const windowMs = portWindowMs(context);
  if (nic.heardAnyAt === NEVER || context.now - nic.heardAnyAt < windowMs) return false;
  return lastPollAt(port) === NEVER || Math.abs(lastPollAt(port) - nic.heardAnyAt) < windowMs;
}

/**
 * Returns since when the backup port misses the bond's own polls, and since when only one of the two ports hears other NICs. The
 * list is empty if the ports have the same view of the network, as they do when the router fails.
 */
export function findDisagreements(context: HealthContextWithoutActions, nic: BondedNic, port: PortState): Ms[] {
  const { local = {}, otherAt = NEVER } = port.reception ?? {};
  const marginMs = 1.5 * context.env.cluster.timing.pollMs;
  const onsets: Ms[] = [];
  if (missesPollsOf(context, nic, port)) {
    // A port that has heard no poll since it was active was connected until then.
    onsets.push(local[nic.nic]?.at ?? (port.wasActive ? port.roleSince : NEVER));
    if (isRecent(context, nic.heardAnyAt) && nic.heardAnyAt - otherAt > marginMs) onsets.push(otherAt);
  }
  if (hearsOtherNic(context, port) && otherAt - nic.heardAnyAt > marginMs) onsets.push(nic.heardAnyAt);
  return onsets;
}

/** A router that returns is asked once a second, so another node may find it that much earlier than this one. */
const TARGET_REPORTS_MIN_MS: Ms = 3000;

/** Returns whether the backup port hears NICs to which a ping target answers, although none answers the bond. */
export function leadsToWorkingTarget(context: HealthContextWithoutActions, nic: BondedNic, port: PortState): boolean {
  const run = port.reception?.targetReports;
  if (run === undefined || context.now - run.at >= portWindowMs(context)) return false;
  return run.at - Math.max(run.since, lastTargetReplyAt(nic), nic.linkAt ?? NEVER) >= TARGET_REPORTS_MIN_MS;
}

export function lastTargetReplyAt({ targets }: NicState): Ms {
  return Math.max(NEVER, ...Object.values(targets).map(({ contact }) => contact.answeredAt));
}

export function lastPollAt({ reception }: PortState): Ms {
  return Math.max(reception?.otherAt ?? NEVER, ...Object.values(reception?.local ?? {}).map(({ at }) => at));
}
