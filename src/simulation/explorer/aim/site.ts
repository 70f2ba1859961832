/** Generates a small cluster, and collects the steps of an operator's procedure on it, one after another. */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { ARBITER } from '../../invariant/voter-conditions.js';
import { ANY_RUNNING_NODE } from '../fault-kinds.js';
import type { Injection } from '../injection.js';
import { chance, pick, pickWeighted } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  ONE_PACKAGE,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

/** A timing with few frames per second and short timeouts, because the procedures wait for many of them. */
const TIMING = { poll: '1s', heartbeat: '120ms', nodeTimeout: '600ms', margin: '30ms' };
/** The time by which the packages run, and the voters are those that rule V1 calls for. */
const FIRST_STEP_MS: Ms = 2500;
/** The time from power-on until batond runs. */
export const START_MS: Ms = 850;
/** The time after which the invariants expect the voters to have followed the last change. */
export const VOTERS_SETTLE_MS: Ms = 5600;
/** The time in which rule L1 notices a package that stays down. */
export const SERVICE_DUE_MS: Ms = 6500;
/** The time from the stop of batond until the power is off. */
const SHUTDOWN_MS: Ms = 400;

const FILESYSTEM = {
  agent: 'ocf:heartbeat:Filesystem',
  parameters: { device: '/dev/db', directory: '/srv/db', fstype: 'ext4' },
};
const DATABASE = {
  addresses: ['10.77.0.110'],
  exclusive: true,
  resources: [{ ocf: { ...FILESYSTEM, every: '2s', timeout: '300ms' } }, { address: '10.77.0.110', net: 'public' }],
};

type FaultInjection = Extract<Injection, { do: 'inflict' }>;

interface SiteSpec {
  nodes?: number;
  onArbiterLoss?: 'surrender' | 'keep';
  isExclusive?: boolean;
  hasTieBreakerOnNode?: true;
}

export class Site {
  readonly nodes: readonly string[];
  /** The nodes, followed by the arbiter if there is one. */
  readonly voters: readonly string[];
  lastShutDown: string | null = null;
  readonly #generated: GeneratedCluster;
  readonly #injections: Injection[] = [];
  /** Maps each voter that is off to the fault that its boot heals. */
  readonly #off = new Map<string, FaultInjection>();
  #now: Ms = FIRST_STEP_MS;

  constructor(random: Random, spec: SiteSpec = {}) {
    const nodes = spec.nodes ?? pickWeighted(random, [[8, 2], [7, 3], [2, 4], [3, 5]]); // prettier-ignore
    const hasArbiter = !spec.hasTieBreakerOnNode && chance(random, nodes === 2 ? 1 : nodes === 4 ? 0.6 : 0.2);
    this.#generated = buildClusterFromSpec('procedure', {
      nodes,
      ...(hasArbiter && { arbiter: pick(random, ['etcd', 'disk'] as const) }),
      hasTieBreakerOnNode: !hasArbiter && (spec.hasTieBreakerOnNode ?? chance(random.stream('tie-breaker'), 0.3)),
      quorum: { onArbiterLoss: spec.onArbiterLoss ?? pick(random, ['surrender', 'keep']) },
      timing: TIMING,
      packages:
        (spec.isExclusive ?? chance(random, 0.5))
          ? { db: DATABASE, ...(chance(random, 0.4) && ONE_PACKAGE) }
          : ONE_PACKAGE,
    });
    this.nodes = this.#generated.nodes;
    this.voters = hasArbiter ? [...this.nodes, ARBITER] : this.nodes;
  }

  get running(): string[] {
    return this.voters.filter((name) => !this.#off.has(name));
  }

  get off(): string[] {
    return this.voters.filter((name) => this.#off.has(name));
  }

  wait(forMs: Ms): this {
    this.#now += Math.round(forMs);
    return this;
  }

  inject(fault: string, healAfterMs: Ms | null = null): this {
    this.#injections.push({ at: this.#now, do: 'inflict', fault, healAfterMs, evenIfOff: true });
    return this;
  }

  command(command: string, node = ANY_RUNNING_NODE): this {
    this.#injections.push({ at: this.#now, do: 'command', node, command });
    return this;
  }

  powerOff(name: string, afterMs: Ms = 0): this {
    const fault = name === ARBITER ? 'arbiter-off' : `power-off ${name}`;
    const injection: FaultInjection = {
      at: this.#now + afterMs,
      do: 'inflict',
      fault,
      healAfterMs: FAULT_DURATION_UNTIL_RECOVERY_MS,
    };
    this.#injections.push(injection);
    this.#off.set(name, injection);
    return this;
  }

  shutDown(name: string): this {
    this.lastShutDown = name;
    return this.inject(`stop ${name}`).powerOff(name, SHUTDOWN_MS);
  }

  /** Powers the voter on, unless it runs already. */
  boot(name: string): this {
    const injection = this.#off.get(name);
    if (injection) injection.healAfterMs = Math.max(1, this.#now - injection.at);
    this.#off.delete(name);
    return this;
  }

  /** Runs `node fenced` for each node that is off, if an exclusive package may be waiting for it. */
  confirmFenced(): this {
    if (!this.#generated.packages.includes('db')) return this;
    for (const name of this.off) if (name !== ARBITER) this.command(`node fenced ${name}`).wait(100);
    return this;
  }

  /** Runs `node run` for each running node that was halted or removed. */
  endMaintenance(): this {
    const commands = this.#injections.flatMap((it) => (it.do === 'command' ? it.command : []));
    for (const name of this.running) {
      if (commands.includes(`node halt ${name}`) || commands.includes(`node remove ${name}`)) {
        this.command(`node run ${name}`).wait(100);
      }
    }
    return this;
  }

  /** Ends the procedure. The nodes that are off stay off, if the others must recover without them. */
  finish(): GeneratedClusterAndSchedule {
    const schedule = buildSchedule(this.#injections, {
      endsAt: this.#now + 100,
      survivors: this.running.filter((name) => name !== ARBITER),
      healsAll: false,
      awaitsLiveness: true,
      stableForMs: 1000,
    });
    return { generated: this.#generated, schedule };
  }
}
