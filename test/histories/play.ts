/** Plays a history in the simulator, and reports what the client and the switch saw. Each contender has a bundle of this file. */
import type { OwnershipInterval } from '../../drivers/lab.js';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { clip, type Period } from '../../src/simulation/downtime/periods.js';
import { parseScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { VIRTUAL_IP } from '../matrix/sites.js';
import { END_MS, scenarioOf, START_MS, type History } from './history.js';

/** The time from a node's first answer for the virtual IP until the first answer of another node. */
export interface Stay extends Period {
  node: string;
}

export interface Play {
  downtime: Period[];
  stays: Stay[];
  /** The periods in which any node answered for the virtual IP. */
  held: Period[];
}

function staysOf(holds: readonly OwnershipInterval[]): Stay[] {
  const arrivals = holds.filter(({ node }, i) => node !== holds[i - 1]?.node);
  return arrivals.map(({ node, fromMs }, i) => ({ node, fromMs, toMs: arrivals[i + 1]?.fromMs ?? END_MS }));
}

export async function play(history: History, timingSeed: number): Promise<Play> {
  const scenario = parseScenario(JSON.stringify(scenarioOf(history, timingSeed)), 'history.yaml');
  const report = await runScenario(scenario, new SimulatorLab({ seed: timingSeed }), { splitBrainOnly: true });
  if (report.broken !== undefined) throw new Error(`history ${history.seed}: ${report.broken}`);
  const holds = report.holds.filter(({ address }) => address === VIRTUAL_IP).sort((a, b) => a.fromMs - b.fromMs);
  return {
    downtime: clip(report.downtime[0]!.periods, { fromMs: START_MS, toMs: END_MS }),
    stays: staysOf(holds),
    held: holds,
  };
}
