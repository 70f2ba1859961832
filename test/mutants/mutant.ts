/**
 * Defines a planted bug (mutant): source edits that are applied while the explorer is bundled and never written to
 * disk.
 */

/** The name of an invariant in docs/internals/invariants.md. */
export type InvariantName = `S${number}` | `L${number}`;

export interface SourceEdit {
  /** The path relative to the repository root. */
  file: string;
  /** The text to replace. It must occur exactly once in the file. */
  find: string;
  replace: string;
}

export interface Mutant {
  /** A unique name, such as `lease-from-arrival`. */
  name: string;
  /** A description of the bug. */
  plants: string;
  /** The source edits. There are several if two layers guard against the same failure. */
  edits: readonly SourceEdit[];
  /** The invariants that may be the first to catch the bug. */
  caughtBy: readonly InvariantName[];
  /** The strategy that generates the fault schedules. It is null for purely random schedules. */
  aim: string | null;
  /** A fast seed for that strategy that catches the bug and passes without it. */
  seed: number;
}

/** Returns the source of `file` with the bug applied. Throws an error that explains why if the edits do not apply. */
export function applyMutant({ name, edits }: Pick<Mutant, 'name' | 'edits'>, file: string, source: string): string {
  let text = source;
  for (const { find, replace } of edits.filter((edit) => edit.file === file)) {
    const times = text.split(find).length - 1;
    if (times !== 1) throw new Error(`${name}: ${file} has its place ${times} times, not once: look what became of it`);
    if (find === replace) throw new Error(`${name}: nothing is changed`);
    text = text.replace(find, () => replace);
  }
  return text;
}
