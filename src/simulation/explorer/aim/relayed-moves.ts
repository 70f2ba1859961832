/**
 * Defines the strategy for relayed moves and drains. Each seed starts one planned move under client load, waits for a
 * random step of the relay, and then disturbs the source node, the destination node or the coordinator. Some drains
 * are caused by a health check, and some are reversed or ended by an operator before the disturbance.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import type { OperatorRequest } from '../../../core/request.js';
import { ANY_RUNNING_NODE, COORDINATOR_PLACEHOLDER } from '../fault-kinds.js';
import { faultAt, type Injection } from '../injection.js';
import type { RelayStep } from '../relay-steps.js';
import { chance, pick, pickWeighted, randomDuration, shuffled } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  ROUTER_ADDRESS,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';

const TIMING = { poll: '1s', heartbeat: '140ms', nodeTimeout: '600ms', margin: '30ms' };
/** The time by which the cluster runs its packages and the client has connected. */
const RUNNING_BY_MS: Ms = 1000;
/** The time after the last injection at which all faults are healed. It lets a lease expire and a failover finish. */
const HEALED_AFTER_MS: Ms = 1050;
const DRAIN_MS: Ms = 1000;
const ADDRESS_LISTS = [['10.77.0.100'], ['10.77.0.100'], ['fd77::100'], ['10.77.0.100', 'fd77::100']];
const MAIL_ADDRESS = '10.77.0.110';
const MOVE_STEPS: readonly RelayStep[] = [
  'armed',
  'armed',
  'forwarding',
  'forwarding',
  'armed-over',
  'forwarding-over',
];
const DRAIN_STEPS: readonly RelayStep[] = ['tracking', 'keep', 'returning', 'reset', 'drain-over', 'returning-over'];
/** The longest wait for a step. Some steps never come, such as `reset` if all connections end in time. */
const STEP_WITHIN_MS: Ms = 2000;

interface MovePlan {
  /** The package's nodes in order of preference. It starts on the first. */
  order: string[];
  source: string;
  destination: string;
  how: 'move' | 'failback' | 'node-halt' | 'stop' | 'check';
  drains: boolean;
  /** What an operator does once the drain has begun. */
  sequel: 'none' | 'move-back' | 'end-drain';
  hasProgram: boolean;
  hasStandby: boolean;
}

function planMove(random: Random): MovePlan {
  const order = shuffled(random, ['alpha', 'beta', 'gamma'].slice(0, pick(random, [2, 2, 3])));
  const how = pick(random, ['move', 'move', 'failback', 'node-halt', 'stop'] as const);
  const [source, destination] = (how === 'failback' ? [order[1], order[0]] : order) as [string, string];
  const drains = chance(random, 0.6);
  const hasProgram = drains && chance(random, 0.2);
  const plan = { order, source, destination, drains, hasProgram, hasStandby: chance(random, 0.25) };
  if (!drains || how !== 'move') return { ...plan, how, sequel: 'none' };
  const sequel = pick(random, ['none', 'move-back', 'move-back', 'move-back', 'end-drain'] as const);
  return { ...plan, how: sequel === 'none' ? pick(random, ['move', 'check', 'check'] as const) : how, sequel };
}

function packagesFor(
  random: Random,
  plan: MovePlan,
  addresses: string[],
): NonNullable<StrategyClusterSpec['packages']> {
  const program = { service: { command: ['/lab/program', 'serve'], timeout: '200ms' } };
  const web = {
    addresses,
    nodes: plan.order,
    ...(plan.drains && { drain: `${DRAIN_MS}ms` }),
    ...(plan.how === 'failback' && { failback: 'automatic' }),
    ...(plan.how === 'check' && {
      checks: [{ noFile: '/lab/maintenance', every: '100ms', timeout: '100ms', fall: 1 }],
    }),
    ...(plan.hasProgram && {
      exclusive: false,
      movesWindow: '4s',
      resources: [...addresses.map((address) => ({ address, net: 'public' })), program],
    }),
  };
  return { web, ...(chance(random, 0.2) && { mail: { addresses: [MAIL_ADDRESS], nodes: plan.order } }) };
}

/** Returns a client with busy and slow connections. Some of them may outlast a drain, and some may be silent. */
function loadedClient(random: Random, addresses: string[]): Record<string, unknown> {
  const outlasts = chance(random, 0.6);
  const sessions = addresses.flatMap((to) => [
    { to, count: 2, every: '20ms', lasts: '300ms' },
    { to, every: '250ms', lasts: '900ms' },
    ...(outlasts ? [{ to, every: '30ms' }, { to }] : []),
  ]);
  const requests = [pick(random, addresses)];
  return { switch: 'left', addresses: [`${ROUTER_ADDRESS}/24`, 'fd77::fe/64'], requests, sessions };
}

