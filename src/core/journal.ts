/** What a stage says of itself: journal, alarms, and the last decisions for `why`. The stages to the right say it in this way too. */
import type { AlarmName, Cause } from './cause.js';
import type { Action } from './action.js';
import type { AgentOutcome, Ms } from './input.js';
import type { Alarm, Decision, JournalEntry } from './status.js';

/** As many as `why` can want. */
const DECISIONS_KEPT = 100;

/** One step of a stage, as far as it is told of. */
interface Context {
  state: { alarms: Record<string, Alarm>; decisions: Decision[] };
  now: Ms;
  out: Action[];
}

/** What the alarm is about, for the journal; evidence goes before its text. */
type About = Pick<JournalEntry, 'net' | 'nic' | 'peer' | 'package' | 'evidence'>;

export function journal({ now, out }: Context, entry: Omit<JournalEntry, 'at' | 'cause'> & { cause: Cause }): void {
  out.push({ kind: 'journal', entry: { at: now, ...entry } });
}

/** How a program ended, to be put behind its name. */
export function outcomeText(outcome: AgentOutcome): string {
  switch (outcome.how) {
    case 'exited':
      return `ended with exit code ${outcome.code}`;
    case 'killed':
      return `was killed (${outcome.signal})`;
    case 'timed-out':
      return 'did not end in time';
    case 'ended':
      return 'was ended';
    case 'refused':
      return `was not run: ${outcome.text}`;
  }
}

/** What a program said last, to be put behind how it ended; empty: nothing. */
export function lastLine(output: string): string {
  const line = output.trim().split('\n').at(-1) ?? '';
  return line === '' ? '' : `: ${line.slice(0, 200)}`;
}

/** Kept for `why`, the last ones only. */
export function record(
  { state, now }: Context,
  subject: string,
  text: string,
  cause: string,
  evidence: Record<string, unknown>,
): void {
  state.decisions.push({ at: now, subject, text, cause, evidence });
  if (state.decisions.length > DECISIONS_KEPT) state.decisions.shift();
}

/** Raises the alarm of that key; one that is raised already only gets the new words. */
export function raise(
  context: Context,
  key: string,
  what: AlarmName,
  text: string,
  { evidence, ...about }: About = {},
): void {
  const { alarms } = context.state;
  const known = alarms[key];
  alarms[key] = { since: known?.since ?? context.now, what, text };
  if (known !== undefined) return;
  journal(context, { event: 'alarm-raised', ...about, cause: what, evidence: { ...evidence, text } });
}

export function clear(context: Context, key: string, about: About = {}): void {
  const { alarms } = context.state;
  // Mostly there is none: to look up a key that was just put together costs more than to see that.
  if (!hasAlarms(context.state)) return;
  const known = alarms[key];
  if (known === undefined) return;
  delete alarms[key];
  const { since, what, text } = known;
  const forMs = context.now - since;
  const { evidence, ...rest } = about;
  journal(context, {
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

/** Ends the alarms about things that have left the cluster file. An alarm's key has the name of what it is about. */
export function clearAbout(context: Context, gone: ReadonlySet<string>): void {
  for (const key of Object.keys(context.state.alarms))
    if (key.split(' ').some((word) => gone.has(word))) clear(context, key);
}
