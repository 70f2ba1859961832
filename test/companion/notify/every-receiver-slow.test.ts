/**
 * Checks what mail, a command and a pager get during random overlapping faults. All receivers are behind the simulated
 * network, and only the client and the injected faults say what is true. `BATON_REPEAT` multiplies the number of seeds.
 */

import { expect, test } from 'vitest';
import { nextRandom } from '../../../src/base/random.js';
import { PACKAGE_METRICS } from '../../../src/companion/metrics/package-metrics.js';
import { serviceStates } from '../../../src/render/alarm/service-state.js';
import { plainNetwork, takeoverNetwork } from '../../bench/network.js';
import { ADDRESS, takeSteps, VIRTUAL_IP } from '../../render/diagnosis/outages.js';
import { repetitions } from '../../repetitions.js';
import { SimulatedCluster } from '../drill/simulated-cluster.js';
import { SimulatedNotifiers, type TimedMessage } from './simulated-delivery.js';

const OWNERS = ['alpha', 'beta'];
const REPORTED_WITHIN_S = 90;
/** The status and the uptime log may differ while a change is under way. */
const AGREES_WITHIN_S = 7;
/** A recovery waits for a moment, during which the next outage can begin unnoticed. */
const RECOVERY_LAG_S = 12;

/** The faults that keep a node from serving. In addition, the receivers can refuse its connections. */
const faultsOf = (node: string): string[] => [`power-off ${node}`, `cut ${node}.eth0`, `service-off ${node} web`];
/** These faults cut off only some clients, and move nothing. */
const CONFLICT = `claim client ${VIRTUAL_IP}`;
const blockedPortOf = (node: string): string => `block-port ${node} 443`;
const ALL_FAULTS = [...OWNERS.flatMap((node) => [...faultsOf(node), blockedPortOf(node), `refuse ${node}`]), CONFLICT];

interface Case {
  nodes: string[];
  hasPrivateNet: boolean;
  answersAfterMs?: number;
  /** Each step injects a fault or, if it is active, repairs it, and then waits some seconds. */
  steps: [fault: string, seconds: number][];
}

function randomCase(seed: number): Case {
  const random = { seed };
  const pick = <T>(items: readonly T[]): T => items[Math.floor(nextRandom(random) * items.length)]!;
  const nodes = pick([OWNERS, [...OWNERS, 'gamma']]);
  const faults = [...ALL_FAULTS, ...nodes.slice(2).map((node) => `power-off ${node}`)];
  const steps = Array.from({ length: pick([2, 3, 4, 5]) }, (): Case['steps'][number] => [
    pick(faults),
    pick([0, 1, 3, 6, 12, 30]),
  ]);
  return { nodes, hasPrivateNet: pick([true, false]), steps, answersAfterMs: pick([0, 1000]) };
}

function start({ nodes, hasPrivateNet }: Case): Promise<SimulatedCluster> {
  const timing = { name: '', nodeTimeoutMs: 0, cluster: {}, keepalivedS: 0 };
  const scenario = hasPrivateNet ? takeoverNetwork(timing, [], undefined, nodes) : plainNetwork(nodes, [], {});
  const web = { nodes: OWNERS, resources: [ADDRESS], ports: [80, 443], checks: [{ tcp: 80 }] };
  Object.assign(scenario.cluster, { packages: { web } }, nodes.length === 2 && { quorum: 'none' });
  return SimulatedCluster.start(scenario);
}

const threadOf = ({ alert, ends, escalates, id }: TimedMessage): string => alert ?? ends ?? escalates ?? id;

/** Returns the messages that no later recovery has resolved. With `isExact`, one that names remaining problems does not count. */
function unresolved(messages: readonly TimedMessage[], isExact = false): TimedMessage[] {
  const resolves = (over: TimedMessage, raised: TimedMessage): boolean =>
    over.state === 'over' &&
    threadOf(over) === threadOf(raised) &&
    !(isExact && over.text.includes('Not yet resolved'));
  return messages.filter((it, i) => it.state === 'raised' && !messages.slice(i).some((over) => resolves(over, it)));
}

