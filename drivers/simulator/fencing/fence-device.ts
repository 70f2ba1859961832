/**
 * Simulates a device that fences nodes externally by cutting their power, their switch ports or their access to the
 * shared disks.
 */

import type { Ms } from '../../../src/base/time.js';
import type { Scenario } from '../../scenario/scenario.js';
import type { Daemon } from '../daemon/daemon.js';
import { powerOff } from '../host/power.js';
import type { Bridge, Port } from '../network/bridge.js';
import type { Cable } from '../network/cable.js';
import type { HealFault, SimulationEnvironment } from '../wire.js';

type Plan = Scenario['topology']['fences'][string];

/** A malfunction of a fence device. With `lie`, the device reports success but does nothing. */
export type FenceDeviceFault = { how: 'hang' | 'fail' | 'lie' } | { how: 'slow'; forMs: Ms };

/** The objects that the device can control, by name. A port is named like `alpha.eth0`. */
interface FenceTargets {
  sim: SimulationEnvironment;
  hosts: ReadonlyMap<string, unknown>;
  daemons: ReadonlyMap<string, Daemon>;
  bridges: ReadonlyMap<string, Bridge>;
  ports: ReadonlyMap<string, Port>;
  boots: ReadonlyMap<string, () => void>;
}

export class FenceDevice {
  readonly #targets: FenceTargets;
  readonly #plan: Plan;
  readonly #fenced = new Map<string, HealFault>();
  fault: FenceDeviceFault | null = null;

  constructor(targets: FenceTargets, plan: Plan) {
    this.#targets = targets;
    this.#plan = plan;
  }

  /** The time that a fence command takes. It is null if the command hangs. */
  get tookMs(): Ms | null {
    if (this.fault?.how === 'hang') return null;
    return this.#plan.takes + (this.fault?.how === 'slow' ? this.fault.forMs : 0);
  }

  hasFenced(node: string): boolean {
    return this.#fenced.has(node);
  }

  /** Performs the fence action on the node and returns the exit code. */
  act(action: string, node: string): number {
    const { fault } = this;
    if (fault?.how === 'fail' || !this.#targets.hosts.has(node)) return 1;
    if (fault?.how === 'lie') return 0;
    if (action === 'off' || action === 'reboot') this.#fence(node);
    if (action === 'on' || action === 'reboot') this.#unfence(node);
    return 0;
  }

  /**
   * Simulates an administrator who logs in to the switch and enables the node's ports. It does nothing if this device
   * fences by other means.
   */
  openPortsByHand(node: string): void {
    if (this.#plan.shuts === 'ports') this.#unfence(node);
  }

  #fence(node: string): void {
    if (this.#plan.shuts === 'power') {
      const daemon = this.#targets.daemons.get(node)!;
      // Check the actual power state, because a node that was fenced earlier may have been powered on manually.
      if (daemon.host.powered) this.#fenced.set(node, powerOff(this.#targets.boots, daemon));
      return;
    }
    if (this.#fenced.has(node)) return;
    if (this.#plan.shuts === 'storage') return void this.#fenced.set(node, this.#targets.sim.storage.cut(node));
    const cables = this.#cables(node);
    for (const cable of cables) cable.closed = true;
    this.#fenced.set(node, () => {
      for (const cable of cables) cable.closed = false;
    });
  }

  #cables(node: string): Cable[] {
    const { switches } = this.#plan;
    const bridges = switches.length === 0 ? [...this.#targets.bridges.keys()] : switches;
    const ports = [...this.#targets.ports].filter(([name]) => name.startsWith(`${node}.`)).map(([, port]) => port);
    const closed = bridges.flatMap((name) => this.#targets.bridges.get(name)?.ports ?? []);
    return ports.filter((port) => closed.includes(port)).flatMap((port) => port.cable ?? []);
  }

  #unfence(node: string): void {
    this.#fenced.get(node)?.();
    this.#fenced.delete(node);
  }
}
