/** Watches programs that run: by their monitors, and by what they report themselves. */
import type { Program } from '../../config/cluster.js';
import { clear, raise } from '../account.js';
import type { Context } from '../context.js';
import { runCommand } from './commands.js';
import { endText, findingOf } from './result.js';
import { stackOf } from './stack.js';
import type { Course, Run } from './state.js';

/** One monitor that hangs may be a busy host. */
const SILENCES_UNTIL_FAILED = 2;

/** When all of `programs` run. Of the monitors that are due it runs the one that has waited longest. */
export function watch(context: Context, course: Course, programs: readonly Program[]): void {
  const { now } = context;
  const stack = stackOf(course);
  for (const start of stack) {
    const { commands, everyMs, reportsWithinMs } = programs[start.rank]!;
    if (commands.monitor !== undefined) start.monitorAt ??= now + everyMs;
    if (reportsWithinMs !== undefined) start.reportBy ??= now + reportsWithinMs;
  }
  const [first] = stack
    .filter(({ monitorAt = Infinity }) => monitorAt <= now)
    .sort((a, b) => a.monitorAt! - b.monitorAt!);
  if (first === undefined) return;
  const program = programs[first.rank]!;
  first.monitorAt = now + program.everyMs;
  runCommand(context, course, first, 'monitor', nextDepth(context, first, program));
}

/** The deepest check level that is due. */
function nextDepth({ now }: Context, start: Run, { ocf }: Program): number {
  const deepestFirst = Object.entries(ocf?.depths ?? {}).reverse();
  for (const [depth, everyMs] of deepestFirst) {
    const deepAt = (start.deepAt ??= {});
    if (now < (deepAt[depth] ??= now + everyMs)) continue;
    start.depth = Number(depth);
    deepAt[depth] = now + everyMs;
    return start.depth;
  }
  // A deep monitor that hung is run again: a shallow one in between would hide that.
  if (!start.silences) delete start.depth;
  return start.depth ?? 0;
}

/** How the program has failed, in words; null: it has not. `monitor`: one that has ended just now. */
export function failureOf({ now }: Context, start: Run, monitor: Run | undefined): string | null {
  if (start.reportedFailure !== undefined) return start.reportedFailure;
  if (now >= (start.reportBy ?? Infinity)) return `${start.name} has not reported in time`;
  if (!monitor?.isGone || monitor.endedBy === 'order') return null;
  const finding = findingOf(monitor);
  start.silences = finding === 'silent' ? (start.silences ?? 0) + 1 : 0;
  noteDegraded(start, 'monitor', finding === 'degraded' ? endText(monitor) : null);
  return finding === 'ill' || start.silences >= SILENCES_UNTIL_FAILED ? endText(monitor) : null;
}

/** While it is left alone its silence does not count, and neither does what it said. */
export function forgive(start: Run): void {
  delete start.reportBy;
  delete start.reportedFailure;
}

export function noteDegraded(start: Run, by: 'monitor' | 'report', text: string | null): void {
  if (text !== null) (start.degraded ??= {})[by] = text;
  else delete start.degraded?.[by];
}

export function degradedText({ degraded }: Run): string | undefined {
  return degraded?.report ?? degraded?.monitor;
}

export function tellDegraded(context: Context, name: string, course: Course): void {
  const texts = course.runs.flatMap((run) => degradedText(run) ?? []);
  if (texts.length === 0) clear(context, `degraded ${name}`);
  else raise(context, `degraded ${name}`, 'program-degraded', `${name} is degraded: ${texts.join('; ')}`);
}
