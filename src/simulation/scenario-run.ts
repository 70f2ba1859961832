/**
 * Runs one scenario in the simulator or on the real kernel, and reports the result. It executes each step at its time,
 * checks expectations within their deadlines, and at the end checks the conditions that must hold throughout
 * (`always`).
 */

import { setImmediate } from 'node:timers/promises';
import type { OwnershipInterval, ScenarioTestEnvironment, ClientProbeReport } from '../../drivers/lab.js';
import { floatingAddresses, packageAddresses } from '../../drivers/scenario/floating.js';
import { FaultStateError } from '../../drivers/scenario/scenario-error.js';
import { faultsOf } from '../../drivers/scenario/scenario-faults.js';
import { describeScenarioLayout } from '../../drivers/scenario/scenario-layout.js';
import {
  parseFault,
  withinMsOf,
  type Fault,
  type Scenario,
  type ScenarioStep,
} from '../../drivers/scenario/scenario.js';
import { parseNodeCommand } from '../../drivers/scenario/step-command.js';
import type { SimulatorLab } from '../../drivers/simulator/lab.js';
import type { Ms } from '../base/time.js';
import { measureDowntime, totalLength, type PackageDowntime } from './downtime/downtime.js';
import { lengthOf, type Period } from './downtime/periods.js';
import { describeDowntimePeriod, formatMilliseconds } from './downtime/wording.js';
import {
  checkAlwaysConditions,
  checkInvariantsAfterRun,
  describeEventLogEntry,
  longestOutageMs,
  withoutStartupDowntime,
  type ExpectationContext,
} from './expectations.js';
import { SimulatedClusterFacts } from './invariant/scene.js';
import { describeSplitBrain } from './invariant/single-owner.js';
import { findConditionsAlreadyMet, judgeExpectation, type PendingExpectation } from './pending-expectation.js';
import {
  currentPackageOwners,
  type ScenarioFailure,
  type ScenarioReport,
  type ExpectationResult,
  type TimelineLine,
  type Violation,
} from './report.js';
import { runConditions } from './run-conditions.js';
import { StartupPingLossTracker } from './startup-pings.js';

export interface ScenarioRunOptions {
  /** The folder for the flight recordings of all daemons. If it is absent, no recordings are written. */
  record?: string;
  /** Called once all daemons are running, before the scenario's clock starts. */
  arrange?: (lab: ScenarioTestEnvironment) => Promise<void>;
  /** Called with each line of the timeline as it happens. */
  onLine?: (line: TimelineLine) => void;
  /** Called when an invariant is violated. An exception from this callback ends the run. */
  onViolated?: (violation: Violation) => void;
  /** Whether to check only for split brain while the scenario runs, instead of checking all invariants. */
  splitBrainOnly?: boolean;
  /** Called periodically once all steps and expectations are done. If it returns true, the run ends before `until`. */
  isOver?: () => boolean;
  /** The faults that stand for a failing check of a service that works, and so cause no downtime. */
  harmlessFaults?: readonly Fault[];
  signal?: AbortSignal;
}

/** A gap dates from the last reply, which precedes its cause. It becomes an outage after this time. */
const GAP_MIN_MS: Ms = 5;
/** The maximum number of invariant violations that are reported for one run. */
const VIOLATIONS_MAX = 10;
/** The interval at which pending expectations are checked, in scenario time. */
const CHECK_INTERVAL_MS = { simulator: 10, kernel: 40 };
/**
 * The longest uninterrupted wait, so that a cancellation is noticed promptly. The simulator needs no limit because it
 * uses virtual time.
 */
const WAIT_MAX_MS = { simulator: Infinity, kernel: 200 };
/** The interval at which `isOver` is called, in scenario time. */
const END_CHECK_INTERVAL_MS = 100;

export async function runScenario(
  scenario: Scenario,
  lab: ScenarioTestEnvironment,
  options: ScenarioRunOptions = {},
): Promise<ScenarioReport> {
  const startedAt = performance.now();
  const run = new ScenarioRun(scenario, lab, options);
  try {
    await run.prepare();
    await run.play();
    await run.conclude();
  } catch (error) {
    // After a cancellation, report its reason, because the error may only say that the lab's processes were terminated.
    const cause: unknown = options.signal?.aborted ? options.signal.reason : error;
    run.broken = cause instanceof Error ? cause.message : String(cause);
    run.failures.push({ code: cause instanceof FaultStateError ? 'fault-state' : 'error', text: run.broken });
  } finally {
    await lab.destroy();
  }
  return run.report(performance.now() - startedAt);
}

