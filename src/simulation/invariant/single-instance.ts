import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { ProgramRun } from '../../core/input.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * Rule S30: no node starts a program of an exclusive package while one that baton started for that package runs on
 * another node, unless either node is cut off from the storage. It is judged by the simulated processes, and holds
 * whether or not the package has a disk, or either node's configuration still lists that node.
 */
export class SingleInstanceInvariant implements Invariant {
  readonly name = 'S30';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    for (const node of facts.nodes) lab.network.hosts.get(node)!.keeper.onBegun = (run) => this.#check(node, run);
  }

  #check(node: string, run: ProgramRun): void {
    const { hosts, sim } = this.#lab.network;
    if (run.exclusive === undefined || !sim.storage.reaches(node)) return;
    for (const other of this.#facts.nodes.filter((it) => it !== node && sim.storage.reaches(it))) {
      const running = hosts
        .get(other)!
        .keeper.runningPrograms(run.package)
        .find(({ exclusive }) => exclusive);
      if (running === undefined) continue;
      const what = `program ${run.name} of the exclusive package ${run.package}`;
      this.#facts.violated('S30', `${node} started ${what} while ${running.name} was running on ${other}`);
    }
  }
}
