import type { SimulatedKeeper } from '../../../drivers/simulator/host/keeper.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import { isProgram, packagesWithPrograms } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import type { Action, RunProgramAction } from '../../core/action.js';
import type { Input, ProgramRun } from '../../core/input.js';
import { maxMoveDelayFromProgramsMs } from '../../core/placement/programs.js';
import { floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import type { TrackedProgramRun } from '../../core/takeover/program/state.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';
import { relaySource } from './scripts-exclusive.js';

/** The time after the last fault by which every node knows what it may run, in units of `nodeTimeout`. */
const SETTLED_TIMEOUTS = 5;

const hasEnded = ({ kind, isBegun, outcome }: ProgramRun): boolean =>
  outcome !== null || (kind === 'service' && isBegun);

const isProbe = (run: TrackedProgramRun): boolean => run.isProbe === true;

const mayOverlap = (run: ProgramRun, other: ProgramRun): boolean =>
  isProbe(other) || (run.does === 'monitor' && other.does === 'monitor' && run.program !== other.program);

/**
 * Checks rule S11 against the commands that the process supervisors actually run. A package runs one command at a time,
 * except for probes and the monitors of different programs. Programs start in order, each only after it was stopped,
 * and stop in reverse order. The package's addresses are unblocked once they run. With no fault active, no program
 * starts while the package has a process on another node, except on the source node of a drain. Rule L6: no program is
 * restarted more often than configured.
 */
export class ProgramOrderInvariant implements Invariant {
  readonly name = 'S11';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  /**
   * The programs that have not been stopped since their start, keyed by node, boot number, package and program, such as
   * `alpha 0 web 1f2e3d4c`.
   */
  readonly #notStopped = new Set<string>();
  /**
   * Maps a node and package, such as `alpha web`, to the restart times of each program since the package began to start
   * there.
   */
  readonly #restarts = new Map<string, Record<string, Ms[]>>();
  /** Maps each node to the addresses that its daemon last asked its nftables rules to let through. */
  readonly #opened = new Map<string, readonly string[]>();

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    for (const node of facts.nodes) this.#keeper(node).onRun = (action) => this.#run(node, action);
  }

  journalled({ event, node, package: name, to }: NodeEvent): void {
    if (event === 'package' && to === 'starting') this.#restarts.delete(`${node} ${name}`);
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    // Forget the node's started programs if its daemon starts without saved state about them, because it then probes
    // whether they run instead of stopping them.
    if (input.kind === 'started' && input.runs === undefined) {
      for (const key of this.#notStopped) if (key.startsWith(`${node} `)) this.#notStopped.delete(key);
    }
    for (const action of actions) {
      if (action.kind !== 'write-gate') continue;
      const armed = (action.relays ?? []).flatMap(({ step, addresses }) => (step === 'armed' ? addresses : []));
      this.#open(node, [...action.held, ...armed]);
    }
  }

  #open(node: string, held: readonly string[]): void {
    const before = this.#opened.get(node) ?? [];
    this.#opened.set(node, held);
    const { cluster } = this.#lab.network.daemons.get(node)!.node!.options;
    for (const pkg of packagesWithPrograms(cluster)) {
      const [address] = floatingAddressesOfPackage(cluster, pkg.name).map(({ id }) => id);
      if (pkg.answers === 'in-order' || !held.includes(address!) || before.includes(address!)) continue;
      // Skip the check after recent faults, because a delayed request to unblock the addresses may come when a program
      // is already being restarted.
      if (!this.#isCalm(pkg)) continue;
      const started = this.#runsOf(node, pkg.name).filter((run) => run.does === 'start' && hasEnded(run));
      if (started.length < pkg.resources.filter((it) => isProgram(it) && !it.deferred).length) {
        this.#facts.violated(
          'S11',
          `${node} opened its gate for package ${pkg.name} before the package's programs were running`,
        );
      }
    }
  }

  #run(node: string, { run, environment }: RunProgramAction): void {
    const wrong = (text: string): void =>
      this.#facts.violated(
        'S11',
        `${node} ran the ${run.does} command of program ${run.name} in package ${run.package} ${text}`,
      );
    if (isProbe(run)) return;
    const others = this.#runsOf(node, run.package);
    const busy = others.find((other) => !hasEnded(other) && !mayOverlap(run, other));
    if (busy) wrong(`while the ${busy.does} command of ${busy.name} was still running`);
    const key = `${node} ${this.#facts.host(node).powerLosses} ${run.package} ${run.program}`;
    // Find the program instances that baton did not start. They are ignored here, because rule S18 (they must be
    // stopped or reported) has its own checker.
    const strays = this.#keeper(node).strays(run.package);
    const living = this.#keeper(node)
      .runningPrograms(run.package)
      .filter((it) => !strays.includes(it));
    if (run.does === 'halt') {
      this.#notStopped.delete(key);
      if (living.some(({ rank }) => rank > run.rank)) wrong('while a program that was started later was still running');
    }
    // A probe that finds the program no longer running counts as a stop, although no stop command was run.
    if (run.does === 'look' && !living.some(({ program }) => program === run.program)) this.#notStopped.delete(key);
    if (run.does !== 'start') return;
    if (this.#notStopped.has(key) || living.some(({ program }) => program === run.program)) {
      wrong('before the program was stopped');
    }
    if (run.kind !== 'service') this.#notStopped.add(key);
    const machine = this.#lab.network.daemons.get(node)!.node!;
    const pkg = machine.cluster.packages.find(({ name }) => name === run.package)!;
    const inOrder = pkg.resources.filter(isProgram).sort((a, b) => Number(a.deferred) - Number(b.deferred));
    if (inOrder[others.filter(({ does }) => does === 'start').length]?.id !== run.program) wrong('in the wrong order');
    const draining = pkg.drainMs === undefined ? undefined : relaySource(machine, pkg.name);
    const otherNode = this.#facts.nodes.find(
      (other) => other !== node && other !== draining && this.#keeper(other).runningPrograms(pkg.name).length > 0,
    );
    // Exclusive packages are exempt here, because a node that is cut off from the storage keeps its mount. Rule S14 (no
    // disk is mounted on two nodes) covers them.
    if (otherNode !== undefined && !pkg.exclusive && !inOrder[0]!.warm && this.#isCalm(pkg)) {
      wrong(`before ${otherNode} had stopped the program`);
    }
    if (environment['BATON_REASON'] === 'restart') this.#restarted(node, pkg, run);
  }

  /**
   * Checks that a program is not restarted too often. The limit is the sum of all programs' `restarts`, because a
   * program also restarts whenever an earlier one does, plus one for its first start.
   */
  #restarted(node: string, pkg: Package, run: ProgramRun): void {
    const programs = pkg.resources.filter(isProgram);
    const most = programs.reduce((sum, { restarts }) => sum + restarts, 1);
    // Count starts over only half of the restart window. baton counts failures, and because stops take time, the starts
    // may be closer together than those failures.
    const withinMs = Math.min(...programs.map(({ restartWindowMs }) => restartWindowMs)) / 2;
    const known = this.#restarts.getOrInsert(`${node} ${pkg.name}`, {});
    const now = this.#facts.now();
    const times = [...(known[run.program] ?? []).filter((at) => now - at < withinMs), now];
    known[run.program] = times;
    if (times.length > most) {
      this.#facts.violated(
        'L6',
        `${node} restarted program ${run.name} of package ${pkg.name} ${times.length} times, which is more than allowed`,
      );
    }
  }

  #isCalm(pkg: Package): boolean {
    const { cluster, nodes } = this.#facts;
    const since = this.#facts.now() - SETTLED_TIMEOUTS * cluster.timing.nodeTimeoutMs - maxMoveDelayFromProgramsMs(pkg);
    return this.#facts.calmSince() <= since && nodes.every((node) => this.#facts.host(node).awakeSince <= since);
  }

  #runsOf(node: string, name: string): ProgramRun[] {
    return this.#keeper(node).runs.filter((run) => run.package === name);
  }

  #keeper(node: string): SimulatedKeeper {
    return this.#lab.network.hosts.get(node)!.keeper;
  }
}
