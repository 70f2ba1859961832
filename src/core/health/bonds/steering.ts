/**
 * With `bondPorts: steer`, tries a backup port when no ping target answers through the active one.
 *
 *   the target is silent, and the ports disagree ──▶ trial ──the target answers──▶ stay, and name the old port
 *                                                      └──it stays silent──▶ go back, and retry later
 *
 * During a trial, the verdicts on the bond's NICs wait, so that no failover begins. Heartbeats and leases do not wait.
 * The bond never fails back, and the bonding driver keeps watching the carriers, so nothing needs to be undone when batond ends.
 */
import { isHeld, nextHold } from '../../base/avoidance.js';
import type { Ms } from '../../input.js';
import type { Cause } from '../../reporting/cause.js';
import { logEvent, recordDecision } from '../../reporting/journal.js';
import type { BondedNic, NetState, NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import { forgetMissingPolls } from '../poller/connectivity.js';
import { enterFullPolling } from '../poller/poller.js';
import { fullPollIntervalMs } from '../poller/window.js';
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
import { findPort, portsInRole, type PortState, type PortTrial, type TrialGrounds } from './state.js';

/** A trial that does not help interrupts the clients that still reach the active port, so it is repeated rarely. */
const RETRY_FIRST_MS: Ms = 30_000;
const RETRY_LONGEST_MS: Ms = 600_000;
/** The time that the kernel may take to change the active port. */
const CHANGE_WITHIN_MS: Ms = 500;

/** Begins or ends a trial. `isFailing` means that the evidence would otherwise mark the NIC down now. */
export function steerBond(
  context: HealthContext,
  net: NetState,
  nic: BondedNic,
  { isFailing = false } = {},
): 'on-trial' | 'settled' {
  const { env, now } = context;
  const { bond } = nic;
  if (bond.trial) reviewTrial(context, nic, bond.trial);
  if (nicsOnSameBond(context, nic).some((it) => it.bond?.trial)) return 'on-trial';
  if (hasAnsweringPingTarget(env, nic, now)) {
    delete bond.failedTrial;
    return 'settled';
  }
  const { bondPorts, targets } = bridgedNetConfig(env, net.name);
  const { mode, hasArpMonitor } = bond.observed;
  if (bondPorts !== 'steer' || targets.length === 0 || mode !== 'active-backup' || hasArpMonitor) return 'settled';
  if (nic.link !== 'up' || !(isFailing || areTargetsSilent(context, nic))) return 'settled';
  const trial = planTrial(context, nic, isFailing);
  if (trial === null) return 'settled';
  beginTrial(context, net, nic, trial);
  return 'on-trial';
}

/** Unlike a verdict, a trial does not wait longer after earlier losses, because the ports must disagree too, and it is verified. */
function areTargetsSilent({ env }: HealthContextWithoutActions, nic: BondedNic): boolean {
  const asked = Object.values(nic.targets).filter(isSilenceEvidence);
  return asked.length > 0 && asked.every((it) => isDormant(it) || it.contact.missed > env.cluster.timing.pollMisses);
}

function nicsOnSameBond({ env, state }: HealthContextWithoutActions, { bond }: BondedNic): NicState[] {
  return Object.values(state.nics).filter(({ nic }) => env.host[nic]?.bond?.name === bond.observed.name);
}

function planTrial(context: HealthContextWithoutActions, nic: BondedNic, isFailing: boolean): PortTrial | null {
  const { now } = context;
  const { failedTrial } = nic.bond;
  const [active] = portsInRole(nic.bond, 'active');
  // A port that has just become active has not had its chance yet.
  if (active === undefined || now - active.roleSince < portWindowMs(context)) return null;
  const isSuspect = (port: PortState): number =>
    Number(port.verdict.health === 'failed' || port.name === failedTrial?.to);
  for (const port of portsInRole(nic.bond, 'backup').sort((a, b) => isSuspect(a) - isSuspect(b))) {
    const grounds = findGrounds(context, nic, port, isFailing);
    if (grounds === null || !isFitForOtherNets(context, nic, port)) continue;
    const isNewEvidence = grounds === 'answers-elsewhere' && failedTrial?.grounds === 'split';
    if (!isNewEvidence && nicsOnSameBond(context, nic).some((it) => isHeld(it.bond?.failedTrial?.hold, now))) continue;
    return { from: active.name, to: port.name, startedAt: now, grounds };
  }
  return null;
}

function findGrounds(
  context: HealthContextWithoutActions,
  nic: BondedNic,
  port: PortState,
  isFailing: boolean,
): TrialGrounds | null {
  const onsets = findDisagreements(context, nic, port);
  if (onsets.length === 0) return null;
  if (leadsToWorkingTarget(context, nic, port) || (isFailing && hearsOtherNic(context, port)))
    return 'answers-elsewhere';
  // Nothing sends polls beyond a split, so only another trial can show that the backup's side has been repaired.
  const { failedTrial } = nic.bond;
  if (failedTrial?.grounds === 'split' && failedTrial.to === port.name) return 'split';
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
    // A backup that lost a VLAN without a witness has no verdict, but had fallen silent there before this fault.
    const heardAt = Math.max(port.roleSince, lastPollAt(port));
    return heardAt > lastTargetReplyAt(nic) - portWindowMs(context);
  });
}

