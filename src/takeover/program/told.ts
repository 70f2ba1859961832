/** What others tell of the programs on this node: the keeper, the watchdog, operators, and programs themselves. */
import type { Input } from '../../input.js';
import type { OperatorAnswer, OperatorRequest } from '../../request.js';
import { journal } from '../account.js';
import type { Context } from '../context.js';
import { forget, tell } from './commands.js';
import { beginLooking } from './looking.js';
import { remainsOf } from './remains.js';
import { endText } from './result.js';
import { isBroken, isHalting, isUnderWay, programsIn, stackOf } from './stack.js';
import { courseIn, type Run } from './state.js';
import { noteDegraded } from './watching.js';
import { watchdogChanged } from './watchdog.js';

type Request<Ask> = Extract<OperatorRequest, { ask: Ask }>;

const TEXT_MAX = 200;

export function absorbPrograms(context: Context, input: Input): void {
  const { programs } = context.state;
  switch (input.kind) {
    case 'started':
      for (const run of input.runs ?? []) courseIn(programs, run.package).runs.push({ ...run });
      return beginLooking(context);
    case 'program-changed':
      return changed(context, input.run);
    case 'program-unsent':
      for (const course of Object.values(programs)) course.runs = course.runs.filter(({ id }) => id !== input.id);
      return;
    case 'watchdog-changed':
      return watchdogChanged(context, input.trouble);
    case 'stalled':
      // Reports may have waited all that time.
      for (const { runs } of Object.values(programs))
        for (const run of runs) if (run.reportBy) run.reportBy += input.forMs;
      return;
    case 'operator-asked':
      return asked(context, input);
    default:
      return;
  }
}

function changed(context: Context, told: Run): void {
  const run = context.state.programs[told.package]?.runs.find(({ id }) => id === told.id);
  if (run === undefined) return;
  const wasUnderWay = isUnderWay(run);
  Object.assign(run, told, run.exclusive && { exclusive: run.exclusive });
  if (run.does !== 'start' || !wasUnderWay || isUnderWay(run)) return;
  if (isBroken(run)) tell(context, run, 'failed', 'failed', endText(run));
  else tell(context, run, 'running', 'done');
}

function asked(context: Context, { id, request }: Input & { kind: 'operator-asked' }): void {
  if (request.ask !== 'package-clear' && request.ask !== 'agent-report') return;
  const { state, now, out } = context;
  const answer = (said: OperatorAnswer): void => void out.push({ kind: 'answer-operator', id, answer: said });
  if (!Object.hasOwn(state.programs, request.package))
    return answer({ ok: false, text: `there is no package ${request.package} with programs` });
  answer(request.ask === 'package-clear' ? clearPackage(context, request) : takeReport(context, request));
  if (context.world.cluster.packages.length > 0) state.floating.lookAt = now;
}

/** One program at a time: those below it are halted next, and looked at in their turn. */
function clearPackage(context: Context, { package: name, force, dryRun }: Request<'package-clear'>): OperatorAnswer {
  const { cluster, self } = context.world;
  const course = context.state.programs[name]!;
  const remains = remainsOf(cluster, name, course);
  if (remains === null)
    return { ok: false, text: `${name} is not unclean on ${self.name}; run this on the node that baton status names` };
  const runs = course.runs.filter(({ program, does }) => program === remains.program && does !== 'look');
  const isSeen = course.looks[remains.program]?.sight === 'there' || runs.some(({ isGone }) => !isGone);
  if (isSeen && !force) return { ok: false, text: `${remains.text}; only if that is wrong, add --force` };
  const text = `${name} is cleared on ${self.name}, where ${remains.text}`;
  if (dryRun) return { ok: true, text: `would be done: ${text}` };
  course.unseen = course.unseen.filter((id) => id !== remains.program);
  for (const run of runs) forget(context, course, run);
  journal(context, { event: 'operator', package: name, cause: 'package-clear', evidence: { done: true, text } });
  return { ok: true, text };
}

function takeReport(context: Context, request: Request<'agent-report'>): OperatorAnswer {
  const { world, state, now } = context;
  const { package: name, state: said } = request;
  const course = state.programs[name]!;
  const reporting = programsIn(world.cluster, name).filter(({ reportsWithinMs }) => reportsWithinMs !== undefined);
  if (reporting.length === 0) return { ok: false, text: `no program of ${name} has reportsWithin in the cluster file` };
  const [program, second] = reporting.filter((one) => one.name === (request.program ?? one.name));
  if (program === undefined || second !== undefined)
    return { ok: false, text: `say which program reports: --program ${reporting.map((one) => one.name).join('|')}` };
  const start = stackOf(course).find((run) => run.program === program.id);
  if (start === undefined || isHalting(course, start))
    return { ok: false, text: `${program.name} of ${name} does not run on ${world.self.name}` };
  const words = request.text?.replace(/\p{Cc}+/gu, ' ').slice(0, TEXT_MAX);
  const text = `${program.name} reports ${said}${words ? `: ${words}` : ''}`;
  if (request.dryRun) return { ok: true, text: `would be done: ${text}` };
  if (start.reportBy !== undefined) start.reportBy = now + program.reportsWithinMs!;
  if (said === 'failed') start.reportedFailure = text;
  noteDegraded(start, 'report', said === 'degraded' ? text : null);
  return { ok: true, text };
}
