/**
 * Measures how much faster than real time the simulator runs, both for idle clusters on the scale benchmark's network
 * and for explored seeds, which are busy.
 */
import { cpuUsage } from 'node:process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { exploreSeed } from '../../src/simulation/explorer/exploration.js';
import { serveWorkerTasks, runWorkerPool } from '../../src/simulation/worker-pool.js';
import { parseCountOption, UsageError, type Bench } from './bench.js';
import { scaleNetwork } from './network.js';
import { formatBenchTable } from './table.js';

const OPTIONS = {
  nodes: { type: 'string' },
  seconds: { type: 'string' },
  seeds: { type: 'string' },
  json: { type: 'boolean' },
} as const;
/** The simulated seconds that three idle nodes must reach per second of CPU time. */
const BUDGET = 1000;
const BUDGET_NODES = 3;
/** By this time the cluster has formed and polls in light mode. */
const FORMED_MS = 30_000;
/**
 * The number of warm-up inputs after which V8 has compiled the hot code. With fewer, compilation takes much of the
 * measured time.
 */
const WARM_INPUTS = 1_000_000;
const PARTS = 8;
/**
 * The minimum CPU time of a measurement. Small clusters finish before a busy machine has a quiet moment, so more parts
 * are run.
 */
const MEASURED_MS = 5000;

interface Speed {
  of: string;
  simulatedS: number;
  /** The speed in the fastest part of the run, because other programs can only slow it down. */
  timesRealTime: number;
  inputsPerNodeSecond: number | null;
}

function read(words: readonly string[]): { sizes: number[]; seconds: number; seeds: number } {
  try {
    const { values } = parseArgs({ args: [...words], options: OPTIONS });
    return {
      sizes: (values.nodes ?? '2,3,4,8,16').split(',').map((text) => parseCountOption('nodes', text, 3)),
      seconds: parseCountOption('seconds', values.seconds, 400),
      seeds: values.seeds === '0' ? 0 : parseCountOption('seeds', values.seeds, 20),
    };
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError((error as Error).message);
  }
}

function cpuMsOf(): number {
  const { user, system } = cpuUsage();
  return (user + system) / 1000;
}

async function idle(nodes: number, seconds: number): Promise<Speed> {
  let inputs = 0;
  const lab = new SimulatorLab({ stepped: () => inputs++ });
  try {
    await lab.build(scaleNetwork(nodes));
    for (const daemon of lab.network.daemons.values()) daemon.start();
    lab.begin();
    let from = FORMED_MS;
    await lab.runUntil(from);
    while (inputs < WARM_INPUTS) await lab.runUntil((from += 1000));
    inputs = 0;
    const partMs = (seconds * 1000) / PARTS;
    const began = cpuMsOf();
    let best = 0;
    let parts = 0;
    for (let before = began; parts < PARTS || before - began < MEASURED_MS; parts++) {
      await lab.runUntil((from += partMs));
      const after = cpuMsOf();
      best = Math.max(best, partMs / (after - before));
      before = after;
    }
    const simulatedS = (parts * partMs) / 1000;
    const inputsPerNodeSecond = inputs / nodes / simulatedS;
    return { of: `${nodes} idle nodes`, simulatedS, timesRealTime: best, inputsPerNodeSecond };
  } finally {
    await lab.destroy();
  }
}

interface Order {
  nodes: number;
  seconds: number;
}

const JOB = 'baton-bench-idle';

/**
 * Measures in a separate process, because code that V8 optimized for one cluster size would distort the next
 * measurement.
 */
async function idleAlone(order: Order): Promise<Speed> {
  const orders = [order];
  const speeds: Speed[] = [];
  await runWorkerPool<Order, Speed>({
    script: fileURLToPath(import.meta.url),
    name: JOB,
    jobs: 1,
    next: () => orders.pop() ?? null,
    onAnswer: (speed) => speeds.push(speed),
  });
  return speeds[0]!;
}

async function explored(seeds: number): Promise<Speed> {
  const before = cpuMsOf();
  let simulatedMs = 0;
  for (let seed = 1; seed <= seeds; seed++) simulatedMs += (await exploreSeed(seed)).simulatedMs;
  return {
    of: `seeds 1 to ${seeds}`,
    simulatedS: simulatedMs / 1000,
    timesRealTime: simulatedMs / (cpuMsOf() - before),
    inputsPerNodeSecond: null,
  };
}

export const simulatorBench: Bench = {
  usage: '[--nodes 2,3,4,8,16] [--seconds N] [--seeds N] [--json]',
  async run(words, say) {
    const { sizes, seconds, seeds } = read(words);
    const all: Speed[] = [];
    const missed: string[] = [];
    for (const nodes of sizes) {
      say(`${nodes} idle nodes`);
      const speed = await idleAlone({ nodes, seconds });
      all.push(speed);
      if (nodes === BUDGET_NODES && speed.timesRealTime < BUDGET)
        missed.push(`${nodes} nodes run at ${speed.timesRealTime.toFixed(0)} times real time, not at ${BUDGET}`);
    }
    if (seeds > 0) {
      say(`seeds 1 to ${seeds}`);
      all.push(await explored(seeds));
    }
    const head = ['of', 'simulated s', 'times real time', 'inputs per node and s'];
    const rows = all.map(({ of, simulatedS, timesRealTime, inputsPerNodeSecond }) => [
      ...[of, simulatedS.toFixed(0), timesRealTime.toFixed(1), inputsPerNodeSecond?.toFixed(1) ?? '-'],
    ]);
    return {
      figures: { simulator: all },
      text: ['', 'Simulated time by CPU time of one core', '', ...formatBenchTable([head, ...rows])],
      missed,
    };
  },
};

serveWorkerTasks(JOB, ({ nodes, seconds }: Order) => idle(nodes, seconds));
