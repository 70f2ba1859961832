/**
 * The checks of packages: each node that may run a package looks whether that is of use there, and tells the others.
 *
 *   woke ──due──▶ run-check ─▶ check-answered ──fall, rise──▶ verdict ──with each beat──▶ the other nodes
 *
 * Once a node says that a check fails, the others look at once: only what passes after that proves that they are better.
 */
import type { Check, Cluster, Package } from '../config/cluster.js';
import { computedOnce } from '../computed-once.js';
import { decodeCheckReport, encodeCheckReport, PACKAGES_A_REPORT, type CheckVerdict } from '../frame/check-report.js';
import type { Part } from '../frame/part.js';
import type { Input, Ms } from '../input.js';
import { journal, record } from '../journal.js';
import type { World } from '../world.js';
import { checkText } from './check-text.js';
import type { CheckState, ChecksState } from './check-state.js';
import { drop, FAR, nicKey, type Context, type HealthState, type Moment } from './state.js';

type Checked = Package & { checks: Check[] };
type Answered = Extract<Input, { kind: 'check-answered' }>;

const NOT_KNOWN: CheckVerdict = { passes: null, failing: null, failure: 0 };

export const checkedPackages = computedOnce((cluster: Cluster): readonly Checked[] =>
  cluster.packages.flatMap((one) => (one.checks === undefined ? [] : [{ ...one, checks: one.checks }])),
);

export function startChecks({ cluster, self }: World, now: Ms): ChecksState {
  const mine = checkedPackages(cluster).filter(({ nodes }) => nodes.includes(self.name));
  const fresh = (): CheckState => ({
    passes: null,
    row: 0,
    dueAt: now,
    asked: null,
    begunWith: 0,
    succeededWith: 0,
    failure: 0,
    text: '',
  });
  return {
    own: Object.fromEntries(mine.map(({ name, checks }) => [name, checks.map(fresh)])),
    told: {},
    failures: Object.fromEntries(checkedPackages(cluster).map(({ name }) => [name, 0])),
    asked: 0,
    dueAt: mine.length > 0 ? now : FAR,
  };
}

/** All that is due. One that is under way is not begun again. */
export function runChecks({ world, state, now, out }: Context): void {
  const { checks: all } = state;
  if (now < all.dueAt) return;
  for (const { name, checks } of checkedPackages(world.cluster))
    for (const [i, one] of (all.own[name] ?? []).entries()) {
      if (one.asked !== null || now < one.dueAt) continue;
      const { target, everyMs, timeoutMs } = checks[i]!;
      one.asked = ++all.asked;
      one.begunWith = all.failures[name]!;
      one.dueAt = now + everyMs;
      out.push({ kind: 'run-check', id: one.asked, package: name, check: target, withinMs: timeoutMs });
    }
  plan(all);
}

function plan(all: ChecksState): void {
  all.dueAt = FAR;
  for (const name in all.own)
    for (const { asked, dueAt } of all.own[name]!) if (asked === null && dueAt < all.dueAt) all.dueAt = dueAt;
}

export function takeResult(context: Context, { id, result, text }: Answered): void {
  const { world, state } = context;
  for (const { name, checks } of checkedPackages(world.cluster)) {
    const i = state.checks.own[name]?.findIndex(({ asked }) => asked === id) ?? -1;
    if (i < 0) continue;
    const one = state.checks.own[name]![i]!;
    one.asked = null;
    if (result !== 'unknown') count(context, name, checks[i]!, one, result === 'passes', text);
    return plan(state.checks);
  }
  drop(state, 'check-unasked');
}

function count(context: Context, name: string, check: Check, one: CheckState, succeeds: boolean, text: string): void {
  if (succeeds) one.succeededWith = one.begunWith;
  else one.text = text;
  if (succeeds === one.passes) {
    one.row = 0;
    return;
  }
  one.row++;
  // What was never seen to fail passes at once: a restarted daemon finds a service that runs.
  const needed = succeeds ? (one.passes === null ? 1 : check.rise) : check.fall;
  if (one.row < needed) return;
  const before = one.passes;
  one.passes = succeeds;
  one.row = 0;
  if (!succeeds) one.failure = ++context.state.checks.failures[name]!;
  if (before !== null || !succeeds) tell(context, name, check, text, before, succeeds);
}

