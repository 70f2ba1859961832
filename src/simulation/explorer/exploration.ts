/**
 * Explores one seed: it simulates a generated cluster, injects generated faults, and checks the invariants after every
 * change. It then heals enough nodes to serve, and the cluster must reach a steady state within a time limit.
 *
 *   seed ─▶ topology, schedule ─▶ injector ─▶ simulator ──▶ invariants ─▶ report
 *                                    └─▶ executed steps ─▶ an equivalent scenario
 */

import { createHash } from 'node:crypto';
import { getNamedConfig, scenarioAfterConfigChange } from '../../../drivers/scenario/floating.js';
import { parseFault, type Scenario } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { Random } from '../../../drivers/simulator/random.js';
import type { Ms } from '../../base/time.js';
import { findConvergenceProblems } from '../invariant/convergence.js';
import { SimulatedClusterFacts } from '../invariant/scene.js';
import type { Violation } from '../report.js';
import { ANY_RUNNING_NODE } from './fault-kinds.js';
import type { Injection } from './injection.js';
import { FaultInjector } from './injector.js';
import type { RecordedScenario } from './recorded-scenario.js';
import {
  CLEANUP_AT_MS,
  lossAlarmClearsMs,
  MANUAL_RECOVERY_AT_MS,
  chooseSurvivors,
  finishKeyRotationSteps,
  convergenceTimeoutMs,
  primaryNicFailbackCommands,
  operatorRecoveryCommands,
  nicUnlockCommands,
  isKeyRotationStep,
} from './recovery.js';
import { RelayStepTracker, type RelayStep } from './relay-steps.js';
import { NodePlaceholderAssignment } from './role-assignment.js';
import { generateSchedule, type InjectionSchedule } from './schedule.js';
import { strategyForSeed, generateWithStrategy } from './strategy-registry.js';
import { generateCluster, type GeneratedCluster } from './topology.js';

export interface SeedReport {
  seed: number;
  traceHash: string;
  simulatedMs: Ms;
  violations: Violation[];
}

export interface ExploredSeed extends SeedReport {
  /** The generated cluster and schedule, followed by the full trace of the run. */
  text: string;
  story: RecordedScenario;
}

const CHECK_INTERVAL_MS: Ms = 500;
/** The time for which the steady state must last. */
const STABLE_FOR_MS: Ms = 2000;
/**
 * The times after the last fault is healed at which a simulated operator confirms that the dead nodes are powered off.
 * There are two attempts, because a fence agent that is still running takes time to fail.
 */
const CONFIRM_FENCED_AT_MS: readonly Ms[] = [12_000, 25_000];
/** The time from which mild network noise must cause no failover. Startup is over by then. */
const MILD_FROM_MS: Ms = 7900;
/** Every nth seed also computes the skipped evaluations (rule S23), which makes it about twice as slow. */
const SHORTCUTS_CHECKED_EVERY = 20;
/** One seed in this many runs all rounds of cleanup even in a steady state, to find faults that take long to show. */
const FULL_RECOVERY_EVERY = 20;

/**
 * Runs the random simulation for one seed with the given fault injection strategy. If none is given, the seed
 * determines whether a strategy is used.
 */
export async function exploreSeed(seed: number, aim = strategyForSeed(seed)): Promise<ExploredSeed> {
  if (aim !== null) {
    const { generated, schedule } = generateWithStrategy(aim, seed);
    return new Exploration(seed, generated, schedule).run();
  }
  const generated = generateCluster(seed);
  return new Exploration(seed, generated, generateSchedule(seed, generated)).run();
}

class Exploration {
  readonly #lab: SimulatorLab;
  readonly #seed: number;
  readonly #generated: GeneratedCluster;
  readonly #schedule: InjectionSchedule;
  readonly #scenario: Scenario;
  readonly #injector: FaultInjector;
  readonly #random: Random;
  readonly #pauses: Random;
  readonly #effects = new Map<string, { since: Ms; count: number }>();
  readonly #violations: Violation[] = [];
  /** A wrong report does not end the run, because a wrong move may follow it. */
  #hasFailed = false;
  readonly #relaySteps = new RelayStepTracker();
  #scene: SimulatedClusterFacts | null = null;
  #steadyState: RecordedScenario['peace'] = null;
  /** Whether processes may be paused, which is the case from the start of the scenario until the last heal. */
  #isInjectingFaults = false;

