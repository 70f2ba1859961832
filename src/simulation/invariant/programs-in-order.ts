import type { SimulatedKeeper } from '../../../drivers/simulator/keeper.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Action, RunProgram } from '../../action.js';
import type { Package } from '../../config/cluster.js';
import type { Input, Ms, ProgramRun } from '../../input.js';
import { isProgram, packagesWithPrograms, programsMs } from '../../package/programs.js';
import { addressesOf } from '../../takeover/floating-address.js';
import type { Facts, Invariant, Told } from './invariant.js';

/** Of `nodeTimeout`: so long after the last blow every node knows what it may run. */
const SETTLED_TIMEOUTS = 5;

const hasEnded = ({ kind, isBegun, outcome }: ProgramRun): boolean =>
  outcome !== null || (kind === 'service' && isBegun);

/**
 * S11 for programs, by what the keepers really run: one command of a package at a time; programs start in their order, each only
 * after its halt, and halt in the reverse; the gate opens when they run. In a calm world none starts while the package has a
 * process on another node. L6: none is restarted more often than the cluster file allows.
 */
export class ProgramsInOrder implements Invariant {
  readonly name = 'S11';
  readonly #facts: Facts;
  readonly #lab: SimulatorLab;
  /** `alpha 0 web 1f2e3d4c`, with the number of the boot: programs whose halt has not run since their start. */
  readonly #unhalted = new Set<string>();
  /** `alpha web` → program → when it was restarted, since the package began to start there. */
  readonly #restarts = new Map<string, Record<string, Ms[]>>();
  /** Node → addresses of its last order to the gate. */
  readonly #opened = new Map<string, readonly string[]>();

  constructor(facts: Facts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    for (const node of facts.nodes) this.#keeper(node).onRun = (action) => this.#run(node, action);
  }

  journalled({ event, node, package: name, to }: Told): void {
    if (event === 'package' && to === 'starting') this.#restarts.delete(`${node} ${name}`);
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    // Without its record a program is looked for, and not halted.
    if (input.kind === 'started' && input.runs === undefined)
      for (const key of this.#unhalted) if (key.startsWith(`${node} `)) this.#unhalted.delete(key);
    for (const action of actions) if (action.kind === 'write-gate') this.#open(node, action.held);
  }

  #open(node: string, held: readonly string[]): void {
    const before = this.#opened.get(node) ?? [];
    this.#opened.set(node, held);
    const { cluster } = this.#lab.network.daemons.get(node)!.node!.options;
    for (const one of packagesWithPrograms(cluster)) {
      const [address] = addressesOf(cluster, one.name).map(({ prefix }) => prefix.address);
      if (one.answers === 'in-order' || !held.includes(address!) || before.includes(address!)) continue;
      // A gate that is slow may be told only when a program is being restarted already.
      if (!this.#isCalm(one)) continue;
      const started = this.#runsOf(node, one.name).filter((run) => run.does === 'start' && hasEnded(run));
      if (started.length < one.resources.filter((it) => isProgram(it) && !it.deferred).length)
        this.#facts.violated('S11', `${node} opens its gate to ${one.name} before its programs run`);
    }
  }

  #run(node: string, { run, environment }: RunProgram): void {
    const wrong = (text: string): void =>
      this.#facts.violated('S11', `${node} runs the ${run.does} of ${run.name} of ${run.package} ${text}`);
    const others = this.#runsOf(node, run.package);
    const busy = others.find((other) => !hasEnded(other));
    if (busy) wrong(`beside the ${busy.does} of ${busy.name}`);
    const key = `${node} ${this.#facts.host(node).powerLosses} ${run.package} ${run.program}`;
    const living = this.#keeper(node).living(run.package);
    if (run.does === 'halt') {
      this.#unhalted.delete(key);
      if (living.some(({ rank }) => rank > run.rank)) wrong('while one runs that was started after it');
    }
    // What is stale is seen gone without a halt.
    if (run.does === 'look' && !living.some(({ program }) => program === run.program)) this.#unhalted.delete(key);
    if (run.does !== 'start') return;
    if (this.#unhalted.has(key) || living.some(({ program }) => program === run.program)) wrong('before its halt');
    if (run.kind !== 'service') this.#unhalted.add(key);
    const { packages } = this.#lab.network.daemons.get(node)!.node!.cluster;
    const one = packages.find(({ name }) => name === run.package)!;
    const inOrder = one.resources.filter(isProgram).sort((a, b) => Number(a.deferred) - Number(b.deferred));
    if (inOrder[others.filter(({ does }) => does === 'start').length]?.id !== run.program) wrong('out of turn');
    const rival = this.#facts.nodes.find((other) => other !== node && this.#keeper(other).living(one.name).length > 0);
    // S14 judges exclusive ones: a node that is cut from the storage keeps its mount.
    if (rival !== undefined && !one.exclusive && !inOrder[0]!.warm && this.#isCalm(one))
      wrong(`while ${rival} has not halted it`);
    if (environment['BATON_REASON'] === 'restart') this.#restarted(node, one, run);
  }

  /** A program is restarted along with each one before it, and once more may be its first start. */
  #restarted(node: string, one: Package, run: ProgramRun): void {
    const programs = one.resources.filter(isProgram);
    const most = programs.reduce((sum, { restarts }) => sum + restarts, 1);
    // Halts take their time, so starts may be closer to each other than the failures were that are counted.
    const withinMs = Math.min(...programs.map(({ restartWindowMs }) => restartWindowMs)) / 2;
    const known = this.#restarts.get(`${node} ${one.name}`) ?? {};
    this.#restarts.set(`${node} ${one.name}`, known);
    const now = this.#facts.now();
    const times = [...(known[run.program] ?? []).filter((at) => now - at < withinMs), now];
    known[run.program] = times;
    if (times.length > most)
      this.#facts.violated('L6', `${node} restarts ${run.name} of ${one.name} ${times.length} times`);
  }

  #isCalm(one: Package): boolean {
    const { cluster, nodes } = this.#facts;
    const since = this.#facts.now() - SETTLED_TIMEOUTS * cluster.timing.nodeTimeoutMs - programsMs(one);
    return this.#facts.calmSince() <= since && nodes.every((node) => this.#facts.host(node).awakeSince <= since);
  }

  #runsOf(node: string, name: string): ProgramRun[] {
    return this.#keeper(node).runs.filter((run) => run.package === name);
  }

  #keeper(node: string): SimulatedKeeper {
    return this.#lab.network.hosts.get(node)!.keeper;
  }
}
