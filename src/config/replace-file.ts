/**
 * Replaces a file atomically, so that a crash at any moment leaves either the complete old file or the complete new
 * one. A symbolic link is followed, even if its target is missing, and the mode, owner and group are kept. The steps
 * are a generator of system calls, so that the same steps can run on libuv's thread pool or block the caller.
 *
 * A file that is itself a mount point, as is usual in a container, cannot be replaced. It is overwritten instead, which
 * is not atomic.
 */

import fs, { type Stats } from 'node:fs';
import { dirname, isAbsolute } from 'node:path';

export interface ReplaceOptions {
  /** The mode of a new file. The default is 0600. */
  mode?: number;
  /** The bits of the old file's mode that are kept. */
  keptBits?: number;
  /** For a file that only baton manages: nothing is kept of what is at the path, and a link is itself replaced. */
  ignoreExisting?: boolean;
  /** Another file, whose mode, owner and group are used. */
  like?: Stats;
  /** Skips both calls of fsync, for a file that need not survive a reboot. */
  volatile?: boolean;
  /** A temporary file younger than this belongs to another writer and causes EEXIST. Any other one is removed. */
  staleAfterMs?: number;
}

type Call = [name: keyof typeof fs, ...args: unknown[]];
type Steps<T> = Generator<Call, T, unknown>;
const calls = fs as unknown as Record<string, (...args: unknown[]) => unknown>;

/** Replaces the file without blocking. Throws an ErrnoException on failure. */
export async function replaceFile(path: string, content: string | Buffer, options: ReplaceOptions = {}): Promise<void> {
  const steps = replacementSteps(path, Buffer.from(content), options);
  for (let step = steps.next(); !step.done;) {
    const [name, ...args] = step.value;
    const [error, result] = await new Promise<unknown[]>((done) => calls[name]!(...args, (...all: []) => done(all)));
    step = error ? steps.throw(error) : steps.next(result);
  }
}

export function replaceFileSync(path: string, content: string | Buffer, options: ReplaceOptions = {}): void {
  runSync(replacementSteps(path, Buffer.from(content), options));
}

/** Makes earlier renames in the directory durable. */
export const syncDirectory = (path: string): void => runSync(directorySyncSteps(path));

function runSync(steps: Steps<void>): void {
  for (let step = steps.next(); !step.done;) {
    const [name, ...args] = step.value;
    try {
      step = steps.next(calls[`${name}Sync`]!(...args));
    } catch (error) {
      step = steps.throw(error);
    }
  }
}

function* replacementSteps(named: string, bytes: Buffer, options: ReplaceOptions): Steps<void> {
  const path = options.ignoreExisting ? named : yield* followLinks(named);
  const before = options.like ?? (options.ignoreExisting ? null : yield* unless<Stats>(['ENOENT'], 'stat', path));
  if (before?.isFile() === false) throw new Error(`${path} is not a regular file`);
  try {
    yield* renameOver(path, bytes, before, options);
  } catch (error) {
    // The kernel refuses to rename over a mount point, and the directory around that mount may be read-only.
    const mayBeMounted = ['EBUSY', 'EROFS'].includes((error as NodeJS.ErrnoException).code ?? '');
    if (!mayBeMounted || before === null || options.ignoreExisting) throw error;
    yield* overwrite(path, bytes, before, options);
  }
}

function* writeAll(file: unknown, bytes: Buffer, from = 0): Steps<void> {
  for (let at = from; at < bytes.length;) at += (yield ['write', file, bytes, at, bytes.length - at, at]) as number;
}

function* overwrite(path: string, bytes: Buffer, before: Stats, { keptBits = 0o7777 }: ReplaceOptions): Steps<void> {
  const file = yield ['open', path, 'r+'];
  try {
    if ((before.mode & 0o7777 & ~keptBits) !== 0) yield ['fchmod', file, before.mode & keptBits];
    // The file grows first, so that a full disk leaves the old content.
    try {
      yield* writeAll(file, bytes, before.size);
    } catch (error) {
      yield ['ftruncate', file, before.size];
      throw error;
    }
    yield* writeAll(file, bytes);
    yield ['ftruncate', file, bytes.length];
    yield ['fsync', file];
  } finally {
    yield ['close', file];
  }
}

function* renameOver(path: string, bytes: Buffer, before: Stats | null, options: ReplaceOptions): Steps<void> {
  const temporary = `${path}.new`;
  const file = yield* createTemporary(temporary, options.staleAfterMs);
  try {
    yield* writeAll(file, bytes);
    if (before !== null) {
      // The group comes first, so that the mode never admits the wrong group. The owner comes last, because changing
      // the mode of another user's file needs CAP_FOWNER, which batond lacks.
      yield ['fchown', file, -1, before.gid];
      yield ['fchmod', file, before.mode & (options.keptBits ?? 0o7777)];
      yield ['fchown', file, before.uid, -1];
    } else if (options.mode !== undefined) {
      yield ['fchmod', file, options.mode];
    }
    if (!options.volatile) yield ['fsync', file];
    yield ['rename', temporary, path];
  } catch (error) {
    yield* unless(['ENOENT', 'EROFS'], 'unlink', temporary);
    throw error;
  } finally {
    yield ['close', file];
  }
  if (!options.volatile) yield* directorySyncSteps(dirname(path));
}

function* followLinks(path: string): Steps<string> {
  const target = yield* unless<string>(['ENOENT', 'EINVAL'], 'readlink', path);
  if (target === null) return path;
  // This lets the kernel reject a loop, or another user's link in a directory such as /tmp (fs.protected_symlinks).
  yield* unless(['ENOENT'], 'stat', path);
  // The path is not normalized, because `..` after a linked directory leads to the parent of that link's target.
  return yield* followLinks(isAbsolute(target) ? target : `${dirname(path)}/${target}`);
}

/** A leftover is never reused, because it may be a link, or somebody may have it open. */
function* createTemporary(path: string, staleAfterMs?: number): Steps<number> {
  const create: Call = ['open', path, 'wx', 0o600];
  const file = yield* unless<number>(['EEXIST'], ...create);
  if (file !== null) return file;
  const { mtimeMs } = (yield ['lstat', path]) as Stats;
  if (staleAfterMs === undefined || Date.now() - mtimeMs > staleAfterMs) yield ['unlink', path];
  return (yield create) as number;
}

function* directorySyncSteps(path: string): Steps<void> {
  const directory = yield ['open', path, fs.constants.O_RDONLY | fs.constants.O_DIRECTORY];
  try {
    yield ['fsync', directory];
  } finally {
    yield ['close', directory];
  }
}

/** Returns the result of the call, or null if it fails with one of `codes`. */
function* unless<T>(codes: string[], ...call: Call): Steps<T | null> {
  try {
    return (yield call) as T;
  } catch (error) {
    if (codes.includes((error as NodeJS.ErrnoException).code ?? '')) return null;
    throw error;
  }
}