const wordOf = (passes: boolean): string => (passes ? 'passes' : 'fails');

/** Of a change to `passes`. */
function tell(
  context: Context,
  name: string,
  check: Check,
  text: string,
  before: boolean | null,
  passes: boolean,
): void {
  const what = checkText(check.target);
  const cause = passes ? 'check-passed' : 'check-failed';
  const evidence = { check: what, ...(!passes && { text }) };
  const from = before === null ? {} : { from: wordOf(before) };
  journal(context, { event: 'check', package: name, ...from, to: wordOf(passes), cause, evidence });
  const said = passes ? 'passes again here' : `fails here: ${text}`;
  record(context, name, `${what} of ${name} ${said}`, cause, evidence);
}

/** What was under way while this process slept says nothing of the service. */
export function forgiveChecks({ state, now }: Moment): void {
  for (const name in state.checks.own)
    for (const one of state.checks.own[name]!) {
      if (one.asked === null) continue;
      one.asked = null;
      one.dueAt = now;
    }
  plan(state.checks);
}

function ownVerdict(checks: readonly CheckState[]): CheckVerdict {
  const failing = checks.findIndex(({ passes }) => passes === false);
  if (failing >= 0) return { passes: false, failing, failure: checks[failing]!.failure };
  if (checks.some(({ passes }) => passes === null)) return NOT_KNOWN;
  return { passes: true, failing: null, failure: Math.min(...checks.map(({ succeededWith }) => succeededWith)) };
}

/** Null: that package has no checks. */
export function checkVerdict(
  { cluster, self }: World,
  state: HealthState,
  node: string,
  name: string,
): CheckVerdict | null {
  if (!checkedPackages(cluster).some((one) => one.name === name)) return null;
  if (node !== self.name) return state.checks.told[nicKey(node, name)] ?? NOT_KNOWN;
  const own = state.checks.own[name];
  return own === undefined ? NOT_KNOWN : ownVerdict(own);
}

/** For the beat with that sequence; large clusters say it in turns. */
export function checkReport({ world, state }: Moment, sequence: number): Part[] {
  const packages = checkedPackages(world.cluster);
  if (packages.length === 0) return [];
  const first = (sequence % Math.ceil(packages.length / PACKAGES_A_REPORT)) * PACKAGES_A_REPORT;
  const told = packages.slice(first, first + PACKAGES_A_REPORT);
  const verdicts = told.map(({ name }) => checkVerdict(world, state, world.self.name, name)!);
  return [encodeCheckReport({ first, packages: verdicts })];
}

/** Of the newest beat of that node: an older one that comes late knows less. */
export function takeCheckReport({ world, state, now }: Moment, node: string, bytes: Uint8Array): void {
  const report = decodeCheckReport(bytes);
  const packages = checkedPackages(world.cluster);
  if (report === null || report.first + report.packages.length > packages.length)
    return drop(state, 'heartbeat-malformed');
  for (const [i, verdict] of report.packages.entries()) {
    const { name } = packages[report.first + i]!;
    const key = nicKey(node, name);
    const before = state.checks.told[key];
    state.checks.told[key] = verdict;
    hearFailure(state.checks, name, verdict.failure, before === undefined);
    if (verdict.passes === false && before?.passes !== false) hurry(state.checks, name, now);
  }
}

/** What failed here before others were heard counts as their newest: they cannot have looked since. */
function hearFailure(all: ChecksState, name: string, failure: number, isFirst: boolean): void {
  if (failure <= all.failures[name]!) return;
  all.failures[name] = failure;
  if (isFirst) for (const one of all.own[name] ?? []) if (one.passes === false) one.failure = ++all.failures[name];
}

function hurry(all: ChecksState, name: string, now: Ms): void {
  for (const one of all.own[name] ?? []) one.dueAt = now;
  plan(all);
}