  constructor(seed: number, generated: GeneratedCluster, schedule: InjectionSchedule) {
    this.#seed = seed;
    this.#generated = generated;
    this.#schedule = schedule;
    this.#random = new Random(seed).stream('ending');
    this.#pauses = new Random(seed).stream('pauses');
    this.#scenario = {
      ...generated.scenario,
      world: { seed, start: schedule.startsTogether ? 'together' : 'in-turn' },
      before: Object.entries(schedule.driftPpm).flatMap(([name, ppm]) => (ppm === 0 ? [] : [`drift ${name} ${ppm}`])),
      always: {
        ...generated.scenario.always,
        checkShortcuts: seed % SHORTCUTS_CHECKED_EVERY === 0,
        ...(schedule.isMild && { mildFrom: schedule.mildFromMs ?? MILD_FROM_MS }),
      },
    };
    this.#lab = new SimulatorLab({
      seed,
      pauseMs: (node, where) => this.#pauseMs(node, where),
      stepped: (node, _input, actions) => this.#relaySteps.stepped(node, actions),
    });
    this.#injector = new FaultInjector(this.#lab, generated, new NodePlaceholderAssignment(this.#lab, generated));
  }

  async run(): Promise<ExploredSeed> {
    try {
      await this.#setUp();
      let waitedMs = 0;
      for (const injection of this.#schedule.injections) {
        await this.#runUntil(Math.round(injection.at) + waitedMs);
        if (this.#hasFailed) break;
        if (injection.do === 'await') waitedMs += await this.#awaitStep(injection.step, injection.withinMs);
        else await this.#injector.inject(injection);
      }
      if (!this.#hasFailed) await this.#runUntil(Math.ceil(this.#schedule.endsAt) + waitedMs);
      const endedAt = this.#scene!.now();
      while (!this.#hasFailed && this.#schedule.awaitsLiveness && this.#scene!.invariants.isWaiting(endedAt)) {
        await this.#runUntil(Math.round(this.#lab.now()) + CHECK_INTERVAL_MS);
      }
      if (!this.#hasFailed) await this.#recover();
    } catch (error) {
      this.#violated('crash', error instanceof Error ? (error.stack ?? error.message) : String(error));
    }
    return this.#report();
  }

  #violated(invariant: string, text: string, kind?: 'report'): void {
    const isReport = kind === 'report';
    this.#hasFailed ||= !isReport;
    if (this.#violations.length < (isReport ? 5 : 10)) {
      this.#violations.push({ invariant, at: this.#lab.now(), text, ...(isReport && { isReport }) });
    }
  }

  async #setUp(): Promise<void> {
    const lab = this.#lab;
    await lab.build(this.#scenario);
    if (
      this.#schedule.injections.some((injection) => injection.do === 'inflict' && injection.fault.startsWith('replay'))
    ) {
      for (const bridge of lab.network.bridges.values()) bridge.record();
    }
    const onViolation = this.#violated.bind(this);
    const { checkShortcuts } = this.#scenario.always;
    this.#scene = new SimulatedClusterFacts(lab, onViolation, { mild: this.#schedule.isMild, checkShortcuts });
    for (const fault of this.#scenario.before) await lab.injectFault(parseFault(fault));
    for (const name of this.#generated.nodes) await lab.startDaemon(name);
    lab.begin();
    this.#isInjectingFaults = true;
  }

  /** Runs the simulation until the given time and heals faults when they are due. It stops early on a violation. */
  async #runUntil(at: Ms): Promise<void> {
    const mildFrom = this.#schedule.mildFromMs ?? MILD_FROM_MS;
    while (!this.#hasFailed) {
      const now = this.#lab.now();
      if (now >= mildFrom) this.#scene!.invariants.arm();
      await this.#injector.healDue();
      if (now >= at) return;
      await this.#lab.runUntil(
        Math.min(at, this.#injector.dueAt, now < mildFrom ? mildFrom : Infinity, now + CHECK_INTERVAL_MS),
      );
    }
  }

  /**
   * Runs the simulation until a daemon requests the step, and returns the time that passed. It advances by whole
   * milliseconds, so that the next injection can be written as a scenario step.
   */
  async #awaitStep(step: RelayStep, withinMs: Ms): Promise<Ms> {
    const from = Math.round(this.#lab.now());
    const { seen } = this.#relaySteps;
    seen.clear();
    let waitedMs = 0;
    while (!seen.has(step) && waitedMs < withinMs && !this.#hasFailed) await this.#runUntil(from + ++waitedMs);
    return waitedMs;
  }

  async #recover(): Promise<void> {
    this.#isInjectingFaults = false;
    const from = this.#lab.now();
    const core =
      this.#schedule.isMild || this.#schedule.healsAll
        ? this.#generated.nodes
        : chooseSurvivors(this.#random.stream('core'), this.#scene!.voterHistory, this.#schedule, this.#generated);
    const isWhole = core.length === this.#generated.nodes.length;
    await this.#injector.healAll();
    for (const name of this.#generated.nodes) {
      const fault = core.includes(name) ? `start ${name}` : `power-off ${name}`;
      await this.#inject(fault);
    }
    const withinMs = convergenceTimeoutMs(this.#scene!.cluster.timing.nodeTimeoutMs);
    this.#steadyState = { at: from, core, withinMs };
    let last = this.#recoveryInjections(from, core, isWhole);
    let isShortened = false;
    let stableSince: Ms | null = null;
    for (let at = from + CHECK_INTERVAL_MS; ; at += CHECK_INTERVAL_MS) {
      while (last[0] && last[0].at <= at) {
        await this.#runUntil(last[0].at);
        if (!this.#hasFailed) await this.#injector.inject(last.shift()!);
        else return;
      }
      await this.#runUntil(at);
      if (this.#hasFailed) return;
      await this.#injector.resetUnclean();
      if (at - from === MANUAL_RECOVERY_AT_MS) {
        await this.#injector.powerOnManually(core);
        this.#injector.openPortsByHand(core);
        await this.#injector.reinitializeArbiterDisk();
      }
      if (CONFIRM_FENCED_AT_MS.includes(at - from)) {
        await this.#injector.confirmFencedManually(this.#generated.nodes.filter((name) => !core.includes(name)));
      }
      const inForce = this.#activeScenario();
      const wrong = await findConvergenceProblems(
        this.#lab,
        inForce,
        core.filter((name) => name in inForce.topology.nodes),
      );
      // Clear the bans (marks on nodes where a program failed) only if the remaining problems are alarms or
      // disagreements between nodes (rule L3). Packages that are down have to come up without that help.
      if (wrong.length > 0 && wrong.every(({ name }) => name === 'L3')) await this.#injector.liftBans();
      stableSince = wrong.length > 0 ? null : (stableSince ?? at);
      const steadyForMs = at - (stableSince ?? Infinity);
      if (steadyForMs >= (this.#schedule.stableForMs ?? STABLE_FOR_MS)) {
        if (!isShortened && at - from >= CLEANUP_AT_MS[0]! && this.#maySkipCleanup(steadyForMs)) {
          isShortened = true;
          last = this.#finishRotationFrom(at, last);
        }
        if (last.length === 0) break;
      }
      if (stableSince === null && at - from >= withinMs) {
        this.#steadyState.withinMs =
          withinMs + (wrong.every((it) => it.isLossAlarm) ? lossAlarmClearsMs(this.#scene!.cluster) : 0);
        if (at - from < this.#steadyState.withinMs) continue;
        for (const { name, text } of wrong) this.#violated(name, text);
        return;
      }
    }
    this.#scene!.invariants.ended();
  }

  /** Returns whether a steady run may end before the later rounds of cleanup, which only repeat the first. */
  #maySkipCleanup(steadyForMs: Ms): boolean {
    // The remainder differs from that of the seeds with a twin, which are slow already.
    const isFull = this.#seed % FULL_RECOVERY_EVERY === FULL_RECOVERY_EVERY - 1;
    return !isFull && !this.#scene!.invariants.isWaiting(this.#scene!.now() - steadyForMs);
  }

  /** Returns the remaining steps of a key rotation, brought forward because no node is still to be recovered by hand. */
  #finishRotationFrom(at: Ms, remaining: readonly Injection[]): Injection[] {
    const steps = remaining.filter(isKeyRotationStep);
    return steps.map((step) => ({ ...step, at: at + 1 + step.at - steps[0]!.at }));
  }

  async #inject(fault: string): Promise<void> {
    await this.#injector.inject({ at: this.#lab.now(), do: 'inflict', fault, healAfterMs: null });
  }

  /**
   * Returns the operator actions of the recovery phase in chronological order. There are none if nothing needs cleaning
   * up.
   */
  #recoveryInjections(from: Ms, core: readonly string[], isWhole: boolean): Injection[] {
    const at = (after: Ms): Ms => from + after;
    const command = (after: Ms, node: string, words: string): Injection => ({
      at: at(after),
      do: 'command',
      node,
      command: words,
    });
    const injections = [
      ...operatorRecoveryCommands(this.#schedule, this.#generated, core).map((step) =>
        command(step.after, ANY_RUNNING_NODE, step.command),
      ),
      ...primaryNicFailbackCommands(this.#schedule, this.#generated, core).map((step) =>
        command(step.after, step.node, step.command),
      ),
      ...nicUnlockCommands(this.#schedule, core).map((one) => command(one.after, one.node, one.command)),
      ...(isWhole ? finishKeyRotationSteps(this.#schedule, this.#generated) : []).map(
        ({ after, fault, command: words }): Injection =>
          fault === undefined
            ? command(after, this.#generated.nodes[0]!, words!)
            : { at: at(after), do: 'inflict', fault, healAfterMs: null },
      ),
      ...this.#newFiles(from, core),
    ];
    return injections.sort((a, b) => a.at - b.at);
  }

  /**
   * Returns the scenario with the configuration that is now active, and its nodes. Every generated configuration
   * contains the first node.
   */
  #activeScenario(): Scenario {
    const scenario = this.#scenario;
    if (!this.#lab.appliesFiles) return this.#hasNewFile ? scenarioAfterConfigChange(scenario) : scenario;
    const name = this.#lab.appliedAt(this.#generated.nodes[0]!);
    const cluster = name === null ? scenario.cluster : getNamedConfig(scenario, name);
    const nodes = Object.entries(scenario.topology.nodes).filter(([node]) => node in (cluster['nodes'] as object));
    return { ...scenario, cluster, topology: { ...scenario.topology, nodes: Object.fromEntries(nodes) } };
  }

  get #hasNewFile(): boolean {
    return this.#injector.acts.some(({ fault }) => fault?.startsWith('new-file'));
  }

  /** Installs the later configuration file on all surviving nodes if some nodes already have it. */
  #newFiles(from: Ms, core: readonly string[]): Injection[] {
    if (!this.#hasNewFile) return [];
    return core.flatMap((name): Injection[] => [
      { at: from + 800, do: 'inflict', fault: `new-file ${name}`, healAfterMs: null, evenIfOff: true },
      { at: from + 800, do: 'inflict', fault: `restart ${name}`, healAfterMs: null },
    ]);
  }

  /**
   * Returns a random time for which to pause the daemon before its next action, or 0. Actions are counted from the
   * preceding whole millisecond, so that the pause can be written as a scenario step.
   */
  #pauseMs(node: string, where: 'effect' | 'gate'): Ms {
    const { chance, maxMs } = this.#schedule.pauses[where];
    const now = this.#lab.now();
    if (chance === 0 || !this.#isInjectingFaults) return 0;
    const key = `${node} ${where}`;
    const since = Math.ceil(now) - 1;
    const before = this.#effects.get(key);
    const count = before?.since === since ? before.count + 1 : 1;
    this.#effects.set(key, { since, count });
    if (this.#pauses.unit() >= chance) return 0;
    const forMs = Math.max(1, Math.round(maxMs * this.#pauses.unit() ** 2));
    this.#injector.notePause(since, `pause ${node} ${where} ${count} ${forMs}ms`);
    return forMs;
  }

  #report(): ExploredSeed {
    const trace = this.#lab.trace();
    const { topology, cluster } = this.#scenario;
    const story: RecordedScenario = {
      scenario: this.#scenario,
      acts: this.#injector.acts,
      peace: this.#steadyState,
      until: Math.ceil(this.#lab.now()),
    };
    const inputs = [
      { topology, cluster },
      { ...this.#schedule, injections: undefined },
    ].map((one) => JSON.stringify(one));
    return {
      seed: this.#seed,
      traceHash: createHash('sha256').update(trace).digest('hex').slice(0, 16),
      simulatedMs: this.#lab.now(),
      violations: this.#violations,
      text: [...inputs, trace].join('\n'),
      story,
    };
  }
}
