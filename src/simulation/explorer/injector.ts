/**
 * Applies generated injections. It replaces placeholders with node names, skips injections that no longer apply, and
 * records what was actually done.
 */

import { formatOperatorCommand } from '../../../drivers/scenario/operate.js';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Ms } from '../../base/time.js';
import type { MembershipState } from '../../core/membership/membership.js';
import { ANY_RUNNING_NODE, COORDINATOR_PLACEHOLDER, PACKAGE_OWNER_PLACEHOLDER } from './fault-kinds.js';
import type { Injection } from './injection.js';
import {
  hasUnrepairableArbiterBlock,
  isSafeToEraseArbiter,
  isSafeToInjectDiskLoss,
  isSafeToCorruptArbiterBlock,
} from './losses.js';
import type { RecordedStep } from './recorded-scenario.js';
import type { NodePlaceholderAssignment } from './role-assignment.js';
import type { GeneratedCluster } from './topology.js';

const UNPLUGGED_MS: Ms = 100;

export class FaultInjector {
  readonly #lab: SimulatorLab;
  readonly #generated: GeneratedCluster;
  readonly #roles: NodePlaceholderAssignment;
  readonly #acts: RecordedStep[] = [];
  /** Maps each active fault to the number of its injection. */
  readonly #activeFaults = new Map<string, number>();
  #due: { at: number; fault: string }[] = [];
  #injectionCount = 0;

  constructor(lab: SimulatorLab, generated: GeneratedCluster, roles: NodePlaceholderAssignment) {
    this.#lab = lab;
    this.#generated = generated;
    this.#roles = roles;
  }

