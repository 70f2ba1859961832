/** Tracks the NIC from which each MAC address is sent. */

import type { Ms } from '../../../src/base/time.js';
import type { MacLocationInterval } from '../../lab.js';
import type { SimulationEnvironment } from '../wire.js';

export class MacLocationTracker {
  /** Called when a MAC is sent from a different NIC than before. */
  onMoved: (from: MacLocationInterval, to: MacLocationInterval) => void = () => {};
  readonly #stays = new Map<string, MacLocationInterval[]>();
  /**
   * Maps each MAC to the cable on which it was last sent. Cables are compared because a renamed NIC stays on the same
   * port.
   */
  readonly #cables = new Map<string, object>();

  constructor(sim: SimulationEnvironment) {
    sim.onSent = (node, nic, cable, { source: mac, vlan }) => {
      // A switch learns a MAC separately in each VLAN.
      const key = vlan === undefined ? mac : `${mac} ${vlan}`;
      const { now } = sim.clock;
      let stays = this.#stays.get(key);
      if (stays === undefined) this.#stays.set(key, (stays = []));
      const last = stays.at(-1);
      if (last && this.#cables.get(key) === cable) {
        last.toMs = now;
      } else {
        this.#cables.set(key, cable);
        const fresh = { mac, node, nic, fromMs: now, toMs: now };
        stays.push(fresh);
        if (last) this.onMoved(last, fresh);
      }
    };
  }

  /** Returns the periods that each MAC spent on each NIC, with times relative to `zero`. */
  stays(zero: Ms = 0): MacLocationInterval[] {
    const all = [...this.#stays.values()].flat();
    return all.map((stay) => ({ ...stay, fromMs: stay.fromMs - zero, toMs: stay.toMs - zero }));
  }
}
