/** Brings the holder's files to one other node, unless that would lose something there. */
import { plural } from '../cli/output/words.js';
import { KEPT } from './end-script.js';
import { End } from './end.js';
import { NO_FOLDER, standingOf, type Look, type Mark, type Sight, type Standing } from './mark.js';
import { rsync } from './rsync.js';
import type { Change, Outcome, Target, Task } from './task.js';
import type { TenureWatch } from './tenure.js';

export interface Wishes {
  /** `dry-run` says what `copy` would do or refuse; `compare` only how the files differ. */
  does: 'copy' | 'dry-run' | 'compare';
  /** Also over files that this node has never had. The other node keeps them aside. */
  overwrite?: boolean;
  progress?: (to: string, changes: number) => void;
}

/** The holder's side, which is locked and was looked at. */
export interface Source {
  task: Task;
  folder: string;
  mark: Mark;
  tenure: string;
  watch: TenureWatch;
}

export type Delivered = Omit<Outcome, 'to'>;

const SAME: Delivered = { result: 'same', text: 'is up to date', changes: [] };

const CONFLICTS: Partial<Record<Standing, string>> = {
  unmarked: 'has files of unknown origin',
  changed: 'has files that were changed there since the last copy',
  ahead: 'has files with changes that never came here',
  'cut-off': 'has files that were changed there, by a copy that was cut off or by somebody else',
  displaced: 'has lost the folder, or has it on another file system than before',
};

/** `2 new, 1 changed, 3 deleted`. */
function summaryOf(changes: readonly Change[], extra: string): string {
  return Object.entries({ new: 'new', changed: 'changed', attributes: 'with other attributes', extra })
    .map(([kind, word]) => ({ word, count: changes.filter((it) => it.kind === kind).length }))
    .flatMap(({ word, count }) => (count === 0 ? [] : [`${count} ${word}`]))
    .join(', ');
}

const replaces = ({ kind }: Change): boolean => kind === 'changed' || kind === 'extra';

/** Would a copy with these changes undo what somebody did there? On a node with a mark a missing file was deleted on purpose. */
export function losesSomething(standing: Standing, changes: readonly Change[]): boolean {
  if (standing === 'cut-off') {
    // An rsync that is killed leaves the file that it was receiving, as `.NAME.XXXXXX`.
    const coming = new Set(changes.filter(({ kind }) => kind === 'new').map(({ name }) => name));
    const isLeftover = ({ kind, name }: Change): boolean =>
      kind === 'extra' && coming.has(name.replace(/(^|\/)\.([^/]+)\.[A-Za-z0-9]{6}$/, '$1$2'));
    return changes.some((it) => replaces(it) && !isLeftover(it));
  }
  return standing === 'unmarked' ? changes.some(replaces) : standing in CONFLICTS && changes.length > 0;
}

/** Throws an Error that says what has failed. */
export async function deliver(source: Source, target: Target, wishes: Wishes, signal: AbortSignal): Promise<Delivered> {
  const { task, folder: from, mark, tenure } = source;
  const there = new End(task, target.host, signal);
  const locked = AbortSignal.any([signal, there.closed]);
  const progress = (changes: number): void => wishes.progress?.(target.node, changes);
  const transfer = { from, host: target.host, progress };
  try {
    const look = await there.look();
    const standing = standingOf(look, mark, tenure);
    if (wishes.does === 'copy' && standing === 'current') return SAME;
    const mustCompare = wishes.does !== 'copy' || standing in CONFLICTS;
    const changes = mustCompare ? await rsync(task, { ...transfer, dryRun: true }, locked) : [];
    const isConflict = losesSomething(standing, changes);
    if (wishes.does === 'compare') return compared(changes, isConflict ? CONFLICTS[standing] : undefined);
    if (isConflict && wishes.overwrite !== true) return refusal(task, target, standing, changes);
    if (wishes.does === 'dry-run') return foreseen(task, changes);
    const keeps = isConflict || (standing === 'half-copied' && look.mark?.open?.keeps === true);
    const keepIn = keeps ? `${KEPT}/${new Date().toISOString().replaceAll(':', '')}` : undefined;
    const copy = () => rsync(task, { ...transfer, dryRun: false, ...(keepIn && { keepIn }) }, locked);
    return copied(task, await underMarks(source, there, look, keeps, copy), keepIn);
  } finally {
    await there.close();
  }
}

/** Wherever this is cut off, the other node's mark does not claim files that it has not got. */
async function underMarks(
  { mark, tenure, watch }: Source,
  there: End,
  before: Look,
  keeps: boolean,
  copy: () => Promise<Change[]>,
): Promise<Change[]> {
  if (keeps) await there.makeRoomToKeep();
  const old: Mark = { version: 1, descent: {}, ...NO_FOLDER, ...before.mark };
  await there.mark({ ...old, open: { tenure, keeps, sight: sightIn(before) } });
  await watch.confirm();
  const markAsLeft = async (markOf: (sight: Sight) => Mark): Promise<void> => {
    await there.flush();
    const sight = sightIn(await there.look());
    // Had the package gone there meanwhile, what it wrote would pass for a part of this copy, and be overwritten by the next.
    await watch.confirm();
    await there.mark(markOf(sight));
  };
  const changes = await copy().catch(async (error: unknown) => {
    // So the next round can tell this copy's work from an edit. Where the node is gone, the mark says that the copy was cut off.
    await markAsLeft((sight) => ({ ...old, open: { tenure, keeps, sight, hasEnded: true } })).catch(() => undefined);
    throw error;
  });
  await markAsLeft((sight) => ({ version: 1, descent: mark.descent, ...sight }));
  return changes;
}

const sightIn = ({ fingerprint, mount, files }: Look): Sight => ({ fingerprint, mount, files });

function compared(changes: Change[], conflict: string | undefined): Delivered {
  if (changes.length === 0) return SAME;
  return { result: 'drift', text: `${conflict ?? 'differs'} (${summaryOf(changes, 'only there')})`, changes };
}

function refusal({ package: name, job }: Task, { node }: Target, standing: Standing, changes: Change[]): Delivered {
  const overwrite = `baton copy run ${name} --path ${job.path} --to ${node} --overwrite`;
  if (standing === 'displaced') {
    const text = `${CONFLICTS[standing]}, so nothing is copied; mount its disk, or if all is right: ${overwrite}`;
    return { result: 'refused', text, changes };
  }
  const text = [
    `${CONFLICTS[standing]}, so nothing is copied (${plural(changes.length, 'difference')}: baton copy drift ${name})`,
    `if those here are the right ones: ${overwrite}`,
    `else: baton package move ${name} --to ${node}`,
  ];
  return { result: 'refused', text: text.join('; '), changes };
}

function foreseen({ job }: Task, found: Change[]): Delivered {
  const changes = found.filter(({ kind }) => job.delete || kind !== 'extra');
  if (changes.length === 0) return SAME;
  return { result: 'done', text: `would get ${summaryOf(changes, 'deleted')}`, changes };
}

function copied({ job }: Task, changes: Change[], keepIn: string | undefined): Delivered {
  if (changes.length === 0) return SAME;
  const kept = keepIn && changes.some(replaces) ? `; what it had is kept there in ${job.path}/${keepIn}` : '';
  return { result: 'done', text: `got ${summaryOf(changes, 'deleted')}${kept}`, changes };
}
