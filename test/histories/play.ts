/** Plays a history in the simulator, and reports what the clients and the switch saw. */

import type { OwnershipInterval } from '../../drivers/lab.js';
import { floatingAddresses, packageAddresses } from '../../drivers/scenario/floating.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import type { Ms } from '../../src/base/time.js';
import { ServiceObservations } from '../../src/simulation/downtime/interruptions.js';
import { clip, unite, type Period } from '../../src/simulation/downtime/periods.js';
import { parseScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { clientsOf } from '../matrix/sites.js';
import { END_MS, scenarioOf, START_MS, type History } from './history.js';

/** The time from a node's first answer for the virtual IP until the first answer of another node. */
export interface Stay extends Period {
  node: string;
}

export interface ClientExperience {
  downtime: Period[];
  /** For each reset of the client's open connection, the time of the move that preceded it. */
  resets: Ms[];
}

/** The outcome of a history for one package. */
export interface Play {
  clients: ClientExperience[];
  /** For each further start of the package's programs, the time of the nearest move. */
  restarts: Ms[];
  stays: Stay[];
  /** The periods in which any node answered for the virtual IP. */
  held: Period[];
  /** Whether the package also has an address on the outer network of a gateway. */
  usesUplink: boolean;
}

function staysOf(ownerships: readonly OwnershipInterval[]): Stay[] {
  const arrivals = ownerships.filter(({ node }, i) => node !== ownerships[i - 1]?.node);
  return arrivals.map(({ node, fromMs }, i) => ({ node, fromMs, toMs: arrivals[i + 1]?.fromMs ?? END_MS }));
}

function downtimeOf(lab: SimulatorLab, scenario: Scenario, name: string, client: string): Period[] {
  const clients = { [client]: scenario.topology.clients[client]! };
  const observations = new ServiceObservations(lab, { ...scenario, topology: { ...scenario.topology, clients } });
  const own = observations.interruptionsOf(name).filter((it) => it.cause !== 'port' || it.client === client);
  return unite(clip(own, { fromMs: START_MS, toMs: END_MS }));
}

/** The programs of a package start together, so only the first one is counted. */
function restartsOf(lab: SimulatorLab, name: string, stays: readonly Stay[]): Ms[] {
  const runs = lab.programIntervals().filter((it) => it.package === name);
  const nearestMove = (atMs: Ms): Ms =>
    stays.map(({ fromMs }) => fromMs).sort((a, b) => Math.abs(a - atMs) - Math.abs(b - atMs))[0] ?? atMs;
  return runs
    .filter((it) => it.program === runs[0]!.program && it.fromMs > START_MS)
    .map((it) => nearestMove(it.fromMs));
}

function observe(lab: SimulatorLab, scenario: Scenario, clients: readonly string[], name: string): Play {
  const { address } = packageAddresses(scenario).find((it) => it.package === name)!;
  const held = lab
    .ownershipIntervals()
    .filter((it) => it.address === address)
    .sort((a, b) => a.fromMs - b.fromMs);
  const stays = staysOf(held);
  const resetsOf = (client: string): Ms[] =>
    lab
      .resets()
      .filter((it) => it.client === client && it.address === address && it.at > START_MS)
      .map(({ at }) => stays.findLast(({ fromMs }) => fromMs <= at)?.fromMs ?? at);
  return {
    clients: clients.map((client) => ({ downtime: downtimeOf(lab, scenario, name, client), resets: resetsOf(client) })),
    restarts: restartsOf(lab, name, stays),
    stays,
    held,
    usesUplink: floatingAddresses(scenario).some((it) => it.package === name && it.net === 'wan'),
  };
}

/** A scenario destroys its lab at the end, but this one can still be examined. It holds nothing but memory. */
class KeptLab extends SimulatorLab {
  override async destroy(): Promise<void> {}
}

/** Returns one play for each package. */
export async function play(history: History, timingSeed: number): Promise<Play[]> {
  const scenario = parseScenario(JSON.stringify(scenarioOf(history, timingSeed)), 'history.yaml');
  const lab = new KeptLab({ seed: timingSeed });
  const report = await runScenario(scenario, lab, { splitBrainOnly: true });
  if (report.broken !== undefined) throw new Error(`history ${history.seed}: ${report.broken}`);
  return report.downtime.map((it) => observe(lab, scenario, clientsOf(history.site), it.package));
}
