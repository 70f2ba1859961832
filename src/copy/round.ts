/** One run of a job: its preconditions, then each other node in turn. The schedule and the commands both come here. */
import type { Control } from '../client/control.js';
import { isHeard } from '../client/heard.js';
import { liesIn } from '../config/copy-rules.js';
import { showDuration } from '../config/duration.js';
import { objectionTo } from '../daemon/copy-programs.js';
import { deliver, type Delivered, type Source, type Wishes } from './delivery.js';
import { Busy, End } from './end.js';
import { advanced, doubtAbout, type Look } from './mark.js';
import { record } from './results.js';
import { messageOf, type Outcome, type Target, type Task } from './task.js';
import { isVisiting, PackageLeft, tenureIn, TenureWatch } from './tenure.js';

export interface Round extends Wishes {
  task: Task;
  /** Although the folder here is empty, or on another file system than before. */
  trustSource?: boolean;
  /** What comes of it goes into the journal and the job's results. */
  isRecorded: boolean;
  /** For so long after an order has brought the package here, files that differ on another node are no trouble. */
  visitMs?: number;
}

/** This node may not copy the files of that package. */
export class NotHolder extends Error {
  override readonly name = 'NotHolder';
}

const VISITING: Delivered = { result: 'waits', text: 'has other files, and the package may be here only for a drill' };

const differs = ({ result, changes }: Delivered): boolean =>
  (result === 'refused' || result === 'drift') && changes !== undefined;

/** One outcome for each target. Throws NotHolder, NoDaemon, and an Error if the results cannot be stored. */
export async function runRound(
  round: Round,
  control: Pick<Control, 'status' | 'note'>,
  calledOff: AbortSignal,
): Promise<Outcome[]> {
  const { task } = round;
  const { status } = await control.status();
  const held = tenureIn(status, task.package);
  if (held.tenure === null) throw new NotHolder(held.why);
  const watch = new TenureWatch(control, task.package, held.tenure);
  const signal = AbortSignal.any([calledOff, watch.over]);
  let here: End | undefined;
  try {
    here = new End(task, null, signal);
    const source = await prepare(round, here, held.tenure, watch, signal).catch((error) => failure(error, signal));
    const outcomes: Outcome[] = [];
    for (const target of task.targets) {
      let outcome: Delivered;
      if ('result' in source) outcome = source;
      else if (!isHeard(status, target.node)) outcome = { result: 'waits', text: 'is not heard' };
      else outcome = await inTime(round, source, target, AbortSignal.any([signal, here.closed]));
      // During a drill the node that the package has left has the better files, and nobody must be advised to overwrite them.
      if (differs(outcome) && isVisiting(status, task.package, round.visitMs ?? 0)) outcome = VISITING;
      outcomes.push({ to: target.node, ...outcome });
    }
    // The results belong to the round that has the lock.
    const isOurs = !(here.closed.reason instanceof Busy);
    if (round.isRecorded && isOurs && !calledOff.aborted) await record(task, held.tenure, outcomes, control);
    return outcomes;
  } finally {
    watch.end('it is done');
    await here?.close();
  }
}

/** The source, or what keeps all nodes from getting anything. */
async function prepare(
  round: Round,
  here: End,
  tenure: string,
  watch: TenureWatch,
  signal: AbortSignal,
): Promise<Source | Delivered> {
  const { task, does } = round;
  const { job } = task;
  if (liesIn(task.stateFolder, job.path))
    return { result: 'refused', text: "gets nothing: baton's state directory lies in the folder" };
  const look = await here.look();
  // A comparison changes nothing, so it has no precondition.
  const programs = does === 'compare' ? { ssh: job.ssh } : job;
  const objection = await objectionTo(programs, { BATON_PACKAGE: task.package, BATON_PATH: job.path }, signal);
  if (objection !== null)
    return { result: objection.isFault ? 'failed' : 'waits', text: `gets nothing: ${objection.text}` };
  const hindrance = hindranceIn(look, round);
  if (hindrance !== null) return hindrance;
  const mark = advanced(look, tenure);
  if (does === 'copy' && JSON.stringify(mark) !== JSON.stringify(look.mark)) await here.mark(mark);
  return { task, folder: here.folder, mark, tenure, watch };
}

function hindranceIn(look: Look, { task, does, trustSource }: Round): Delivered | null {
  const doubt = doubtAbout(look);
  const exists = look.mount !== '';
  if (doubt === null || (exists && (trustSource === true || does === 'compare'))) return null;
  const cure = exists
    ? `; if that is right: baton copy run ${task.package} --path ${task.job.path} --trust-source`
    : '';
  return { result: 'refused', text: `gets nothing: ${doubt}${cure}` };
}

async function inTime(round: Round, source: Source, target: Target, ended: AbortSignal): Promise<Delivered> {
  const { timeoutMs } = round.task.job;
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(new Error(`it took more than ${showDuration(timeoutMs)}`)), timeoutMs);
  const signal = AbortSignal.any([ended, late.signal]);
  try {
    return await deliver(source, target, round, signal);
  } catch (error) {
    return failure(error, signal);
  } finally {
    clearTimeout(timer);
  }
}

/** A process that was killed does not know why, but the signal does. */
function failure(error: unknown, signal: AbortSignal): Delivered {
  if (error instanceof Busy) return { result: 'waits', text: `gets nothing: ${error.message}` };
  const why: unknown = signal.aborted ? signal.reason : error;
  return { result: why instanceof PackageLeft ? 'waits' : 'failed', text: `is not up to date: ${messageOf(why)}` };
}