  /** All executed steps in chronological order. Run as a scenario, they reproduce this run. */
  get acts(): readonly RecordedStep[] {
    return [...this.#acts].sort((a, b) => a.at - b.at);
  }

  /** The time at which the next heal is due. */
  get dueAt(): number {
    return Math.min(Infinity, ...this.#due.map(({ at }) => at));
  }

  async healDue(): Promise<void> {
    const now = this.#lab.now();
    const due = this.#due.filter(({ at }) => at <= now).sort((a, b) => a.at - b.at);
    this.#due = this.#due.filter(({ at }) => at > now);
    for (const { fault } of due) await this.#heal(fault);
  }

  async healAll(): Promise<void> {
    this.#due = [];
    for (const fault of [...this.#activeFaults.keys()]) await this.#heal(fault);
  }

  async inject(injection: Injection): Promise<void> {
    switch (injection.do) {
      case 'ask': {
        const node = this.#resolveNames(injection.node);
        if (this.#lab.network.daemons.get(node)!.awake) {
          this.ask(node, formatOperatorCommand(this.#roles.resolveRequest(injection.request)));
        }
        return;
      }
      case 'await':
        return;
      case 'command':
        return this.ask(this.#resolveNames(injection.node), injection.command);
      case 'slow-disk':
        return this.#inflict(`disk-slow ${this.#resolveNames(injection.node)} ${injection.times}`, Infinity);
      case 'inflict': {
        const fault = this.#resolveFault(injection.fault);
        const isApplicable = fault !== null && (injection.evenIfOff === true || this.#isApplicable(fault));
        if (isApplicable) await this.#inflict(fault, injection.healAfterMs);
      }
    }
  }

  ask(node: string, command: string): void {
    this.#lab.startCommand(node, command.split(' '));
    this.#note({ ask: `${node}: ${command}` }, ++this.#injectionCount);
  }

  /**
   * Power-cycles each node that is off and that `baton node unfence` cannot power on, because there is no coordinator
   * or a package is still assigned to the node.
   */
  async powerOnManually(names: readonly string[]): Promise<void> {
    const { hosts } = this.#lab.network;
    const placements = this.#coordinatorState()?.record.document?.placements;
    const isStuck = (name: string): boolean =>
      placements === undefined || Object.values(placements).some(({ node }) => node === name);
    for (const name of names) {
      if (!hosts.get(name)!.powered && isStuck(name)) await this.#inflict(`power-off ${name}`, UNPLUGGED_MS);
    }
  }

  /**
   * Re-enables the switch ports of fenced nodes, as an administrator would. Normally only a coordinator unfences a
   * node. But if one node is fenced by its switch ports and another has lost its state directory, there may be no
   * majority to elect one. The manual calls for this step in that case only.
   */
  openPortsByHand(names: readonly string[]): void {
    const { daemons, fences } = this.#lab.network;
    const hasLostState = [...daemons.values()].some(({ node }) => node?.state.membership.record.document === null);
    if (this.#coordinatorState() !== undefined || !hasLostState) return;
    for (const device of fences.values()) for (const name of names) device.openPortsByHand(name);
  }

  /**
   * Resets each node that has an unclean package (one whose programs baton cannot confirm to have stopped), as the
   * alarm tells the operator to do.
   */
  async resetUnclean(): Promise<void> {
    for (const [name, { node }] of this.#lab.network.daemons) {
      if (Object.values(node?.state.jobs ?? {}).some(({ isUnclean }) => isUnclean)) {
        await this.#inflict(`power-off ${name}`, UNPLUGGED_MS);
      }
    }
  }

  /**
   * Runs `package reset-failed`, as an operator would, for each package that is banned from a node because it failed
   * there. The alarm stays until then.
   */
  async liftBans(): Promise<void> {
    const jobs = [...this.#lab.network.daemons.values()].flatMap(({ node }) => Object.entries(node?.state.jobs ?? {}));
    for (const name of new Set(jobs.flatMap(([name, { failure }]) => (failure === 'here' ? [name] : [])))) {
      await this.inject({
        at: this.#lab.now(),
        do: 'command',
        node: ANY_RUNNING_NODE,
        command: `package reset-failed ${name}`,
      });
    }
  }

  /** Simulates `baton arbiter init --force` in the case where the manual calls for it. */
  async reinitializeArbiterDisk(): Promise<void> {
    const { network } = this.#lab;
    if (hasUnrepairableArbiterBlock(network) && isSafeToEraseArbiter(network)) {
      await this.#inflict('arbiter-forget', null);
    }
  }

  /**
   * Runs `node fenced` for each node that is off but that no fence agent could fence, as an operator would after
   * checking it.
   */
  async confirmFencedManually(names: readonly string[]): Promise<void> {
    const fences = this.#coordinatorState()?.fencing.nodes ?? {};
    for (const name of names) {
      const { does, failures, phase } = fences[name] ?? { does: 'fence', failures: 0, phase: 'done' };
      if (this.#lab.network.hosts.get(name)!.powered || does !== 'fence' || failures === 0 || phase === 'done') {
        continue;
      }
      await this.inject({
        at: this.#lab.now(),
        do: 'command',
        node: COORDINATOR_PLACEHOLDER,
        command: `node fenced ${name}`,
      });
    }
  }

  /** Returns the coordinator's membership state, or undefined if there is no coordinator. */
  #coordinatorState(): MembershipState | undefined {
    const all = [...this.#lab.network.daemons.values()].flatMap(({ node }) => node?.state.membership ?? []);
    return all.find(({ election }) => election.role === 'coordinator');
  }

  /** Records, as a scenario step, that a daemon was paused before its n-th action since the given time. */
  notePause(at: number, fault: string): void {
    this.#acts.push({ at, injectionId: ++this.#injectionCount, fault });
  }

  /**
   * Injects a fault. If `healAfterMs` is `Infinity`, it is healed with all others at the end. If it is null, the fault
   * ends by itself.
   */
  async #inflict(fault: string, healAfterMs: number | null): Promise<void> {
    if (this.#activeFaults.has(fault)) return;
    const parsed = parseFault(fault);
    await this.#lab.injectFault(parsed);
    const injectionId = ++this.#injectionCount;
    this.#note({ fault }, injectionId);
    if (healAfterMs === null) {
      this.#lab.forget(parsed);
      return;
    }
    this.#activeFaults.set(fault, injectionId);
    if (healAfterMs !== Infinity) this.#due.push({ at: Math.round(this.#lab.now() + healAfterMs), fault });
  }

  async #heal(fault: string): Promise<void> {
    const injectionId = this.#activeFaults.get(fault);
    if (injectionId === undefined) return;
    this.#activeFaults.delete(fault);
    await this.#lab.clearFault(parseFault(fault));
    this.#note({ heal: fault }, injectionId);
  }

  #note(act: Pick<RecordedStep, 'fault' | 'heal' | 'ask'>, injectionId: number): void {
    this.#acts.push({ at: Math.round(this.#lab.now()), injectionId, ...act });
  }

  #resolveNames(text: string): string {
    const { daemons } = this.#lab.network;
    const leader = [...daemons.values()].find(
      (daemon) => daemon.node?.state.membership.election.role === 'coordinator',
    );
    const [holder] = this.#lab.watcher.answering(this.#generated.addresses[0]!);
    const awake = this.#generated.nodes.find((name) => daemons.get(name)!.awake);
    return this.#roles
      .resolveText(text)
      .replace(ANY_RUNNING_NODE, awake ?? this.#generated.nodes[0]!)
      .replace(COORDINATOR_PLACEHOLDER, leader?.host.name ?? this.#generated.nodes[0]!)
      .replace(PACKAGE_OWNER_PLACEHOLDER, holder ?? this.#generated.nodes.at(-1)!);
  }

  /** Replaces the placeholders in a fault. Returns null if the result is meaningless, such as a node blocking itself. */
  #resolveFault(template: string): string | null {
    const fault = this.#resolveNames(template);
    const [verb, first, second] = fault.split(' ');
    if (verb === 'block' && first === second) return null;
    if (verb !== 'isolate') return fault;
    const others = [
      ...this.#generated.nodes.filter((name) => name !== first),
      ...(this.#generated.hasArbiter ? ['arbiter'] : []),
    ];
    return others.length === 0 ? null : `split ${first}|${others.join(',')}`;
  }

  /** Returns whether the fault applies now. It does not if the host has no power or the address is absent, for example. */
  #isApplicable(fault: string): boolean {
    const [verb = '', where = '', what = ''] = fault.split(' ');
    const { network } = this.#lab;
    const host = network.hosts.get(where.split('.')[0]!);
    if (host && !host.powered) return false;
    if (verb === 'disk-lost' || verb === 'disk-torn') return isSafeToInjectDiskLoss(network, where);
    if (verb === 'arbiter-torn') return isSafeToCorruptArbiterBlock(network, where);
    if (verb === 'arbiter-forget') return network.sharedDisk === null && isSafeToEraseArbiter(network);
    if (verb === 'restart') return network.daemons.get(where)!.runs;
    return verb !== 'remove-address' || host?.owns(what) === true;
  }
}
