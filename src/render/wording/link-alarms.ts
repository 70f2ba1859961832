/** Words the alarms about the quality and the cabling of links. They say where the fault is, what baton did, and what clients notice. */

import type { Ms } from '../../base/time.js';
import type { AlarmFacts, LossOutcome, SegmentNic, AlarmPlace } from '../../core/reporting/alarm.js';
import type { LinkFaultStatus } from '../../core/reporting/link-status.js';
import { formatLossRatio } from '../../core/reporting/loss-text.js';
import type { AlarmWords } from '../../core/status.js';
import { onlyMonitors } from '../../core/takeover/host/involvement.js';
import { advised } from '../alarm/entry.js';
import { faultObservation, locationText } from '../text/fault-text.js';

const LOSES = { sends: 'sends', receives: 'should receive', both: 'sends and receives' } as const;
const TRAFFIC_STAYS = {
  'report-only': 'the network has "reportOnly: true"',
  'no-clean-standby': 'it has no clean standby',
  'nothing-better': 'no alternative is known to be better',
} as const;

const nicText = (key: string): string => key.split('/').reverse().join(' on ');
const timeText = (time: Ms): string => `${time < 10 ? time.toFixed(1) : Math.round(time)} ms`;
const speedText = (mbps: number): string => (mbps < 1000 ? `${mbps} Mbit/s` : `${mbps / 1000} Gbit/s`);
const lossText = ({ lossRatio, isOnlyLarge }: LinkFaultStatus): string =>
  `${formatLossRatio(lossRatio)} of the ${isOnlyLarge ? 'full-size ' : ''}frames`;

export function describeLossyNic(
  { net, fault, port, outcome }: AlarmFacts['link-degraded'],
  env: AlarmPlace,
): string | AlarmWords {
  const loss = `${nicText(fault.nic)} loses ${lossText(fault)} that it ${LOSES[fault.direction]}`;
  return withOutcome(port === null ? loss : `${loss} (${port})`, outcome, net, env);
}

export function describeLossyPath(
  { net, fault, others, detour, hasTargets }: AlarmFacts['path-degraded'],
  env: AlarmPlace,
): string | AlarmWords {
  const more = others === 0 ? '' : `, and ${others} more ${others === 1 ? 'path loses' : 'paths lose'} frames`;
  const loss =
    fault.kind === 'path'
      ? `on network ${net}, the path from ${nicText(fault.from)} to ${nicText(fault.to)} loses ${lossText(fault)}${more}`
      : `on network ${net}, ${faultObservation(fault)}. ${locationText(fault)}`;
  if (detour) return withOutcome(`${loss}. ${detour.nic} reaches the ping targets across it`, detour.outcome, net, env);
  if (fault.kind !== 'path') return loss;
  const consequence = onlyMonitors(env) ? '' : ', so it moves nothing';
  return `${loss}. baton cannot tell where the fault is${consequence}${hasTargets ? '' : '. A ping target would help to locate it'}`;
}

export function describeImpairedNic(
  { net, nic, impairment, port, outcome }: AlarmFacts['link-impaired'],
  env: AlarmPlace,
): string | AlarmWords {
  const failure =
    impairment.traffic === 'multicast'
      ? `no longer ${impairment.direction} multicast, although other interfaces do`
      : 'did not carry TCP and UDP, although its standby does. It may write wrong checksums, or a firewall rule may name it';
  return withOutcome(`${nic} on ${env.self.name}${port === null ? '' : ` (${port})`} ${failure}`, outcome, net, env);
}

export function describeImpairedPath({ net, fault }: AlarmFacts['path-impaired']): string {
  if (fault.traffic === 'multicast') {
    return `on network ${net}, multicast from ${nicText(fault.from)} no longer reaches ${nicText(fault.to)}, although unicast does. baton cannot tell which end is at fault, so it moves nothing`;
  }
  const failure = `on network ${net}, the clients' connections and the heartbeats with ${fault.peer} both fail on ${nicText(fault.nic)}, although poll frames pass. Either the interface writes wrong checksums, or a firewall drops TCP and UDP`;
  if (fault.standby === null) return failure;
  return `${failure}. ${fault.hasTried ? `A move to ${fault.standby} did not help` : `baton is trying ${fault.standby}`}`;
}

