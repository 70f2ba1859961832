/**
 * The mark of a job on a node says which changes its files contain, and what they looked like then. From two marks and a look at the
 * files follows whether a copy can lose anything. No clock has a part in that, and no daemon need have seen the files change.
 */
import { randomBytes } from 'node:crypto';

/** What a job's files are like on one node. `fingerprint` and `mount` are empty if there is no such folder. */
export interface Sight {
  /** Of names, sizes, times, owners and modes. */
  fingerprint: string;
  /** The mount point that the folder is under. */
  mount: string;
  /** Without folders. */
  files: number;
}

export const NO_FOLDER: Sight = { fingerprint: '', mount: '', files: 0 };

/** Its sight is from when `descent` was true of the files. */
export interface Mark extends Sight {
  version: 1;
  /** A version vector: for each holder that changed the files, how many of its changes they contain. */
  descent: Record<string, number>;
  /** This node's entry in `descent`. Absent: it has changed nothing since it got the files. */
  writer?: string;
  open?: OpenCopy;
}

/** A copy to this node that was begun and not finished. */
export interface OpenCopy {
  /** By which holder and epoch. */
  tenure: string;
  /** It kept what it replaced. */
  keeps: boolean;
  /** The files as it left them if it `hasEnded`, else as it found them. Absent: the mark does not say. */
  sight?: Sight;
  /** It failed, and could still look at the files. Absent: it was cut off. */
  hasEnded?: true;
}

/** What is on a node now. */
export interface Look extends Sight {
  /** Null: there is none, or it is damaged. */
  mark: Mark | null;
}

/** Null: it is damaged. Throws an Error if it is of another version of baton. */
export function readMark(text: string): Mark | null {
  let mark: Record<string, unknown> | null;
  try {
    mark = JSON.parse(text) as Record<string, unknown> | null;
  } catch {
    return null;
  }
  const { version, descent } = mark ?? {};
  if (typeof version !== 'number') return null;
  if (version !== 1) throw new Error(`the mark has format ${version}, which this baton does not know`);
  const hasCounts = typeof descent === 'object' && descent !== null && Object.values(descent).every(Number.isInteger);
  const hasSight = Object.entries(NO_FOLDER).every(([key, none]) => typeof mark?.[key] === typeof none);
  return hasCounts && hasSight ? (mark as unknown as Mark) : null;
}

/** The holder's mark for its files as they are now. `tenure`: its name and epoch. */
export function advanced({ mark, ...sight }: Look, tenure: string): Mark {
  const descent = { ...mark?.descent };
  let writer = mark?.writer;
  if (mark?.fingerprint !== sight.fingerprint) {
    // With a random part, since a node that was installed anew must not pass for the one that it was.
    writer ??= `${tenure} ${randomBytes(4).toString('hex')}`;
    descent[writer] = (descent[writer] ?? 0) + 1;
  }
  return { version: 1, descent, ...(writer !== undefined && { writer }), ...sight };
}

/** Why the holder's files may not be the real ones; null: nothing says so. */
export function doubtAbout({ mark, mount, files }: Look): string | null {
  if (mount === '') return 'the folder does not exist here';
  // Files without a mark descend from nothing, so they replace no others anyway.
  if (mark === null || mark.mount === '') return null;
  if (mark.mount !== mount) return `the folder was on the file system at ${mark.mount}, and is on that at ${mount} now`;
  return files === 0 && mark.files > 0 ? 'the folder here has lost all its files' : null;
}

/**
 * How another node's files stand to the holder's. A copy loses nothing of those that are `current`, `behind` or `half-copied`.
 * `changed`: on that node, since its mark. `ahead`: as its mark says, with changes that the holder never got.
 * `cut-off`: changed since a copy began, and nobody knows whether by that alone. `displaced`: gone, or on another file system.
 */
export type Standing =
  'current' | 'behind' | 'half-copied' | 'unmarked' | 'changed' | 'ahead' | 'cut-off' | 'displaced';

export function standingOf({ mark, fingerprint, mount, files }: Look, holder: Mark, tenure: string): Standing {
  if (mark === null) return 'unmarked';
  const { open } = mark;
  const lastMount = open?.sight?.mount || mark.mount;
  // Files that are all there have been moved on purpose. An empty folder may be the bare mount point.
  const isWhole = open === undefined && mark.fingerprint === fingerprint && files > 0;
  if (lastMount !== '' && lastMount !== mount && !isWhole) return 'displaced';
  if (open?.tenure === tenure) {
    if (open.sight?.fingerprint === fingerprint) return 'half-copied';
    return open.hasEnded ? 'changed' : 'cut-off';
  }
  if (mark.fingerprint !== fingerprint || fingerprint === '') return 'changed';
  if (!contains(holder, mark)) return 'ahead';
  return contains(mark, holder) ? 'current' : 'behind';
}

function contains(one: Mark, other: Mark): boolean {
  return Object.entries(other.descent).every(([writer, count]) => (one.descent[writer] ?? 0) >= count);
}
