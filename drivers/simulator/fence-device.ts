/** A device that shuts nodes from outside: a power switch, the ports of bridges, or the way to the shared disks. */
import type { Scenario } from '../../src/drill/scenario.js';
import type { Ms } from '../../src/input.js';
import type { Cable } from './cable.js';
import type { Bridge, Port } from './bridge.js';
import type { Daemon } from './daemon.js';
import { powerOff, type Heal } from './power.js';
import type { World } from './wire.js';

type Plan = Scenario['topology']['fences'][string];

/** `lie`: says that it is done, and does nothing. */
export type FenceTrouble = { how: 'hang' | 'fail' | 'lie' } | { how: 'slow'; forMs: Ms };

/** What it can reach, by name; a port as `alpha.eth0`. */
interface Reach {
  world: World;
  hosts: ReadonlyMap<string, unknown>;
  daemons: ReadonlyMap<string, Daemon>;
  bridges: ReadonlyMap<string, Bridge>;
  ports: ReadonlyMap<string, Port>;
  boots: ReadonlyMap<string, () => void>;
}

export class FenceDevice {
  readonly #reach: Reach;
  readonly #plan: Plan;
  readonly #shut = new Map<string, Heal>();
  trouble: FenceTrouble | null = null;

  constructor(reach: Reach, plan: Plan) {
    this.#reach = reach;
    this.#plan = plan;
  }

  /** From the command to its end; null: it never ends by itself. */
  get tookMs(): Ms | null {
    if (this.trouble?.how === 'hang') return null;
    return this.#plan.takes + (this.trouble?.how === 'slow' ? this.trouble.forMs : 0);
  }

  /** Does it; the exit code. */
  act(action: string, node: string): number {
    const { trouble } = this;
    if (trouble?.how === 'fail' || !this.#reach.hosts.has(node)) return 1;
    if (trouble?.how === 'lie') return 0;
    if (action === 'off' || action === 'reboot') this.#close(node);
    if (action === 'on' || action === 'reboot') this.#open(node);
    return 0;
  }

  #close(node: string): void {
    if (this.#plan.shuts === 'power') {
      const daemon = this.#reach.daemons.get(node)!;
      // One that it shut before may have been switched on by hand.
      if (daemon.host.powered) this.#shut.set(node, powerOff(this.#reach.boots, daemon));
      return;
    }
    if (this.#shut.has(node)) return;
    if (this.#plan.shuts === 'storage') return void this.#shut.set(node, this.#reach.world.storage.cut(node));
    const cables = this.#cables(node);
    for (const cable of cables) cable.closed = true;
    this.#shut.set(node, () => {
      for (const cable of cables) cable.closed = false;
    });
  }

  #cables(node: string): Cable[] {
    const { switches } = this.#plan;
    const bridges = switches.length === 0 ? [...this.#reach.bridges.keys()] : switches;
    const ports = [...this.#reach.ports].filter(([name]) => name.startsWith(`${node}.`)).map(([, port]) => port);
    const closed = bridges.flatMap((name) => this.#reach.bridges.get(name)?.ports ?? []);
    return ports.filter((port) => closed.includes(port)).flatMap((port) => port.cable ?? []);
  }

  #open(node: string): void {
    this.#shut.get(node)?.();
    this.#shut.delete(node);
  }
}