function trialMs({ env }: HealthContextWithoutActions): Ms {
  return (env.cluster.timing.pollMisses + 2) * fullPollIntervalMs(env);
}

function beginTrial(context: HealthContext, net: NetState, nic: BondedNic, trial: PortTrial): void {
  nic.bond.trial = trial;
  activatePort(context, nic, trial, 'port-trial');
  enterFullPolling(context, net, trialMs(context), 'port-trial', { nic: nic.key });
  forgetMissingPolls(nic);
  // A target that has long been silent is otherwise asked only once a second.
  for (const { contact } of Object.values(nic.targets)) {
    leaveCurrentPhase(contact, 'outdated');
    capMissCount(contact);
  }
}

function reviewTrial(context: HealthContext, nic: BondedNic, trial: PortTrial): void {
  const { state, now } = context;
  const { bond } = nic;
  const [from, to] = [findPort(bond, trial.from), findPort(bond, trial.to)];
  const hasChanged = to?.role === 'active';
  if (hasChanged && lastTargetReplyAt(nic) > to.roleSince) {
    endTrial(context, nic);
    for (const it of nicsOnSameBond(context, nic)) restartMeasurement(context, it);
    setPortVerdict(context, nic, to, { health: 'up' });
    if (from?.role === 'backup') setPortVerdict(context, nic, from, { health: 'failed', reason: 'unreachable' });
    return;
  }
  const waitsSince = Math.max(hasChanged ? to.roleSince : trial.startedAt, state.resumedAt ?? trial.startedAt);
  if (now - waitsSince < (hasChanged ? trialMs(context) : CHANGE_WITHIN_MS)) return;
  endTrial(context, nic);
  bond.failedTrial = { ...trial, hold: nextHold(bond.failedTrial?.hold, now, RETRY_FIRST_MS, RETRY_LONGEST_MS) };
  // A change that has not been observed may still happen. A third port that someone else has chosen stays active.
  if (from?.role === 'active' || (hasChanged && from?.role === 'backup'))
    activatePort(context, nic, { from: trial.to, to: trial.from }, hasChanged ? 'port-trial-failed' : 'port-unchanged');
}

/** What the other networks have missed on one port is no evidence against the next. */
function endTrial(context: HealthContextWithoutActions, nic: BondedNic): void {
  delete nic.bond.trial;
  for (const other of nicsOnSameBond(context, nic)) {
    if (other === nic) continue;
    other.windowFrom = context.now;
    for (const { contact } of Object.values(other.targets)) capMissCount(contact);
  }
}

function activatePort(
  context: HealthContext,
  nic: BondedNic,
  { from, to }: Pick<PortTrial, 'from' | 'to'>,
  cause: Cause,
): void {
  const bond = nic.bond.observed.name;
  context.out.push({ kind: 'set-active-port', bond, port: to });
  logEvent(context, { event: 'port-steered', net: nic.net, nic: nic.nic, from, to, cause, evidence: { bond } });
  recordDecision(context, nic.nic, `makes ${to} the active port of ${bond}`, cause, { from, to });
}
