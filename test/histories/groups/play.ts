/**
 * Plays a group history in the simulator. A warm-up and a crash loop depend on how long a program has run, which a scenario
 * cannot express, so this file injects the faults itself.
 */

import { parseFault } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Ms } from '../../../src/base/time.js';
import { clip } from '../../../src/simulation/downtime/periods.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { isDuring, isProgramFault, SHAPES, type GroupEvent, type GroupHistory, type Run } from './history.js';

const TICK_MS: Ms = 500;
const BETWEEN_COMMANDS_MS: Ms = 12_000;

/** The state of the history at one tick. */
interface Moment {
  history: GroupHistory;
  nowMs: Ms;
  /** Returns for how long the package has run on the node, or -1 if it is not running there. */
  uptimeMs: (node: string, name: string) => Ms;
}

function scenarioOf({ seed, shape, nodes, nodeTimeoutMs, startTimeoutMs, failback, endMs }: GroupHistory): object {
  const forEachNode = (value: (number: number) => object): object =>
    Object.fromEntries(nodes.map((node, i) => [node, value(i + 1)]));
  const packages = Object.entries(SHAPES[shape]).map(([name, dependsOn]) => {
    const systemd = { unit: `${name}.service`, startTimeout: `${startTimeoutMs}ms` };
    return [name, { nodes, exclusive: false, failback, dependsOn, resources: [{ systemd }] }] as const;
  });
  const heartbeat = nodeTimeoutMs < 5000 ? '750ms' : '1200ms';
  return {
    title: `group history ${seed}`,
    topology: { switches: ['switch'], nodes: forEachNode(() => ({ eth0: 'switch' })) },
    cluster: {
      ...(nodes.length === 2 && { quorum: 'none' }),
      // No history has a network fault, so the interfaces are polled rarely, which saves time.
      timing: { nodeTimeout: `${nodeTimeoutMs}ms`, heartbeat, poll: '10s', carrierPoll: '10s' },
      nets: { public: { heartbeat: 'public' } },
      nodes: forEachNode((number) => ({ public: { primary: 'eth0', address: `10.77.0.${number}/24` } })),
      packages: Object.fromEntries(packages),
    },
    steps: [],
    until: `${endMs}ms`,
  };
}

function lastingFaultsOf(event: GroupEvent, { history: { nodes }, nowMs, uptimeMs }: Moment): string[] {
  if (event.is === 'slow') {
    return nodes.map((node) => `program-slow ${node} ${event.package} ${event.command} ${event.lastsMs}ms`);
  }
  if (event.is === 'warm-up') {
    return nodes.filter((it) => uptimeMs(it, 'db') < event.lastsMs).map((it) => `program-fail ${it} app start 2`);
  }
  if (!('fromMs' in event) || !isDuring(event, nowMs)) return [];
  if (event.is === 'fails') return [`program-fail ${event.node} ${event.package} start 2`];
  if (event.is === 'hangs') return [`program-hang ${event.node} ${event.package} start`];
  return event.is === 'power-off' ? [`power-off ${event.node}`] : [];
}

/** A restart of the database takes 8 s. */
const SLOW_DATABASE: readonly GroupEvent[] = [
  { is: 'slow', package: 'db', command: 'start', lastsMs: 6000 },
  { is: 'slow', package: 'db', command: 'halt', lastsMs: 2000 },
];

function crashesOf(event: GroupEvent, { history, nowMs, uptimeMs }: Moment): string[] {
  const crash = (nodes: readonly string[], name: string): string[] =>
    nodes.filter((node) => uptimeMs(node, name) >= 0).map((node) => `program-die ${node} ${name} 1`);
  if (event.is === 'crash') return event.atMs === nowMs ? crash(history.nodes, event.package) : [];
  if (!isProgramFault(event) || !isDuring(event, nowMs)) return [];
  const isDueAgain = event.is === 'crash-loop' && uptimeMs(event.node, event.package) >= event.uptimeMs;
  return event.fromMs === nowMs || isDueAgain ? crash([event.node], event.package) : [];
}

/** Returns the operator's commands for an event, each with its time. */
function commandsOf(event: GroupEvent, { shape }: GroupHistory): [Ms, string][] {
  switch (event.is) {
    case 'move': {
      const moves = event.packages.map((name) => `package move ${name} --to ${event.to}`);
      // A dependency cannot move alone while a package that also needs another one is running.
      const commands = shape === 'two-dependencies' ? ['package halt app', ...moves, 'package start app'] : moves;
      return commands.map((command, i) => [event.atMs + i * BETWEEN_COMMANDS_MS, command]);
    }
    case 'reset-failed':
      return [[event.atMs, `package reset-failed ${event.package}`]];
    case 'halt':
      return [
        [event.fromMs, `package halt ${event.package}`],
        [event.toMs, `package start ${event.package}`],
      ];
    case 'node-halt':
      return [
        [event.fromMs, `node halt ${event.node}`],
        [event.toMs, `node run ${event.node}`],
      ];
    default:
      return [];
  }
}

function momentOf(lab: SimulatorLab, history: GroupHistory, nowMs: Ms): Moment {
  const running = lab.programIntervals().filter(({ toMs }) => toMs === Infinity);
  const uptimeMs = (node: string, name: string): Ms => {
    const run = running.find((it) => it.node === node && it.package === name);
    return run ? Math.max(0, nowMs - run.fromMs) : -1;
  };
  return { history, nowMs, uptimeMs };
}

/** Returns when and where each package ran, in the order of the starts. */
export async function playGroup(history: GroupHistory): Promise<Run[]> {
  const { seed, nodes, events, endMs } = history;
  const lab = new SimulatorLab({ seed });
  await lab.build(parseScenario(JSON.stringify(scenarioOf(history)), 'history.yaml'));
  for (const node of nodes) await lab.startDaemon(node);
  lab.begin();
  const commands = events.flatMap((event) => commandsOf(event, history));
  const terminal = nodes.find((node) => !events.some((it) => it.is === 'power-off' && it.node === node))!;
  let injected = new Set<string>();
  for (let nowMs = 0; nowMs < endMs; nowMs += TICK_MS) {
    const moment = momentOf(lab, history, nowMs);
    const faults = new Set([...SLOW_DATABASE, ...events].flatMap((event) => lastingFaultsOf(event, moment)));
    for (const fault of injected) if (!faults.has(fault)) await lab.clearFault(parseFault(fault));
    for (const fault of faults) if (!injected.has(fault)) await lab.injectFault(parseFault(fault));
    injected = faults;
    for (const crash of events.flatMap((event) => crashesOf(event, moment))) await lab.injectFault(parseFault(crash));
    for (const [atMs, command] of commands) if (atMs === nowMs) lab.startCommand(terminal, command.split(' '));
    await lab.runUntil(nowMs + TICK_MS);
  }
  const runs = clip(lab.programIntervals(), { fromMs: 0, toMs: endMs });
  await lab.destroy();
  return runs.sort((a, b) => a.fromMs - b.fromMs);
}
