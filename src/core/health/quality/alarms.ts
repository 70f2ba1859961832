/** Raises the alarms about loss and latency. They say where the fault is, what baton did, and what clients notice. */
import { clearAlarm, raiseAlarm } from '../../journal.js';
import { bridgedNetConfig } from '../bridged.js';
import { describeSwitchPort } from '../link-facts.js';
import type { NetState, NicState } from '../nic-state.js';
import { nicKey, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import { hasAddresses } from './load.js';
import { limitsOf } from './matrix.js';
import { paceOf } from './pace.js';
import type { NetQuality } from './state.js';
import type { LossOutcome } from '../../alarm.js';

/**
 * The delays of the alarms, in samples. A move gets time to finish, so that the notification can report it, and a test
 * gets time to locate the fault before a path is named.
 */
const DELAY_SAMPLES = { moved: 1, move: 3, trunk: 4, path: 40, slow: 20 };

export function updateLossAlarms(context: HealthContext, net: NetState, quality: NetQuality): void {
  const { env, state, now } = context;
  const { sampleMs } = paceOf(env.cluster);
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    const fault = quality.faults.find((it) => it.kind === 'interface' && it.nic === nic.key);
    const key = `link-degraded ${name}`;
    if (fault?.kind !== 'interface') clearAlarm(context, key);
    else if (
      now - quality.nics[name]!.avoided!.since >=
      DELAY_SAMPLES[hasAddresses(env, name) ? 'move' : 'moved'] * sampleMs
    ) {
      const port = describeSwitchPort(context, nic.key);
      const outcome = findOutcome(context, net, nic, quality);
      raiseAlarm(context, key, 'link-degraded', { net: net.name, nic: name, fault, port, outcome }, fault);
    }
  }
  const isOwn = (key: string): boolean => key.startsWith(`${env.self.name}/`);
  const paths = quality.faults.filter(
    (it) => it.kind === 'trunk' || (it.kind === 'path' && [it.from, it.to].some(isOwn)),
  );
  const [fault] = paths;
  const key = `path-degraded ${net.name}`;
  if (fault === undefined || fault.kind === 'interface') {
    quality.unexplainedSince = null;
    return clearAlarm(context, key);
  }
  quality.unexplainedSince ??= now;
  // Chance makes one of many paths lossy now and then, but does not keep it near the threshold.
  const isCertain = fault.lossRatio >= 0.9 * limitsOf(env, net.name).lossRatio;
  if (
    key in state.alarms ||
    (isCertain && now - quality.unexplainedSince >= DELAY_SAMPLES[fault.kind === 'path' ? 'path' : 'trunk'] * sampleMs)
  ) {
    const behind = net.nics.find((name) => quality.nics[name]?.detour);
    const detour =
      behind === undefined ? null : { nic: behind, outcome: findOutcome(context, net, state.nics[behind]!, quality) };
    const hasTargets = bridgedNetConfig(env, net.name).targets.length > 0;
    raiseAlarm(
      context,
      key,
      'path-degraded',
      { net: net.name, fault, others: paths.length - 1, detour, hasTargets },
      fault,
    );
  }
}

function findOutcome(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
  quality: NetQuality,
): LossOutcome {
  const { env } = context;
  const active = net.nics.find((name) => name !== nic.nic && hasAddresses(env, name));
  if (!hasAddresses(env, nic.nic) && active !== undefined)
    return {
      kind: nic.role === 'primary' ? 'moved' : 'unused',
      active,
      isActiveLossy: Boolean(quality.nics[active]?.avoided),
    };
  const { cluster, jobs, self } = env;
  const served = Object.keys(jobs).filter((name) => jobs[name]!.state !== 'halted');
  if (cluster.packages.length > 0 && served.length === 0) return { kind: 'no-package' };
  const { follows, cleaner } = quality.nics[nic.nic]!.avoided!;
  const config = bridgedNetConfig(env, net.name);
  if (config.heartbeat === 'private') return { kind: 'heartbeats-only' };
  if (config.quality?.reportOnly) return { kind: 'report-only' };
  if (follows !== null) return { kind: 'followed', from: follows };
  const standby = net.nics.find((name) => cleaner.includes(nicKey(self.name, name)));
  if (standby !== undefined) return { kind: 'can-switch', to: standby };
  if (served.length === 0) return { kind: 'no-clean-standby' };
  if (cleaner.length === 0) return { kind: 'nothing-better' };
  return { kind: 'can-move', package: served[0]!, to: cleaner[0]!.split('/')[0]! };
}

export function updateLatencyAlarm(context: HealthContext, net: NetState, quality: NetQuality): void {
  const { env, state, now } = context;
  const pace = paceOf(env.cluster);
  const key = `path-slow ${net.name}`;
  for (const name in quality.nics)
    for (const [from, { reception }] of Object.entries(quality.nics[name]!.pairs)) {
      if (!reception?.latency || now - reception.at > 2 * pace.outageMs) continue;
      const { slowSince, lastMs, leastMs } = reception.latency;
      if (slowSince === null || reception.at - slowSince < DELAY_SAMPLES.slow * pace.sampleMs) continue;
      const limitMs = bridgedNetConfig(env, net.name).quality?.latencyMs;
      return raiseAlarm(context, key, 'path-slow', {
        net: net.name,
        ends: [state.nics[name]!.key, from],
        lastMs,
        leastMs,
        limitMs,
      });
    }
  clearAlarm(context, key);
}