function withOutcome(loss: string, outcome: LossOutcome, net: string, env: AlarmPlace): string | AlarmWords {
  if (onlyMonitors(env)) return loss;
  const hasPackages = env.cluster.packages.length > 0;
  const unaffected = hasPackages ? '. Clients are not affected' : '';
  const movable = (command: string): AlarmWords =>
    advised(`${loss}. Traffic is still on it`, 'To move it, run', command);
  switch (outcome.kind) {
    case 'moved':
    case 'unused': {
      const where = `${loss}. Traffic ${outcome.kind === 'moved' ? 'has moved to' : 'uses'} ${outcome.active}`;
      return outcome.isActiveLossy ? `${where}, which loses frames too` : `${where}${unaffected}`;
    }
    case 'no-package':
      if (!hasPackages) return loss;
      return `${loss}. No package runs on ${env.self.name} now. If one has moved away without a drain, its connections were reset`;
    case 'heartbeats-only':
      return `${loss}. Heartbeats also use the other paths${unaffected}`;
    case 'followed':
      return `${loss}. Traffic stays on it, because the loss followed the move from ${nicText(outcome.from)}`;
    case 'can-switch':
      return movable(`baton link switch --net ${net} --to ${outcome.to}`);
    case 'can-move':
      return movable(`baton package move ${outcome.package} --to ${outcome.to}`);
    default:
      return `${loss}. Traffic stays on it, because ${TRAFFIC_STAYS[outcome.kind]}`;
  }
}

export function describeSlowPath({ net, fault, ends, lastMs, leastMs, limitMs }: AlarmFacts['path-slow']): string {
  const norm = limitMs === undefined ? `instead of ${timeText(leastMs)}` : `and the limit is ${timeText(limitMs)}`;
  const slow = `on network ${net}, a round trip between ${ends.map(nicText).join(' and ')} takes ${timeText(lastMs)}, ${norm}`;
  return fault.kind === 'path' ? slow : `${slow}. ${locationText(fault)}`;
}

export function describeSlowLink({
  nic,
  device,
  speedMbps,
  highestMbps,
  isHalfDuplex,
}: AlarmFacts['link-slow']): string {
  const subject = device === nic ? nic : `${device}, which carries ${nic},`;
  if (speedMbps === undefined) return `${subject} runs at half duplex`;
  const runs = `${subject} runs at ${speedText(speedMbps)}${isHalfDuplex ? ' and half duplex' : ''}`;
  return speedMbps < highestMbps ? `${runs}, but ran at ${speedText(highestMbps)} before` : runs;
}

const describeNic = ({ nic, net }: SegmentNic): string => `${nic} (network ${net})`;

export function describeCablingError({ finding }: AlarmFacts['cabling']): string {
  switch (finding.kind) {
    case 'joined':
      return `the networks ${finding.nets.join(' and ')} should be separate, but a cable or a switch port connects them`;
    case 'swapped': {
      const [first, second] = [...finding.cards].sort(byNic);
      return `the cables of two interfaces of ${first!.node} are swapped: ${describeNic(first!)} and ${describeNic(second!)}`;
    }
    case 'misplaced':
      return `${describeNic(finding.card)} of ${finding.card.node} is plugged into the wrong network, ${finding.lies}`;
    case 'undecided': {
      const [some, others] = finding.sides.map(describeNics).sort();
      if (finding.crossed) return `the cables of two interfaces are swapped, either on ${some!}, or on ${others!}`;
      return `interfaces of different networks receive each other's frames, so a cable is plugged into the wrong network. The mistake is either on ${some!}, or on ${others!}`;
    }
  }
}

function describeNics(cards: readonly SegmentNic[]): string {
  const nodes = [...new Set(cards.map(({ node }) => node))].sort();
  const of = (node: string): string[] =>
    cards
      .filter((card) => card.node === node)
      .sort(byNic)
      .map(describeNic);
  return nodes.map((node) => `${node}: ${of(node).join(' and ')}`).join(', ');
}

function byNic(first: SegmentNic, second: SegmentNic): number {
  return `${first.node}/${first.nic}` < `${second.node}/${second.nic}` ? -1 : 1;
}
