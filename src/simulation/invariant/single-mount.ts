import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Facts, Invariant } from './invariant.js';

/**
 * S14: no two nodes that reach a disk have it mounted, and none writes to it after another has mounted it. The simulated storage
 * keeps that account itself, and knows nothing of leases, documents or records.
 */
export class OneUser implements Invariant {
  readonly name = 'S14';

  constructor(facts: Facts, lab: SimulatorLab) {
    lab.network.world.storage.onHarm = (text) => facts.violated('S14', text);
  }
}
