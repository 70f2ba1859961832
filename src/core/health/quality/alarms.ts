/** Raises the alarms about loss and latency. They say where the fault is, what baton did, and what clients notice. */
import type { Ms } from '../../input.js';
import { clearAlarm, raiseAlarm } from '../../journal.js';
import type { LinkFaultStatus } from '../../link-status.js';
import { formatLossRatio } from '../../loss-text.js';
import { bridgedNetConfig } from '../bridged.js';
import { describeSwitchPort } from '../link-facts.js';
import type { NetState, NicState } from '../nic-state.js';
import { nicKey, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import { hasAddresses } from './load.js';
import { limitsOf } from './matrix.js';
import { paceOf } from './pace.js';
import type { NetQuality } from './state.js';

/**
 * The delays of the alarms, in samples. A move gets time to finish, so that the notification can report it, and a test
 * gets time to locate the fault before a path is named.
 */
const DELAY_SAMPLES = { moved: 1, move: 3, trunk: 4, path: 40, slow: 20 };
const LOSES = { sends: 'sends', receives: 'should receive', both: 'sends and receives' } as const;

export function updateLossAlarms(context: HealthContext, net: NetState, quality: NetQuality): void {
  const { env, state, now } = context;
  const { sampleMs } = paceOf(env.cluster);
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    const fault = quality.faults.find((it) => it.kind === 'interface' && it.nic === nic.key);
    const [key, about] = [`link-degraded ${name}`, { net: net.name, nic: name }];
    if (fault?.kind !== 'interface') clearAlarm(context, key, about);
    else if (
      now - quality.nics[name]!.avoided!.since >=
      DELAY_SAMPLES[hasAddresses(env, name) ? 'move' : 'moved'] * sampleMs
    ) {
      const port = describeSwitchPort(context, nic.key);
      const loss = `${nicText(nic.key)} loses ${lossText(fault)} that it ${LOSES[fault.direction]}`;
      const text = `${loss}${port === null ? '' : ` (${port})`}. ${describeOutcome(context, net, nic, quality)}`;
      raiseAlarm(context, key, 'link-degraded', text, { ...about, evidence: { ...fault } });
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
    return clearAlarm(context, key, { net: net.name });
  }
  quality.unexplainedSince ??= now;
  // Chance makes one of many paths lossy now and then, but does not keep it near the threshold.
  const isCertain = fault.lossRatio >= 0.9 * limitsOf(env, net.name).lossRatio;
  if (key in state.alarms || (isCertain && now - quality.unexplainedSince >= DELAY_SAMPLES[fault.kind] * sampleMs)) {
    const text = describePathFault(context, net, quality, fault, paths.length - 1);
    raiseAlarm(context, key, 'path-degraded', text, { net: net.name, evidence: { ...fault } });
  }
}

const nicText = (key: string): string => key.split('/').reverse().join(' on ');
const lossText = ({ lossRatio, isOnlyLarge }: LinkFaultStatus): string =>
  `${formatLossRatio(lossRatio)} of the ${isOnlyLarge ? 'full-size ' : ''}frames`;

function describePathFault(
  context: HealthContextWithoutActions,
  net: NetState,
  quality: NetQuality,
  fault: Exclude<LinkFaultStatus, { kind: 'interface' }>,
  others: number,
): string {
  const behind = net.nics.find((name) => quality.nics[name]?.detour);
  const detour =
    behind &&
    `${behind} reaches the ping targets across it. ${describeOutcome(context, net, context.state.nics[behind]!, quality)}`;
  if (fault.kind === 'trunk') {
    const [first, second] = fault.sides.map((side) => side.join(', '));
    const loss = `the link between two switches of network ${net.name} loses ${lossText(fault)}`;
    return `${loss}. It connects ${first} with ${second}${detour ? `. ${detour}` : ''}`;
  }
  const more = others === 0 ? '' : `, and ${others} more ${others === 1 ? 'path loses' : 'paths lose'} frames`;
  const loss = `on network ${net.name}, the path from ${nicText(fault.from)} to ${nicText(fault.to)} loses ${lossText(fault)}${more}`;
  const hint =
    bridgedNetConfig(context.env, net.name).targets.length > 0 ? '' : '. A ping target would help to locate it';
  return `${loss}. ${detour ?? `baton cannot tell where the fault is, so it moves nothing${hint}`}`;
}

function describeOutcome(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
  quality: NetQuality,
): string {
  const { env } = context;
  const active = net.nics.find((name) => name !== nic.nic && hasAddresses(env, name));
  if (!hasAddresses(env, nic.nic) && active !== undefined) {
    const where = nic.role === 'primary' ? `Traffic has moved to ${active}` : `Traffic uses ${active}`;
    return quality.nics[active]?.avoided ? `${where}, which loses frames too` : `${where}. Clients are not affected`;
  }
  const { cluster, jobs, self } = env;
  const served = Object.keys(jobs).filter((name) => jobs[name]!.state !== 'halted');
  if (cluster.packages.length > 0 && served.length === 0)
    return `No package runs on ${self.name} now. Clients are not affected`;
  const { follows, cleaner } = quality.nics[nic.nic]!.avoided!;
  const config = bridgedNetConfig(env, net.name);
  if (config.heartbeat === 'private') return 'Heartbeats also use the other paths. Clients are not affected';
  if (config.quality?.reportOnly) return 'Traffic stays on it, because the network has "reportOnly: true"';
  if (follows !== null) return `Traffic stays on it, because the loss followed the move from ${nicText(follows)}`;
  const standby = net.nics.find((name) => cleaner.includes(nicKey(self.name, name)));
  if (standby !== undefined)
    return `Traffic is still on it. To move it, run: baton link switch --net ${net.name} --to ${standby}`;
  if (served.length === 0) return 'Traffic stays on it, because it has no clean standby';
  if (cleaner.length === 0) return 'Traffic stays on it, because no alternative is known to be better';
  return `Traffic is still on it. To move it, run: baton package move ${served[0]} --to ${cleaner[0]!.split('/')[0]}`;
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
      const norm = limitMs === undefined ? `instead of ${timeText(leastMs)}` : `and the limit is ${timeText(limitMs)}`;
      const ends = `${nicText(state.nics[name]!.key)} and ${nicText(from)}`;
      const text = `on network ${net.name}, a round trip between ${ends} takes ${timeText(lastMs)}, ${norm}`;
      return raiseAlarm(context, key, 'path-slow', text, { net: net.name });
    }
  clearAlarm(context, key, { net: net.name });
}

const timeText = (time: Ms): string => `${time < 10 ? time.toFixed(1) : Math.round(time)} ms`;
