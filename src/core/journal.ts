/**
 * Provides the functions with which all stages log events, raise and clear alarms, and record recent decisions for
 * `baton why`.
 */
import type { AlarmName, Cause } from './cause.js';
import type { Action } from './action.js';
import type { AgentOutcome, Ms } from './input.js';
import type { Alarm, DecisionExplanation, JournalEntry } from './status.js';

/** The number of recent decisions to keep, which is enough for `baton why`. */
const DECISIONS_KEPT = 100;

/** The part of a stage's step context that is needed to log events and alarms. */
interface Context {
  state: { alarms: Record<string, Alarm>; decisions: DecisionExplanation[] };
  now: Ms;
  out: Action[];
}

/** The subject of an alarm, as written to the event log. The alarm's text is appended to `evidence`. */
type AlarmSubject = Pick<JournalEntry, 'net' | 'nic' | 'peer' | 'package' | 'evidence'>;

export function logEvent({ now, out }: Context, entry: Omit<JournalEntry, 'at' | 'cause'> & { cause: Cause }): void {
  out.push({ kind: 'journal', entry: { at: now, ...entry } });
}

/** Describes how a command ended, as a phrase that follows the command's name. */
export function describeAgentOutcome(outcome: AgentOutcome): string {
  switch (outcome.how) {
    case 'exited':
      return `exited with code ${outcome.code}`;
    case 'killed':
      return `was killed (${outcome.signal})`;
    case 'timed-out':
      return 'timed out';
    case 'ended':
      return 'was terminated';
    case 'refused':
      return `could not be run: ${outcome.text}`;
  }
}

/**
 * Returns the last line of a command's output as a suffix for an error message, or an empty string if there was no
 * output.
 */
export function lastOutputLineAsErrorSuffix(output: string): string {
  const line = output.trim().split('\n').at(-1) ?? '';
  return line === '' ? '' : `: ${line.slice(0, 200)}`;
}

/** Escapes the line feeds in a user's text. A client cannot tell them from those between the lines of an answer. */
export const asSingleLine = (text: string): string => text.replaceAll('\n', '\\n');

/** Records a decision for `baton why`. Only the most recent decisions are kept. */
export function recordDecision(
  { state, now }: Context,
  subject: string,
  text: string,
  cause: string,
  evidence: Record<string, unknown>,
): void {
  state.decisions.push({ at: now, subject, text, cause, evidence });
  if (state.decisions.length > DECISIONS_KEPT) state.decisions.shift();
}

/** Raises the alarm with that key. If it is already raised, it is only updated and no event is logged. */
export function raiseAlarm(
  context: Context,
  key: string,
  what: AlarmName,
  text: string,
  { evidence, ...about }: AlarmSubject = {},
): void {
  const { alarms } = context.state;
  const known = alarms[key];
  alarms[key] = { since: known?.since ?? context.now, what, text };
  if (known !== undefined) return;
  logEvent(context, { event: 'alarm-raised', ...about, cause: what, evidence: { ...evidence, text } });
}

export function clearAlarm(context: Context, key: string, about: AlarmSubject = {}): void {
  const { alarms } = context.state;
  // Usually there are no alarms, and checking for that is cheaper than looking up a newly concatenated key.
  if (!hasAlarms(context.state)) return;
  const known = alarms[key];
  if (known === undefined) return;
  delete alarms[key];
  const { since, what, text } = known;
  const forMs = context.now - since;
  const { evidence, ...rest } = about;
  logEvent(context, {
    event: 'alarm-cleared',
    ...rest,
    cause: what as AlarmName,
    evidence: { ...evidence, text, forMs },
  });
}

export function hasAlarms({ alarms }: Context['state']): boolean {
  for (const _ in alarms) return true;
  return false;
}

/**
 * Clears the alarms about things that were removed from the configuration file. An alarm's key contains the name of its
 * subject.
 */
export function clearAlarmsForRemovedSubjects(context: Context, gone: ReadonlySet<string>): void {
  for (const key of Object.keys(context.state.alarms))
    if (key.split(' ').some((word) => gone.has(word))) clearAlarm(context, key);
}
