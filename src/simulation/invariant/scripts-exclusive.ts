import type { Action } from '../../action.js';
import type { Cluster } from '../../config/cluster.js';
import type { Input } from '../../input.js';
import { addressesOf, floatingOf } from '../../takeover/floating-address.js';
import type { Job } from '../../world.js';
import type { Node } from '../../node.js';
import type { Facts, Invariant, Told } from './invariant.js';
import { ShutNodes, targetOf } from './shut-nodes.js';

type JobState = Job['state'];

/** What a package may become. From halting there is no way back but by halted: a start beside a halt would run two at a time. */
const NEXT: Readonly<Record<JobState, readonly JobState[]>> = {
  halted: ['starting'],
  starting: ['running', 'halting', 'suspended', 'starting'],
  running: ['halting', 'suspended', 'running'],
  suspended: ['starting', 'halting'],
  halting: ['halted'],
};

/**
 * S11: one script of a package at a time; start only after halt, or lease end, and after the fence where one is configured. The commands of
 * programs are judged in `programs-in-order.ts`; here it is the jobs: each goes through its states in order, and none begins to start while
 * another node still answers for one of its addresses under a gate, or says that it has it and holds a lease. Of the programs
 * that are run, the fence agents: no node is shut and opened at one time, nor by two agents of one daemon. A lease of a node
 * that an agent has shut since the job began there is worth nothing (rule C6c); that it answers no more is still looked at, and
 * what it may start itself is in `shut-nodes.ts`. If it answers all the same, S1 tells.
 */
export class ScriptsExclusive implements Invariant {
  readonly name = 'S11';
  readonly #facts: Facts;
  /** `alpha web` → as its daemon said last. Absent: a recording begins in the middle of its run, and it has said nothing yet. */
  readonly #jobs = new Map<string, JobState>();
  /** Node → id of a program that it runs → the node that this shuts or opens. */
  readonly #agents = new Map<string, Map<string, string>>();
  readonly #shut: ShutNodes;
  /** Node → how often it had lost its power when its daemon started. Its jobs end with the next time. */
  readonly #powerLosses = new Map<string, number>();
  /** Node → the cluster file that its daemon runs, or ran last. */
  readonly #clusters = new Map<string, Cluster>();

  constructor(facts: Facts) {
    this.#facts = facts;
    this.#shut = new ShutNodes(facts);
  }

  /** A package that has left the cluster file, or is new in it, has no job. */
  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind !== 'file-taken') return;
    for (const { name } of [...machine.cluster.packages, ...input.cluster.packages])
      if (![machine, input].every(({ cluster }) => cluster.packages.some((one) => one.name === name)))
        this.#jobs.set(`${node} ${name}`, 'halted');
  }

  stepped(node: string, input: Input, actions: readonly Action[], machine: Node): void {
    if (input.kind === 'started' || input.kind === 'file-taken') this.#clusters.set(node, machine.cluster);
    if (input.kind === 'started') {
      this.#agents.set(node, new Map());
      this.#powerLosses.set(node, this.#facts.host(node).powerLosses);
      for (const { name } of [...this.#facts.cluster.packages, ...machine.cluster.packages])
        this.#jobs.set(`${node} ${name}`, 'halted');
    }
    if (input.kind === 'agent-exited') this.#agents.get(node)?.delete(input.id);
    for (const action of actions) if (action.kind === 'run-agent') this.#run(node, action);
    this.#shut.stepped(node, input, actions);
  }

  #run(node: string, action: Extract<Action, { kind: 'run-agent' }>): void {
    const target = targetOf(action);
    if (target === null) return;
    const running = this.#agents.get(node) ?? new Map<string, string>();
    this.#agents.set(node, running);
    for (const [other, busy] of running)
      if (busy === target) this.#facts.violated('S11', `${node} runs ${action.id} on ${target} beside ${other}`);
    running.set(action.id, target);
  }

  journalled({ event, node, package: name = '', from, to, cause }: Told, machine: Node): void {
    if (event !== 'package' || to === undefined) return;
    const key = `${node} ${name}`;
    const was = this.#jobs.get(key) ?? (from as JobState | undefined) ?? 'halted';
    const is = to as JobState;
    if (from !== undefined && from !== was)
      this.#facts.violated('S11', `${node} says that ${name} was ${from}, and it had been ${was}`);
    if (was !== is && !NEXT[was].includes(is))
      this.#facts.violated('S11', `${name} on ${node} goes from ${was} to ${is}: ${cause}`);
    this.#jobs.set(key, is);
    if (is !== 'starting' || was === 'starting') return;
    if (this.#shut.mayGoOn(node)) return;
    this.#shut.forget(node);
    this.#mayStart(node, name, machine);
  }

  #knows(node: string, address: string): boolean {
    return floatingOf(this.#clusters.get(node) ?? this.#facts.cluster, address) !== undefined;
  }

  /** An address that the document bars waits for its former holder (F4): S1 tells if it does not. */
  #mayStart(node: string, name: string, { cluster, state }: Node): void {
    const { nodes } = this.#facts;
    const barred = state.membership.record.document?.file?.barred ?? [];
    if (cluster.quorum === 'none' || cluster.fence !== 'gate') return;
    const addresses = addressesOf(cluster, name)
      .map(({ prefix }) => prefix.address)
      .filter((address) => !barred.includes(address));
    for (const other of nodes) {
      const host = this.#facts.host(other);
      if (other === node || !host.gateStands) continue;
      const answered = addresses.find((address) => this.#facts.answering(address).includes(other));
      if (answered !== undefined)
        this.#facts.violated('S11', `${node} starts ${name} while ${other} answers for ${answered}`);
      if (this.#shut.has(other) || host.powerLosses > (this.#powerLosses.get(other) ?? Infinity)) continue;
      const job = this.#jobs.get(`${other} ${name}`) ?? 'halted';
      // A gate under another cluster file lets pass what it does not know.
      const speaks = addresses.some((address) => host.lets(address) && this.#knows(other, address));
      if (speaks && (job === 'starting' || job === 'running' || job === 'halting'))
        this.#facts.violated('S11', `${node} starts ${name}, which is ${job} on ${other} under a lease`);
    }
  }
}
