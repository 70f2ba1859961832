/** Divides the time of a package into spells in which it was served, out, halted on purpose, or not known of. */
import type { Ms } from '../input.js';
import { beganAt, isOut, isService, type Phase, type ServiceEvidence } from './service.js';
import type { Run } from './timeline.js';

/** A `service` line, or the end of a run of the daemon. */
export interface Mark extends ServiceEvidence {
  at: Ms;
  phase: Phase;
  cause: string;
  node?: string | undefined;
}

export interface Spell {
  kind: 'served' | 'out' | 'halted' | 'unknown';
  from: Ms;
  to: Ms;
  /** At least one. */
  marks: Mark[];
}

/** Without gaps, from the first line about the package until `now`. */
export function spellsOf(runs: readonly Run[], name: string, now: Ms): Spell[] {
  const marks = marksOf(runs, name, now);
  const kinds = kindsOf(marks);
  const spells: Spell[] = [];
  for (const [i, mark] of marks.entries()) {
    const [kind, to, last] = [kinds[i]!, marks[i + 1]?.at ?? now, spells.at(-1)];
    if (last?.kind === kind && kind !== 'served') Object.assign(last, { to }).marks.push(mark);
    else spells.push({ kind, from: mark.at, to, marks: [mark] });
  }
  return spells;
}

/** The package has left the cluster file. */
export function isRemoval(mark: Mark | undefined): boolean {
  return mark?.phase === 'halted' && mark.cause === 'new-file';
}

function marksOf(runs: readonly Run[], name: string, now: Ms): Mark[] {
  const marks: Mark[] = [];
  for (const run of runs) {
    for (const line of run.lines)
      if (isService(line) && line.package === name) {
        const at = Math.max(run.from, beganAt(line));
        marks.push({ ...line.evidence, at, phase: line.to, cause: line.cause, node: line.peer });
      }
    if (marks.length > 0 && run.to < now && !isRemoval(marks.at(-1)))
      marks.push({ at: run.to, phase: 'unknown', cause: 'no-daemon' });
  }
  // A line that tells of an earlier moment knows better than those that were written since that moment.
  for (let i = marks.length - 2; i >= 0; i--) marks[i]!.at = Math.min(marks[i]!.at, marks[i + 1]!.at);
  return marks;
}

function kindsOf(marks: readonly Mark[]): Spell['kind'][] {
  const kinds: Spell['kind'][] = [];
  let before: Mark | undefined;
  let between: Mark[] = [];
  for (const mark of marks) {
    if (mark.phase !== 'served') {
      between.push(mark);
      continue;
    }
    kinds.push(...kindsBetween(between, before !== undefined && before.epoch === mark.epoch), 'served');
    [before, between] = [mark, []];
  }
  return [...kinds, ...kindsBetween(between, false)];
}

/** What happened between two times of service is best judged afterwards. `hasStayed`: it was never placed elsewhere meanwhile. */
function kindsBetween(marks: readonly Mark[], hasStayed: boolean): Spell['kind'][] {
  const isOnlySilence = marks.every(({ phase, unheard }) => !isOut(phase) || unheard);
  // A holder that was silent and is back with the package may have served all along. So may one from which this node was cut off.
  const isInDoubt = isOnlySilence && (hasStayed || marks.some(({ phase }) => phase === 'unknown'));
  return marks.map(({ phase, cause }) => {
    if (phase === 'halted') return 'halted';
    if (isOut(phase)) return isInDoubt ? 'unknown' : 'out';
    // The holder had stopped, and nobody else got the package: it was out for as long as there was no quorum.
    return cause === 'no-quorum' && hasStayed && !isOnlySilence ? 'out' : 'unknown';
  });
}