/** Returns what the node's status, alarms, metrics and uptime log say, if they contradict each other. */
async function contradictionOn(cluster: SimulatedCluster, node: string): Promise<string | null> {
  const status = await cluster.lab.status(node);
  if (status === null) return null;
  const { state, severity } = serviceStates(status)[0]!;
  const alarm = status.alarms.find(({ what }) => what === 'package-down');
  const metric = PACKAGE_METRICS.find(({ name }) => name === 'baton_package_available')!;
  const available = [...metric.samples({ status } as never, cluster.lab.clusterOf(node))][0]![1];
  const logged = cluster.journals[node]!.findLast(({ event }) => event === 'service')?.to ?? 'unknown';
  expect(available).toBe(state === 'unknown' ? null : state === 'up');
  const alarmAgrees = alarm === undefined || state === 'down' || (state === 'unknown' && 'doubt' in alarm.details);
  const logAgrees = logged === 'unknown' ? state !== 'up' : (logged === 'served') === (severity !== 'critical');
  return alarmAgrees && logAgrees ? null : `${node}: status ${state}, alarm ${alarm?.text}, log ${logged}`;
}

/** Returns what the receivers had to be told. */
async function check(testCase: Case): Promise<string[]> {
  const { nodes, steps } = testCase;
  const cluster = await start(testCase);
  const { lab } = cluster;
  const notifiers = new SimulatedNotifiers(lab, nodes);
  const receivers = Object.entries(notifiers.delivered);
  notifiers.remote = receivers.map(([name]) => name);
  notifiers.answersAfterMs = testCase.answersAfterMs ?? 0;
  lab.network.clients.get('client')!.ports.use([VIRTUAL_IP]);
  const active = new Set<string>();
  const owed = new Set<string>();
  const story = [JSON.stringify(testCase)];
  const explain = (claim: string, messages: TimedMessage[] = []): string =>
    [
      claim,
      ...story,
      ...messages.map(
        (it) => `${it.at} ${it.sender} ${it.severity} ${it.state} ${threadOf(it).slice(0, 4)} ${it.subject}`,
      ),
    ].join('\n');
  const seconds: Record<string, number> = {};
  const lasted = (name: string, holds: boolean): number => (seconds[name] = holds ? (seconds[name] ?? 0) + 1 : 0);

  async function passSecond(): Promise<void> {
    const before = lab.now();
    await takeSteps(lab, ['wait 1']);
    const healthy = OWNERS.filter((node) => !faultsOf(node).some((it) => active.has(it)));
    const owner = lab.allOwners(VIRTUAL_IP).find((it) => healthy.includes(it));
    // Only the active node sees a conflict, and only the standby can prove that a port is blocked.
    const hasProber = OWNERS.some(
      (it) => it !== owner && !active.has(`power-off ${it}`) && !active.has(`cut ${it}.eth0`),
    );
    const isPartial = owner !== undefined && (active.has(CONFLICT) || active.has(blockedPortOf(owner)));
    const isKnowable = !isPartial || (active.has(CONFLICT) ? notifiers.canReach(owner) : hasProber);
    const isServed = owner !== undefined && !isPartial && (await lab.reaches('client', VIRTUAL_IP));
    const canTell =
      Math.max(...nodes.map((node) => lasted(`reach ${node}`, notifiers.canReach(node)))) >= REPORTED_WITHIN_S;
    const [outageS, noStandbyS] = [
      lasted('outage', !isServed && isKnowable),
      lasted('standby', isServed && healthy.length < 2),
    ];
    for (const fault of ALL_FAULTS) lasted(fault, active.has(fault));
    for (const [name, messages] of receivers) {
      if (canTell && outageS >= REPORTED_WITHIN_S) {
        owed.add('outage');
        expect(
          unresolved(messages).map((it) => it.severity),
          explain(`${name} missed the outage`, messages),
        ).toContain('critical');
      } else if (canTell && noStandbyS >= REPORTED_WITHIN_S) {
        owed.add('standby');
        expect(unresolved(messages, true), explain(`${name} missed the lost standby`, messages)).not.toEqual([]);
      }
      for (const { state, event, node, packages, severity, at } of messages) {
        if (state !== 'over' || at <= before) continue;
        const endsOutage = packages
          ? packages.length > 0
          : severity === 'critical' && !unresolved(messages).some((it) => it.severity === severity);
        const fault = {
          'node-lost': `power-off ${node}`,
          'nic-down': `cut ${node}.eth0`,
          'check-failed': `service-off ${node} web`,
        }[event as string];
        const stillS = endsOutage ? outageS : severity === 'warning' ? (seconds[fault ?? ''] ?? 0) : 0;
        expect(stillS, explain(`${name} got a recovery too early`, messages)).toBeLessThan(RECOVERY_LAG_S);
      }
    }
    for (const node of nodes) {
      const found = await contradictionOn(cluster, node);
      expect(lasted(`contradiction ${node}`, found !== null), explain(found!)).toBeLessThan(AGREES_WITHIN_S);
    }
  }

  async function toggle(fault: string, forS: number): Promise<void> {
    const step = active.delete(fault) ? `heal ${fault}` : (active.add(fault), fault);
    story.push(`${lab.now()} ${step}`);
    // A repair can reveal a fault of the standby that no node could know of before.
    if (!active.has(fault)) seconds['standby'] = 0;
    const [kind, node = ''] = fault.split(' ');
    if (kind === 'refuse') notifiers.refused[active.has(fault) ? 'add' : 'delete'](node);
    else await takeSteps(lab, [step]);
    for (let i = 0; i < forS; i++) await passSecond();
  }

  await takeSteps(lab, ['wait 8']);
  for (const [i, [fault, forS]] of steps.entries()) {
    await toggle(fault, i < steps.length - 1 ? forS : REPORTED_WITHIN_S + 3);
  }
  for (const fault of [...active]) await toggle(fault, active.size > 1 ? 2 : 25);
  // A conflict is over after a minute without a sign of it.
  if (steps.some(([fault]) => fault === CONFLICT)) await takeSteps(lab, ['wait 60']);
  await notifiers.skip(60_000);
  await takeSteps(lab, ['wait 5']);
  for (const [name, messages] of receivers) {
    expect(unresolved(messages).length, explain(`${name} still has an open alert`, messages)).toBe(0);
  }
  return [...owed];
}

