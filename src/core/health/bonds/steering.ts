/**
 * With `bondPorts: steer`, tries a backup port when no ping target answers through the active one.
 *
 *   the target is silent, and the ports disagree ──▶ attempt ──the target answers──▶ stay, and name the old port
 *                                                      └──it stays silent──▶ go back, and retry later
 *
 * During an attempt, the verdicts on the bond's NICs wait, so that no failover begins. Heartbeats and leases do not wait.
 * The bond never fails back, and the bonding driver keeps watching the carriers, so nothing needs to be undone when batond ends.
 */

import { isHeld, nextHold } from '../../../base/avoidance.js';
import type { Ms } from '../../../base/time.js';
import type { Cause } from '../../reporting/cause.js';
import { logEvent, recordDecision } from '../../reporting/journal.js';
import type { BondedNic, NetState, NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import { forgetMissingPolls } from '../poller/connectivity.js';
import { enterFullPolling } from '../poller/poller.js';
import { restartWindow, fullPollIntervalMs } from '../poller/window.js';
import { restartMeasurement } from '../quality/quality.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { capMissCount, isDormant, leaveCurrentPhase } from '../targets/contact.js';
import { hasAnsweringPingTarget, isSilenceEvidence } from '../targets/target.js';
import {
  findDisagreements,
  hearsOtherNic,
  lastPollAt,
  lastTargetReplyAt,
  leadsToWorkingTarget,
  portWindowMs,
} from './backup-ports.js';
import { setPortVerdict } from './port-verdict.js';
import { findPort, portsInRole, type PortState, type SteeringAttempt, type SteeringGrounds } from './state.js';

/** An attempt that does not help interrupts the clients that still reach the active port, so it is repeated rarely. */
const RETRY_FIRST_MS: Ms = 30_000;
const RETRY_LONGEST_MS: Ms = 600_000;
/** The time that the kernel may take to change the active port. */
const CHANGE_WITHIN_MS: Ms = 500;

/** Begins or ends an attempt. `isFailing` means that the evidence would otherwise mark the NIC down now. */
export function steerBond(
  context: HealthContext,
  net: NetState,
  nic: BondedNic,
  { isFailing = false } = {},
): 'steering' | 'settled' {
  const { env, now } = context;
  const { bond } = nic;
  if (bond.attempt) reviewAttempt(context, nic, bond.attempt);
  if (nicsOnSameBond(context, nic).some((it) => it.bond?.attempt)) return 'steering';
  if (hasAnsweringPingTarget(env, nic, now)) {
    delete bond.failedAttempt;
    return 'settled';
  }
  const { bondPorts, targets } = bridgedNetConfig(env, net.name);
  const { mode, hasArpMonitor } = bond.observed;
  if (bondPorts !== 'steer' || targets.length === 0 || mode !== 'active-backup' || hasArpMonitor) return 'settled';
  if (nic.link !== 'up' || !(isFailing || areTargetsSilent(context, nic))) return 'settled';
  const attempt = planAttempt(context, nic, isFailing);
  if (attempt === null) return 'settled';
  beginAttempt(context, net, nic, attempt);
  return 'steering';
}

/** Unlike a verdict, an attempt does not wait longer after earlier losses, because the ports must disagree too, and it is verified. */
function areTargetsSilent({ env }: HealthContextWithoutActions, nic: BondedNic): boolean {
  const asked = Object.values(nic.targets).filter(isSilenceEvidence);
  return asked.length > 0 && asked.every((it) => isDormant(it) || it.contact.missed > env.cluster.timing.pollMisses);
}

function nicsOnSameBond({ env, state }: HealthContextWithoutActions, { bond }: BondedNic): NicState[] {
  return Object.values(state.nics).filter(({ nic }) => env.host[nic]?.bond?.name === bond.observed.name);
}

function planAttempt(context: HealthContextWithoutActions, nic: BondedNic, isFailing: boolean): SteeringAttempt | null {
  const { now } = context;
  const { failedAttempt } = nic.bond;
  const [active] = portsInRole(nic.bond, 'active');
  // A port that has just become active has not had its chance yet.
  if (active === undefined || now - active.roleSince < portWindowMs(context)) return null;
  const isSuspect = (port: PortState): number =>
    Number(port.verdict.health === 'failed' || port.name === failedAttempt?.to);
  for (const port of portsInRole(nic.bond, 'backup').sort((a, b) => isSuspect(a) - isSuspect(b))) {
    const grounds = findGrounds(context, nic, port, isFailing);
    if (grounds === null || !isFitForOtherNets(context, nic, port)) continue;
    const isNewEvidence = grounds === 'answers-elsewhere' && failedAttempt?.grounds === 'split';
    if (!isNewEvidence && nicsOnSameBond(context, nic).some((it) => isHeld(it.bond?.failedAttempt?.hold, now))) {
      continue;
    }
    return { from: active.name, to: port.name, startedAt: now, grounds };
  }
  return null;
}

function findGrounds(
  context: HealthContextWithoutActions,
  nic: BondedNic,
  port: PortState,
  isFailing: boolean,
): SteeringGrounds | null {
  const onsets = findDisagreements(context, nic, port);
  if (onsets.length === 0) return null;
  if (leadsToWorkingTarget(context, nic, port) || (isFailing && hearsOtherNic(context, port))) {
    return 'answers-elsewhere';
  }
  // Nothing sends polls beyond a split, so only another attempt can show that the backup's side has been repaired.
  const { failedAttempt } = nic.bond;
  if (failedAttempt?.grounds === 'split' && failedAttempt.to === port.name) return 'split';
  // A backup that failed before the router did, or after it, is no way out.
  const isOneFault = onsets.some(
    (since) => since >= port.roleSince && Math.abs(since - lastTargetReplyAt(nic)) < portWindowMs(context),
  );
  return isOneFault ? 'split' : null;
}

/** The active port changes for every VLAN of the bond, so the backup must have been seen to carry each that still works. */
function isFitForOtherNets(context: HealthContextWithoutActions, nic: BondedNic, { name }: PortState): boolean {
  return nicsOnSameBond(context, nic).every((other) => {
    if (other === nic || other.verdict.health === 'down') return true;
    const port = other.bond && findPort(other.bond, name);
    if (port === undefined || port.verdict.health === 'failed' || !other.bond!.pollsPass[name]) return false;
    // A backup that lost a VLAN while nothing sent polls there has no verdict, but had fallen silent there before this fault.
    const heardAt = Math.max(port.roleSince, lastPollAt(port));
    return heardAt > lastTargetReplyAt(nic) - portWindowMs(context);
  });
}

function attemptMs({ env }: HealthContextWithoutActions): Ms {
  return (env.cluster.timing.pollMisses + 2) * fullPollIntervalMs(env);
}

function beginAttempt(context: HealthContext, net: NetState, nic: BondedNic, attempt: SteeringAttempt): void {
  nic.bond.attempt = attempt;
  activatePort(context, nic, attempt, 'port-trial');
  enterFullPolling(context, net, attemptMs(context), 'port-trial', { nic: nic.key });
  forgetMissingPolls(nic);
  // A target that has long been silent is otherwise asked only once a second.
  for (const { contact } of Object.values(nic.targets)) {
    leaveCurrentPhase(contact, 'outdated');
    capMissCount(contact);
  }
}

function reviewAttempt(context: HealthContext, nic: BondedNic, attempt: SteeringAttempt): void {
  const { state, now } = context;
  const { bond } = nic;
  const [from, to] = [findPort(bond, attempt.from), findPort(bond, attempt.to)];
  const hasChanged = to?.role === 'active';
  if (hasChanged && lastTargetReplyAt(nic) > to.roleSince) {
    endAttempt(context, nic);
    for (const it of nicsOnSameBond(context, nic)) restartMeasurement(context, it);
    setPortVerdict(context, nic, to, { health: 'up' });
    if (from?.role === 'backup') setPortVerdict(context, nic, from, { health: 'failed', reason: 'unreachable' });
    return;
  }
  const waitsSince = Math.max(hasChanged ? to.roleSince : attempt.startedAt, state.resumedAt ?? attempt.startedAt);
  if (now - waitsSince < (hasChanged ? attemptMs(context) : CHANGE_WITHIN_MS)) return;
  endAttempt(context, nic);
  bond.failedAttempt = { ...attempt, hold: nextHold(bond.failedAttempt?.hold, now, RETRY_FIRST_MS, RETRY_LONGEST_MS) };
  // A change that has not been observed may still happen. A third port that someone else has chosen stays active.
  if (from?.role === 'active' || (hasChanged && from?.role === 'backup')) {
    activatePort(
      context,
      nic,
      { from: attempt.to, to: attempt.from },
      hasChanged ? 'port-trial-failed' : 'port-unchanged',
    );
  }
}

/** What the other networks have missed on one port is no evidence against the next. */
function endAttempt(context: HealthContextWithoutActions, nic: BondedNic): void {
  delete nic.bond.attempt;
  for (const other of nicsOnSameBond(context, nic)) {
    if (other === nic) continue;
    restartWindow(other, context.now);
    for (const { contact } of Object.values(other.targets)) capMissCount(contact);
  }
}

function activatePort(
  context: HealthContext,
  nic: BondedNic,
  { from, to }: Pick<SteeringAttempt, 'from' | 'to'>,
  cause: Cause,
): void {
  const bond = nic.bond.observed.name;
  context.out.push({ kind: 'set-active-port', bond, port: to });
  logEvent(context, { event: 'port-steered', net: nic.net, nic: nic.nic, from, to, cause, evidence: { bond } });
  recordDecision(context, nic.nic, `makes ${to} the active port of ${bond}`, cause, { from, to });
}
