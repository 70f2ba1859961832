/**
 * Decides when the expectation of a step has passed or failed.
 *
 * All of its conditions must hold together at some moment. That proves nothing about a condition that was already met before the
 * step, because a fault needs time to take effect. Those are judged again at the deadline, or at the next step if that comes first.
 * After the last fault of a scenario, a default deadline says nothing about the outcome, so they are also judged at its end.
 */

import { withinMsOf, type Expectation } from '../../drivers/scenario/scenario.js';
import type { Ms } from '../base/time.js';
import { checkExpectation, type ExpectationContext, type ExpectationPeriod } from './expectations.js';

/** On the kernel, a busy host can delay a reply at the very moment at which a condition is judged again. */
const CONFIRMATION_GRACE_MS = { simulator: 0, kernel: 250 };

/** Such an expectation is judged at its deadline in any case. */
function coversWholePeriod({ throughout, events, traffic }: Expectation): boolean {
  return throughout || events !== undefined || traffic !== undefined;
}

/** Splits a list or a mapping into its single entries, at every depth. */
function singleEntries(value: unknown): unknown[] {
  if (Array.isArray(value)) return value.length === 0 ? [value] : value.map((entry: unknown) => [entry]);
  if (typeof value !== 'object' || value === null) return [value];
  return Object.entries(value).flatMap(([key, inner]) => singleEntries(inner).map((entry) => ({ [key]: entry })));
}

/** Returns one expectation for each condition. The lists of `peace` and `voters` have a meaning only as a whole. */
function splitIntoConditions({ within, throughout, peace, voters = {}, ...others }: Expectation): Expectation[] {
  const conditions = [
    ...(singleEntries(others) as Partial<Expectation>[]),
    ...Object.entries(voters).map(([node, names]) => ({ voters: { [node]: names } })),
    ...(peace ? [{ peace }] : []),
  ];
  return conditions.map((condition) => ({ ...condition, within, throughout }));
}

/** Returns the conditions that hold now. Call it before the step acts. */
export async function findConditionsAlreadyMet(
  context: ExpectationContext,
  expected: Expectation,
): Promise<Expectation[]> {
  if (coversWholePeriod(expected)) return [];
  const now = context.lab.now();
  const alreadyMet: Expectation[] = [];
  for (const condition of splitIntoConditions(expected)) {
    const wrong = await checkExpectation(context, condition, { from: now, until: now }, true);
    if (wrong.length === 0) alreadyMet.push(condition);
  }
  return alreadyMet;
}

export interface PendingExpectation extends ExpectationPeriod {
  /** The time of the step in the scenario file, unaffected by delays on the machine that runs it. */
  stepAt: Ms;
  label: string;
  /** Whether the step repairs the fault that `label` names. */
  isRepair?: boolean;
  expected: Expectation;
  alreadyMet: Expectation[];
  /** The end of the scenario, if the conditions that were already met must hold then too. */
  judgedAgainAt?: Ms;
  hasHeld?: true;
  hasPassedDeadline?: true;
  hasNextStepBegun?: true;
}

/**
 * Returns what is wrong, which is nothing if the expectation has passed, or `undecided`. `nextAt` is the time in the scenario
 * file of a step that is about to run.
 */
export async function judgeExpectation(
  context: ExpectationContext,
  pending: PendingExpectation,
  nextAt: Ms,
): Promise<string[] | 'undecided'> {
  const { judgedAgainAt = -Infinity } = pending;
  if (!pending.hasPassedDeadline) {
    const wrong = await judgeUntilDeadline(context, pending, nextAt);
    const isJudgedAgain = pending.alreadyMet.length > 0 && context.lab.now() < judgedAgainAt;
    if (wrong === 'undecided' || wrong.length > 0 || !isJudgedAgain) return wrong;
    pending.hasPassedDeadline = true;
  }
  return context.lab.now() < judgedAgainAt ? 'undecided' : recheckConditions(context, pending, judgedAgainAt);
}

async function judgeUntilDeadline(
  context: ExpectationContext,
  pending: PendingExpectation,
  nextAt: Ms,
): Promise<string[] | 'undecided'> {
  const { lab } = context;
  const { expected, stepAt, until } = pending;
  if (coversWholePeriod(expected)) {
    const isOver = lab.now() >= until || nextAt >= stepAt + withinMsOf(expected);
    const wrong = await checkExpectation(context, expected, pending, isOver);
    return isOver || (expected.throughout && wrong.length > 0) ? wrong : 'undecided';
  }

  // Steps with the same time are one event, such as a double fault.
  if (nextAt > stepAt) pending.hasNextStepBegun = true;
  const isOver = lab.now() >= until;
  const isRecheckDue = isOver || pending.hasNextStepBegun === true;
  if (!pending.hasHeld) {
    const wrong = await checkExpectation(context, expected, pending, isOver);
    if (wrong.length > 0) return isOver ? wrong : 'undecided';
    pending.hasHeld = true;
    return isRecheckDue || pending.alreadyMet.length === 0 ? [] : 'undecided';
  }
  return isRecheckDue ? recheckConditions(context, pending, until) : 'undecided';
}

async function recheckConditions(
  context: ExpectationContext,
  pending: PendingExpectation,
  deadline: Ms,
): Promise<string[] | 'undecided'> {
  const { lab } = context;
  const wrong: string[] = [];
  for (const condition of pending.alreadyMet) {
    wrong.push(...(await checkExpectation(context, condition, pending, true)));
  }
  return wrong.length === 0 || lab.now() >= deadline + CONFIRMATION_GRACE_MS[lab.name] ? wrong : 'undecided';
}