/** Returns whether the fault keeps the node's daemon from starting until it is healed. */
function isOff(fault: Fault): fault is Extract<Fault, { fault: 'power-off' | 'stop' | 'kill' }> {
  return fault.fault === 'power-off' || fault.fault === 'stop' || fault.fault === 'kill';
}

function describeStepAction({
  fault,
  heal,
  do: done,
  ask,
}: ScenarioStep): Pick<ScenarioReport['acts'][number], 'kind' | 'what' | 'label'> | null {
  if (fault !== undefined) return { kind: 'fault', what: fault, label: fault };
  if (heal !== undefined) return { kind: 'heal', what: heal, label: `heal: ${heal}` };
  const command = done ?? ask;
  return command === undefined ? null : { kind: 'do', what: command, label: command };
}

function describeJudgedStep({ label, isRepair }: PendingExpectation): string {
  return isRepair ? `repair of ${label}` : label;
}

function isOnlyNote(step: ScenarioStep): boolean {
  return describeStepAction(step) === null && step.expect === undefined;
}

function beginsBetween({ fromMs }: Period, from: Ms, to: Ms): boolean {
  return fromMs + GAP_MIN_MS > from && fromMs + GAP_MIN_MS <= to;
}

function describePingGap({ client, address }: ClientProbeReport, ms: Ms): string {
  return `${client} got no ping reply from ${address} for ${formatMilliseconds(ms)}`;
}

class ScenarioRun {
  readonly failures: ScenarioFailure[] = [];
  broken: string | null = null;
  readonly #scenario: Scenario;
  readonly #lab: ScenarioTestEnvironment;
  readonly #options: ScenarioRunOptions;
  readonly #startupPings: StartupPingLossTracker;
  readonly #timeline: TimelineLine[] = [];
  readonly #context: ExpectationContext;
  #pending: PendingExpectation[] = [];
  readonly #reportedEventCounts: Record<string, number> = {};
  #downtime: PackageDowntime[] = [];
  #outages: ScenarioReport['outages'] = [];
  #holders: ScenarioReport['holders'] = {};
  #connections: ScenarioReport['connections'] = [];
  #twoHolders: ScenarioReport['twoHolders'] = null;
  #acts: ScenarioReport['acts'] = [];
  readonly #judged: ExpectationResult[] = [];
  #ownerships: OwnershipInterval[] = [];
  #endedAt: Ms = 0;
  /** The view of the simulation for the invariant checkers. It is null in the kernel lab. */
  #scene: SimulatedClusterFacts | null = null;
  #violated = 0;

