/**
 * Provides the functions with which all stages log events, raise and clear alarms, and record recent decisions for
 * `baton why`.
 */

import type { Ms } from '../../base/time.js';
import type { Action } from '../action.js';
import type { NodeEnvironment } from '../environment.js';
import type { JournalEvent } from '../event-catalog.js';
import type { Alarm, DecisionExplanation, JournalEntry, AlarmWords } from '../status.js';
import type { AlarmKey } from './alarm-key.js';
import { type AlarmFacts } from './alarm.js';
import type { AlarmName, Cause } from './cause.js';

/** The number of recent decisions to keep, which is enough for `baton why`. */
const DECISIONS_KEPT = 100;

/** An active alarm. `raisedAs` has the words with which it was raised, once it has been updated. */
export interface RaisedAlarm extends Alarm {
  raisedAs?: Pick<AlarmWords, 'text' | 'statement'>;
}

/** The part of a stage's step context that is needed to log events and alarms. */
interface Context {
  state: { alarms: Record<string, RaisedAlarm>; decisions: DecisionExplanation[] };
  now: Ms;
  out: Action[];
}

export function logEvent({ now, out }: Context, entry: Omit<JournalEntry, 'at' | 'cause'> & { cause: Cause }): void {
  out.push({ kind: 'journal', entry: { at: now, ...entry } });
}

/**
 * Returns the last line of a command's output as a suffix for an error message, or an empty string if there was no
 * output.
 */
export function lastOutputLineAsErrorSuffix(output: string): string {
  const line = lastOutputLine(output);
  return line === '' ? '' : `: ${line}`;
}

export const lastOutputLine = (output: string): string => output.trim().split('\n').at(-1)!.slice(0, 200);

/** Escapes the line feeds in a user's text. A client cannot tell them from those between the lines of an answer. */
export const asSingleLine = (text: string): string => text.replaceAll('\n', '\\n');

/** Records a decision for `baton why`. Only the most recent decisions are kept. */
export function recordDecision(
  { state, now }: Context,
  subject: string,
  text: string,
  cause: string,
  evidence: Record<string, unknown>,
  to?: string,
): void {
  state.decisions.push({ at: now, subject, text, cause, evidence, ...(to && { to }) });
  if (state.decisions.length > DECISIONS_KEPT) state.decisions.shift();
}

/** Raises the alarm with that key. If it is already raised, it is only updated and no event is logged. */
export function raiseAlarm<Code extends AlarmName>(
  context: Context & { env: NodeEnvironment },
  key: AlarmKey<NoInfer<Code>>,
  what: Code,
  facts: AlarmFacts[Code],
  evidence?: object,
): void {
  const { env, state, now } = context;
  const known = state.alarms[key];
  // The words are fixed here, because they can name things that are gone from the configuration when the alarm ends.
  const alarm = buildAlarm(what, known?.since ?? now, facts, env.wording.alarm(what, facts, env));
  state.alarms[key] = updatedAlarm(known, alarm);
  if (known === undefined) logEvent(context, alarmEvent('alarm-raised', now, alarm, evidence));
}

export function clearAlarm(context: Context, key: AlarmKey, evidence?: object): void {
  const { state, now } = context;
  // Usually there are no alarms, and checking for that is cheaper than looking up a newly concatenated key.
  const known = hasAlarms(state) ? state.alarms[key] : undefined;
  if (known === undefined) return;
  delete state.alarms[key];
  logEvent(context, alarmClearedEvent(now, known, evidence));
}

/** Returns the alarm to store in place of `known`. */
export function updatedAlarm(known: RaisedAlarm | undefined, alarm: Alarm): RaisedAlarm {
  if (known === undefined) return alarm;
  const { text, statement } = known.raisedAs ?? known;
  return text === alarm.text ? alarm : { ...alarm, raisedAs: { text, ...(statement && { statement }) } };
}

export function alarmStatus({ raisedAs: _raisedAs, ...alarm }: RaisedAlarm): Alarm {
  return alarm;
}

/**
 * Returns the event that logs the end of an alarm. It repeats the words with which the alarm was raised, because the latest
 * ones may describe the instant in which the fault was half repaired.
 */
export function alarmClearedEvent(now: Ms, alarm: RaisedAlarm, evidence?: object): ReturnType<typeof alarmEvent> {
  const { what, about, details, since } = alarm;
  const { text, statement } = alarm.raisedAs ?? alarm;
  const raised = { what, about, details, since, text, ...(statement && { statement }) };
  return alarmEvent('alarm-cleared', now, raised, { ...evidence, text, forMs: now - since });
}

const SUBJECT_FIELDS = new Set(['package', 'node', 'net', 'nic', 'address', 'program']);

export function buildAlarm(what: string, since: Ms, facts: object, words: AlarmWords): Alarm {
  const about: Record<string, unknown> = {};
  const details: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(facts)) {
    if (value !== undefined) (SUBJECT_FIELDS.has(name) ? about : details)[name] = value;
  }
  return { since, what, ...words, about, details };
}

/** Returns the event that logs the start or the end of an alarm. */
export function alarmEvent(
  event: JournalEvent,
  at: Ms,
  { what, about, text, statement }: Alarm,
  evidence?: object,
): JournalEntry & { cause: AlarmName } {
  const { node: peer, program: _program, ...names } = about;
  const words = { text, ...(statement && { statement }) };
  return { at, event, ...names, ...(peer && { peer }), cause: what as AlarmName, evidence: { ...evidence, ...words } };
}

export function hasAlarms({ alarms }: Context['state']): boolean {
  for (const _ in alarms) return true;
  return false;
}

export function clearAlarmsWhere(context: Context, isOver: (alarm: Alarm, key: AlarmKey) => boolean): void {
  for (const [key, alarm] of Object.entries(context.state.alarms) as [AlarmKey, Alarm][]) {
    if (isOver(alarm, key)) clearAlarm(context, key);
  }
}

/** Clears the alarms about things that were removed from the configuration file. */
export function clearAlarmsForRemovedSubjects(context: Context, gone: ReadonlySet<string>): void {
  clearAlarmsWhere(context, ({ about }) =>
    [about.package, about.node, about.net, about.nic, about.address].some((name) => gone.has(name ?? '')),
  );
}
