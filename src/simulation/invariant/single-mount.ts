import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * Rule S14: no two nodes that can reach a disk have it mounted, and no node writes to it after another has mounted it.
 * The simulated storage tracks this itself, independently of leases, cluster state and stored records.
 */
export class SingleMountInvariant implements Invariant {
  readonly name = 'S14';

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    lab.network.sim.storage.onHarm = (text) => facts.violated('S14', text);
  }
}
