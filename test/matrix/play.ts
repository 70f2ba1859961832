/** Plays one case of the fault matrix in the simulator, and reports what the client and the switch saw. */

import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { parseScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { nodesThatCanServe } from './judge.js';
import { endOf, lastingFaults, scenarioText, VIRTUAL_IP, type History, type Site } from './sites.js';

export interface CaseResult {
  /** Whether the client was answered throughout the last second, while a node that can serve held the address. */
  isServed: boolean;
  holders: string[];
  unansweredMs: number;
  twoHoldersMs: number;
  /** The violations of rule S7, which says that the hosts keep their addresses and routes. */
  hostDamage: string[];
}

/** The cluster has started by this time. */
const STARTED_MS = 3000;

const totalMs = (spans: { fromMs: number; toMs: number }[]): number =>
  Math.round(spans.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0));

export async function playCase(site: Site, history: History): Promise<CaseResult> {
  const endMs = endOf(history);
  const hostDamage: string[] = [];
  const report = await runScenario(parseScenario(scenarioText(site, history), 'case.yaml'), new SimulatorLab(), {
    onViolated: ({ invariant, text }) => {
      if (invariant === 'S7') hostDamage.push(text);
    },
  });
  if (report.broken !== undefined) throw new Error(report.broken);
  const gaps = report.outages
    .find(({ address }) => address === VIRTUAL_IP)!
    .gaps.map(({ fromMs, toMs }) => ({ fromMs: Math.max(fromMs, STARTED_MS), toMs: Math.max(toMs, STARTED_MS) }));
  const holders = report.holds.flatMap((it) => (it.address === VIRTUAL_IP && it.toMs >= endMs ? it.node : []));
  const canServe = nodesThatCanServe(site, lastingFaults(history));
  return {
    isServed: gaps.every(({ toMs }) => toMs <= endMs - 1000) && holders.some((node) => canServe.includes(node)),
    holders,
    unansweredMs: totalMs(gaps),
    twoHoldersMs: totalMs(report.twoHolders!.overlaps.filter(({ address }) => address === VIRTUAL_IP)),
    hostDamage,
  };
}