  constructor(scenario: Scenario, lab: ScenarioTestEnvironment, options: ScenarioRunOptions) {
    this.#scenario = scenario;
    this.#lab = lab;
    this.#options = options;
    this.#context = { lab, scenario, initialRoutes: {} };
    this.#startupPings = new StartupPingLossTracker(
      lab,
      packageAddresses(scenario).map(({ address }) => address),
    );
  }

  async prepare(): Promise<void> {
    if (this.#options.record !== undefined) this.#lab.record(this.#options.record);
    await this.#lab.build(this.#scenario);
    for (const node of Object.keys(this.#scenario.topology.nodes)) {
      this.#context.initialRoutes[node] = (await this.#lab.kernelState(node)).routes;
    }
    this.#startInvariantChecks();
    const before = this.#scenario.before.flatMap((text) => this.#faultsOf(text));
    for (const fault of before) await this.#lab.injectFault(fault);
    const off = before.flatMap((fault) => (isOff(fault) ? [fault.node] : []));
    for (const node of Object.keys(this.#scenario.topology.nodes)) {
      if (off.includes(node)) continue;
      this.#options.signal?.throwIfAborted();
      await this.#lab.startDaemon(node);
    }
    await this.#options.arrange?.(this.#lab);
    this.#lab.begin();
  }

  /** Starts the invariant checkers, which inspect the simulation directly. */
  #startInvariantChecks(): void {
    if (this.#lab.name !== 'simulator') return;
    const { mildFrom, checkShortcuts } = this.#scenario.always;
    const mild = mildFrom !== undefined;
    const { splitBrainOnly = false } = this.#options;
    const reported = (invariant: string, text: string): void => this.#recordViolation(invariant, text);
    this.#scene = new SimulatedClusterFacts(this.#lab as SimulatorLab, reported, {
      mild,
      checkShortcuts,
      splitBrainOnly,
    });
  }

  #recordViolation(invariant: string, text: string): void {
    if (this.#scenario.always.excused.includes(invariant) || ++this.#violated > VIOLATIONS_MAX) return;
    const at = this.#lab.now();
    this.failures.push({
      code: 'invariant',
      subject: invariant,
      text: `${invariant}: ${text}, at ${at.toFixed(0)} ms`,
    });
    this.#line({ at, what: 'unmet', text: `${invariant}: ${text}` });
    this.#options.onViolated?.({ invariant, at, text });
  }

  async play(): Promise<void> {
    const steps = [...this.#scenario.steps].sort((a, b) => a.at - b.at);
    // A slow step, such as a daemon restart on a busy machine, delays all later steps, so that the intervals between
    // steps are preserved.
    let late = 0;
    for (;;) {
      // Yield to the event loop, because in virtual time nothing else lets a signal handler run.
      if (this.#options.signal && this.#lab.name === 'simulator') await setImmediate();
      this.#options.signal?.throwIfAborted();
      const next = steps[0];
      const nextAt = next ? next.at + late : Infinity;
      const until = this.#scenario.until + late;
      const now = this.#lab.now();
      const { mildFrom = Infinity } = this.#scenario.always;
      if (now >= mildFrom) this.#scene?.invariants.arm();
      if (next && nextAt <= now) {
        steps.shift();
        if (!isOnlyNote(next)) await this.#checkExpectations(next.at);
        const isLast = steps.every((later) => later.at === next.at || isOnlyNote(later));
        await this.#runStep(next, isLast);
        late += this.#lab.now() - now;
      } else if (now >= until && this.#pending.length === 0) {
        break;
      } else if (!next && this.#pending.length === 0 && this.#options.isOver) {
        return this.#runUntilOver(until, this.#options.isOver);
      } else {
        const wait = (this.#pending.length > 0 ? CHECK_INTERVAL_MS : WAIT_MAX_MS)[this.#lab.name];
        const ahead = [until, mildFrom].filter((at) => at > now);
        await this.#lab.runUntil(Math.min(nextAt, now + wait, ...ahead));
      }
      this.#startupPings.sample();
      this.#reportNewEvents();
      await this.#checkExpectations();
    }
  }

  async #runUntilOver(until: Ms, isOver: () => boolean): Promise<void> {
    while (this.#lab.now() < until && !isOver()) {
      await this.#lab.runUntil(Math.min(until, this.#lab.now() + END_CHECK_INTERVAL_MS));
      if (this.#options.signal) await setImmediate();
      this.#options.signal?.throwIfAborted();
    }
  }

  async conclude(): Promise<void> {
    for (const pending of this.#pending) {
      this.#fail(pending, ['the scenario ended before this expectation was checked'], 'unchecked');
    }
    this.#scene?.invariants.ended();
    for (const text of checkAlwaysConditions(this.#lab, this.#scenario)) {
      this.failures.push({ code: 'expectation', text });
    }
    this.failures.push(...(await checkInvariantsAfterRun(this.#lab, this.#scenario)));
    this.#reportNewEvents();
    this.#endedAt = this.#lab.now();
    this.#downtime = this.#measureDowntime(this.#endedAt);
    for (const { package: name, periods } of this.#downtime) {
      for (const period of periods) {
        this.#line({ at: period.toMs, what: 'downtime', text: describeDowntimePeriod(name, period) });
      }
    }
    for (const probe of this.#probes()) {
      const { client, address, answered, gaps } = probe;
      const lostAtStartup = this.#startupPings.lostBy(probe);
      const sent = probe.sent - lostAtStartup;
      this.#outages.push({ client, address, longestMs: longestOutageMs(probe), sent, answered, lostAtStartup, gaps });
      for (const gap of gaps) this.#line({ at: gap.toMs, what: 'outage', text: describePingGap(probe, lengthOf(gap)) });
    }
    this.#connections = this.#lab.connections();
    this.#holders = currentPackageOwners(this.#lab, this.#scenario);
    this.#ownerships = this.#lab.ownershipIntervals();
    if (floatingAddresses(this.#scenario).length > 0) {
      const overlaps = this.#lab.overlaps();
      const totalMs = overlaps.reduce((sum, overlap) => sum + overlap.toMs - overlap.fromMs, 0);
      this.#twoHolders = { totalMs, overlaps };
      for (const overlap of overlaps) {
        this.#line({ at: overlap.toMs, what: 'unmet', text: `S1: ${describeSplitBrain(overlap)}` });
      }
    }
    this.#acts = this.#acts.map((act, i) => ({
      ...act,
      downtime: this.#downtimeBetween(act.at, this.#acts[i + 1]?.at ?? Infinity),
      felt: this.#clientOutagesBetween(act.at, this.#acts[i + 1]?.at ?? Infinity),
    }));
  }

  #measureDowntime(until: Ms): PackageDowntime[] {
    return measureDowntime(this.#lab, this.#scenario, this.#options.harmlessFaults, until);
  }

  #downtimeBetween(from: Ms, to: Ms): ScenarioReport['acts'][number]['downtime'] {
    return this.#downtime.map(({ package: name, periods }) => ({
      package: name,
      totalMs: totalLength(periods.filter((period) => beginsBetween(period, from, to))),
    }));
  }

  /** Returns the ping gaps that began in that period, however long they lasted. */
  #clientOutagesBetween(from: Ms, to: Ms): ScenarioReport['acts'][number]['felt'] {
    return this.#probes().map((probe) => {
      const gaps = probe.gaps.filter((gap) => beginsBetween(gap, from, to));
      return { client: probe.client, address: probe.address, longestMs: longestOutageMs({ ...probe, gaps }) };
    });
  }

  report(tookMs: Ms): ScenarioReport {
    return {
      scenario: this.#scenario.name,
      title: this.#scenario.title,
      lab: this.#lab.name,
      verdict: this.failures.length === 0 ? 'passed' : 'failed',
      failures: this.failures.map(({ text }) => text),
      ...(this.failures.length > 0 && { failed: this.failures }),
      ...(this.broken !== null && { broken: this.broken }),
      ...runConditions(this.#scenario, this.#lab.name),
      timeline: this.#timeline.sort((a, b) => a.at - b.at),
      downtime: this.#downtime,
      outages: this.#outages,
      holders: this.#holders,
      connections: this.#connections,
      twoHolders: this.#twoHolders,
      acts: this.#acts,
      judged: this.#judged,
      setting: describeScenarioLayout(this.#scenario),
      before: this.#scenario.before,
      ...(this.#scenario.resolvedFaults && { resolvedFaults: this.#scenario.resolvedFaults }),
      holds: this.#ownerships,
      endedAt: this.#endedAt,
      tookMs,
    };
  }

  /**
   * Returns the clients' ping results without the time before a virtual IP first answered, which is not an
   * outage.
   */
  #probes(): ClientProbeReport[] {
    const floating = packageAddresses(this.#scenario).map((one) => one.address);
    return this.#lab
      .probes()
      .map((probe) => (floating.includes(probe.address) ? withoutStartupDowntime(probe) : probe));
  }

  async #runStep(step: ScenarioStep, isLast: boolean): Promise<void> {
    const alreadyMet = step.expect ? await findConditionsAlreadyMet(this.#context, step.expect) : [];
    const at = this.#lab.now();
    const stepAction = describeStepAction(step);
    if (stepAction) this.#acts.push({ at, ...stepAction, downtime: [], felt: [] });
    if (step.say !== undefined) this.#line({ at, what: 'say', text: step.say });
    if (step.fault !== undefined) {
      this.#line({ at, what: 'fault', text: step.fault });
      for (const fault of this.#faultsOf(step.fault)) await this.#lab.injectFault(fault);
    }
    if (step.heal !== undefined) {
      this.#line({ at, what: 'heal', text: step.heal });
      for (const fault of this.#faultsOf(step.heal)) await this.#lab.clearFault(fault);
    }
    if (step.do !== undefined) await this.#operate(step.do, step.exit);
    if (step.ask !== undefined) {
      const [node, command] = parseNodeCommand(step.ask);
      this.#line({ at, what: 'do', text: step.ask });
      this.#lab.startCommand(node, command);
    }
    if (step.expect) {
      const label = step.fault ?? step.heal ?? step.do ?? step.ask ?? `at ${step.at} ms`;
      const { expect: expected } = step;
      const isJudgedAgain = isLast && step.fault !== undefined && expected.within === undefined;
      this.#pending.push({
        from: at,
        until: this.#lab.now() + withinMsOf(expected),
        ...(isJudgedAgain && { judgedAgainAt: this.#lab.now() + this.#scenario.until - step.at }),
        stepAt: step.at,
        expected,
        alreadyMet,
        label,
        isRepair: stepAction?.kind === 'heal',
      });
    }
  }

  #faultsOf(written: string): Fault[] {
    return faultsOf(this.#scenario, written).map(parseFault);
  }

  async #operate(command: string, exit: number): Promise<void> {
    const [node, words] = parseNodeCommand(command);
    this.#line({ at: this.#lab.now(), what: 'do', text: command });
    const result = await this.#lab.runCommand(node, words);
    if (result.code !== exit) {
      this.failures.push({
        code: 'command',
        subject: command,
        text: `${command}: the exit code was ${result.code}, expected ${exit}: ${(result.stderr || result.stdout).trim()}`,
      });
    }
  }

  /** `nextAt` is the scheduled time of the step that is about to run. */
  async #checkExpectations(nextAt = -Infinity): Promise<void> {
    const still: PendingExpectation[] = [];
    for (const pending of this.#pending) {
      const wrong = await judgeExpectation(this.#context, pending, nextAt);
      if (wrong === 'undecided') {
        still.push(pending);
      } else if (wrong.length > 0) {
        this.#fail(pending, wrong);
      } else {
        const at = this.#lab.now();
        this.#judged.push({ from: pending.from, at, label: pending.label, wrong });
        this.#line({
          at,
          what: 'met',
          text: `${describeJudgedStep(pending)}: as expected${this.#impactSince(pending.from)}`,
        });
      }
    }
    this.#pending = still;
  }

  /** Describes the impact on clients since `from`: the downtime of each package, and then the ping gaps of other addresses. */
  #impactSince(from: Ms): string {
    const packages = this.#measureDowntime(this.#lab.now());
    const downtimes = packages.flatMap(({ package: name, periods, wasServed }) => {
      const totalMs = totalLength(periods.filter(({ toMs }) => toMs > from));
      if (!wasServed) return `${name} has not been served yet`;
      return totalMs > 0 ? `${name} was down for ${formatMilliseconds(totalMs)}` : [];
    });
    const virtual = packageAddresses(this.#scenario).map(({ address }) => address);
    const probes = this.#probes();
    const gaps = probes
      .filter(({ address, client }) => !virtual.includes(address) || !(client in this.#scenario.topology.clients))
      .map((probe) => ({ ...probe, gaps: probe.gaps.filter(({ toMs }) => toMs > from) }))
      .flatMap((probe) => (probe.gaps.length > 0 ? describePingGap(probe, longestOutageMs(probe)) : []));
    const texts = [...downtimes, ...gaps];
    return texts.length > 0 ? `; ${texts.join(', ')}` : probes.length > 0 ? '; clients noticed nothing' : '';
  }

  #fail(pending: PendingExpectation, wrong: string[], code: ScenarioFailure['code'] = 'expectation'): void {
    const text = `${pending.label}: ${wrong.join('; ')}`;
    const at = this.#lab.now();
    this.failures.push({ code, text });
    this.#judged.push({ from: pending.from, at, label: pending.label, wrong });
    this.#line({ at, what: 'unmet', text: `${describeJudgedStep(pending)}: ${wrong.join('; ')}` });
    if (code === 'expectation') {
      for (const problem of pending.unconverged ?? []) {
        this.#options.onViolated?.({ invariant: problem.name, at, text: problem.text });
      }
    }
  }

  /**
   * Adds new event log entries to the timeline. The entries of one node are in order, but entries of different nodes
   * may not be.
   */
  #reportNewEvents(): void {
    const seen: Record<string, number> = {};
    for (const entry of this.#lab.journal()) {
      const count = (seen[entry.node] = (seen[entry.node] ?? 0) + 1);
      if (count <= (this.#reportedEventCounts[entry.node] ?? 0)) continue;
      this.#reportedEventCounts[entry.node] = count;
      this.#line({ at: entry.at, what: 'journal', text: describeEventLogEntry(entry), entry });
    }
  }

  #line(line: TimelineLine): void {
    this.#timeline.push(line);
    this.#options.onLine?.(line);
  }
}