function clusterFor(random: Random, plan: MovePlan): GeneratedCluster {
  const addresses = pick(random, ADDRESS_LISTS);
  const quorum = plan.order.length === 3 ? 'majority' : pick(random, ['etcd', 'etcd', 'disk', 'none'] as const);
  return buildClusterFromSpec('relayed-moves', {
    nodes: plan.order.length,
    standby: plan.hasStandby,
    privates: pick(random, [0, 0, 1]),
    timing: TIMING,
    ...((quorum === 'etcd' || quorum === 'disk') && { arbiter: quorum }),
    ...(quorum === 'none' && { file: { quorum } }),
    packages: packagesFor(random, plan, addresses),
    clients: { router: loadedClient(random, addresses) },
    ...(chance(random, 0.03) && { topology: { noRelays: [pick(random, plan.order)] } }),
  });
}

const ask = (at: Ms, request: OperatorRequest): Injection => ({ at, do: 'ask', node: ANY_RUNNING_NODE, request });

/** Returns the injections that cause the planned move, which begins at or soon after `at`. */
function startMove({ how, source, destination }: MovePlan, at: Ms): Injection[] {
  switch (how) {
    case 'move':
      return [ask(at, { ask: 'package-move', package: 'web', to: destination })];
    case 'node-halt':
      return [ask(at, { ask: 'node-halt', node: source })];
    case 'stop':
      return [faultAt(at, `stop ${source}`, FAULT_DURATION_UNTIL_RECOVERY_MS)];
    case 'check':
      return [faultAt(at, `service-off ${source} web`, FAULT_DURATION_UNTIL_RECOVERY_MS)];
    case 'failback':
      return [faultAt(RUNNING_BY_MS, `kill ${destination}`, at - RUNNING_BY_MS)];
  }
}

/** Waits for the drain, and then moves the package back (rule M8) or ends the drain. */
function sequelOfMove(random: Random, { sequel, source, destination }: MovePlan, at: Ms): Injection[] {
  if (sequel === 'none') return [];
  const target = sequel === 'move-back' ? { to: source } : { to: destination, endDrain: true };
  return [
    { at, do: 'await', step: 'returning', withinMs: STEP_WITHIN_MS },
    ask(at + randomDuration(random, [1, 1000]), { ask: 'package-move', package: 'web', ...target }),
  ];
}

/** Returns a fault that makes the steps of the relay last long enough for another fault to land between them. */
function slowDown(random: Random, { source, destination }: MovePlan, at: Ms): Injection {
  const node = pick(random, [source, destination]);
  const faults = [
    `kernel-slow ${node} ${pick(random, [2, 5, 10])}ms`,
    `delay ${pick(random, [1, 3, 10])}ms`,
    `disk-slow ${node} 20`,
    'reorder 30%',
    'duplicate 30%',
    'loss 10%',
  ];
  return faultAt(at, pick(random, faults), FAULT_DURATION_UNTIL_RECOVERY_MS);
}

/** Returns a fault that keeps relayed frames from passing, so that the test of the path should fail. */
function blockRelayPath(random: Random, { source, destination }: MovePlan, at: Ms): Injection {
  const nic = `${pick(random, [source, destination])}.eth0`;
  const fault = pick(random, [`source-guard ${nic}`, `source-guard ${nic}`, `mtu ${nic} 1400`, `small-frames ${nic}`]);
  return faultAt(at, fault, FAULT_DURATION_UNTIL_RECOVERY_MS);
}

function nodeFault(random: Random, plan: MovePlan, at: Ms): Injection[] {
  const { source, destination } = plan;
  const node = pick(random, [source, source, destination, destination, COORDINATOR_PLACEHOLDER]);
  const other = node === source ? destination : source;
  const forMs = chance(random, 0.3) ? randomDuration(random, [5, 500]) : randomDuration(random, [500, 2500]);
  const lasting = (fault: string): Injection => faultAt(at, fault, forMs);
  const once = (fault: string): Injection => faultAt(at, fault);
  const fault = pickWeighted(random, [
    [4, lasting(`power-off ${node}`)],
    [4, lasting(`kill ${node}`)],
    [4, lasting(`freeze ${node}`)],
    [4, lasting(`isolate ${node}`)],
    [2, once(`pause ${node} ${pick(random, ['gate', 'effect'])} ${pick(random, [1, 2, 3, 4])} ${forMs}ms`)],
    [3, once(`restart ${node}`)],
    [1, lasting(`stop ${node}`)],
    [2, lasting(`block ${node} ${other}`)],
    [1, lasting(`close-port ${node}`)],
    [plan.hasStandby ? 8 : 1, lasting(`cut ${node}.eth0`)],
    [
      plan.hasStandby ? 2 : 0,
      faultAt(at, `delete ${pick(random, [source, destination])}.eth0`, FAULT_DURATION_UNTIL_RECOVERY_MS),
    ],
    [1, once(`flush-firewall ${node}`)],
    [plan.hasProgram ? 3 : 0, once(`program-die ${node} web 1`)],
  ]);
  return [fault];
}