test.each([
  ['the coordinator loses its cable during an outage', ['service-off beta web', 'cut alpha.eth0'], 'outage'],
  ['the receivers refuse the coordinator', ['refuse alpha', 'service-off beta web', 'service-off alpha web'], 'outage'],
  ['the standby loses its cable', ['cut beta.eth0'], 'standby'],
  ['one of two ports is blocked', [blockedPortOf('alpha')], 'outage'],
  ['another host claims the address', [CONFLICT], 'outage'],
])('every receiver is told if %s', { timeout: 600_000, tags: 'release' }, async (_, faults, owed) => {
  expect(await check({ nodes: OWNERS, hasPrivateNet: true, steps: faults.map((it) => [it, 3]) })).toEqual([owed]);
});

test('a recovery that waited on a refused node does not close the alert of the next outage', async () => {
  const steps: Case['steps'] = [
    ['service-off beta web', 0],
    ['service-off alpha web', 20],
    ['refuse alpha', 0],
    ['service-off alpha web', 15],
    ['service-off alpha web', 40],
    ['refuse alpha', 0],
  ];
  const testCase = { nodes: OWNERS, hasPrivateNet: false, steps, answersAfterMs: 1000 };
  expect(await check(testCase)).toEqual(['outage']);
}, 600_000);

/** In seed 30, a node loses power while it waits for the receiver's answer. */
const SEEDS = [...new Set([...Array.from({ length: repetitions(4) }, (_, i) => i + 1), 30])];

test.each(SEEDS)(
  'seed %i: every receiver gets each lasting problem and its recovery',
  { timeout: 600_000, tags: 'release' },
  async (seed) => {
    await check(randomCase(seed));
  },
);