function operatorAction(random: Random, { order, source, destination }: MovePlan, at: Ms): Injection[] {
  const command = (afterMs: Ms, words: string): Injection => ({
    at: at + afterMs,
    do: 'command',
    node: ANY_RUNNING_NODE,
    command: words,
  });
  return pickWeighted<Injection[]>(random, [
    [5, [ask(at, { ask: 'package-move', package: 'web', to: pick(random, [source, order.at(-1)!]) })]],
    [2, [ask(at, { ask: 'node-halt', node: pick(random, [source, destination]) })]],
    [2, [ask(at, { ask: 'package-halt', package: 'web' })]],
    [1, [ask(at, { ask: 'cluster-halt' })]],
    [2, [ask(at, { ask: 'cluster-keep' }), command(randomDuration(random, [50, 1500]), 'cluster run')]],
    [1, [command(0, `apply ${pick(random, ['reordered', 'drain'])}`)]],
  ]);
}

/** Makes the destination node unreachable, and asks for the package back while that node still has its lease. */
function moveBackUnheard(random: Random, { source, destination }: MovePlan, at: Ms): Injection[] {
  const fault = `${pick(random, ['freeze', 'kill', 'close-port'])} ${destination}`;
  const request = { ask: 'package-move', package: 'web', to: source } as const;
  return [
    faultAt(at, fault, randomDuration(random, [300, 2000])),
    { at: at + randomDuration(random, [1, 200]), do: 'ask', node: source, request },
  ];
}

/** Adds the configuration files that an operator may apply during the move. */
function withFiles(generated: GeneratedCluster, { order, drains }: MovePlan): GeneratedCluster {
  const packages = generated.scenario.cluster['packages'] as Record<string, Record<string, unknown>>;
  const { drain: _, ...undrained } = packages['web']!;
  const files = {
    reordered: { packages: { ...packages, web: { ...packages['web'], nodes: [...order].reverse() } } },
    drain: { packages: { ...packages, web: { ...undrained, ...(!drains && { drain: `${DRAIN_MS}ms` }) } } },
  };
  return { ...generated, scenario: { ...generated.scenario, files } };
}

/** Waits for a step of the relay, or not at all, and then injects a fault or an operator's command. */
function disturbance(random: Random, plan: MovePlan, at: Ms): Injection[] {
  const steps = [...MOVE_STEPS, ...(plan.drains ? DRAIN_STEPS : [])];
  const step = chance(random, 0.12) ? null : pick(random, steps);
  const laterMs = step !== null && chance(random, 0.55) ? 0 : randomDuration(random, [1, step === null ? 40 : 600]);
  const withinMs = STEP_WITHIN_MS + (plan.how === 'failback' ? 6000 : 0);
  return [
    ...(step === null ? [] : [{ at, do: 'await', step, withinMs } as const]),
    ...pickWeighted(random, [
      [72, nodeFault],
      [20, operatorAction],
      [8, moveBackUnheard],
    ])(random, plan, at + laterMs),
  ];
}

function relayedMoves(random: Random): GeneratedClusterAndSchedule {
  const plan = planMove(random.stream('plan'));
  const generated = clusterFor(random.stream('cluster'), plan);
  const at = RUNNING_BY_MS + (plan.how === 'failback' ? 900 : 0) + Math.floor(random.between(0, 100));
  const isFaultFree = chance(random, 0.15);
  const injections = [...(!isFaultFree && chance(random, 0.3) ? [slowDown(random, plan, at - 50)] : [])];
  const path = random.stream('path');
  if (!isFaultFree && chance(path, 0.12)) injections.push(blockRelayPath(path, plan, at - 40));
  injections.push(...startMove(plan, at), ...sequelOfMove(random.stream('sequel'), plan, at));
  const disturbedAt = plan.sequel === 'none' ? at : injections.at(-1)!.at;
  if (!isFaultFree) injections.push(...disturbance(random.stream('first'), plan, disturbedAt));
  if (!isFaultFree && chance(random, 0.3)) {
    const next = injections.at(-1)!.at + randomDuration(random, [1, 900]);
    const second = random.stream('second');
    injections.push(...(chance(second, 0.3) ? operatorAction : nodeFault)(second, plan, next));
  }
  const applies = injections.some((one) => one.do === 'command' && one.command.startsWith('apply'));
  const driftPpm = Object.fromEntries(plan.order.map((node) => [node, pick(random, [0, 0, -1000, 1000])]));
  const endsAt = Math.max(...injections.map((one) => one.at)) + (isFaultFree ? DRAIN_MS + 1200 : HEALED_AFTER_MS);
  return {
    generated: applies ? withFiles(generated, plan) : generated,
    schedule: buildSchedule(injections, { endsAt, driftPpm, stableForMs: 500 }),
  };
}

export const RELAYED_MOVE_STRATEGIES: Readonly<Record<string, FaultInjectionStrategy>> = {
  'relayed-moves': {
    tries: 'a node fails, hangs or is isolated at some step of a relayed move or a drain, while clients are connected',
    isLater: true,
    draw: relayedMoves,
  },
};
