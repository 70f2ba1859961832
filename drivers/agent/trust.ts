/**
 * Checks that only root can modify a program. Any other user who can write to it, or to a parent directory, would gain
 * root when baton runs it.
 */

import { lstatSync, readlinkSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import type { AgentOutcome } from '../../src/core/input.js';

const WRITABLE_BY_OTHERS = 0o002;
const WRITABLE_BY_GROUP = 0o020;
const EXECUTABLE = 0o111;
/** The maximum number of symbolic links that the kernel follows (path_resolution(7)). */
const LINKS_MAX = 40;

export type Refusal = Extract<AgentOutcome, { how: 'refused' }>;

/** Returns why the program must not be run, or null if it is safe. It checks every directory, link and file along the path. */
export function refusalOfProgram(program: string): Refusal | null {
  try {
    const text = isAbsolute(program) ? walk(resolve(program), 0) : `${program} is not an absolute path`;
    return text === null ? null : { how: 'refused', text };
  } catch (error) {
    const { code, path } = error as NodeJS.ErrnoException;
    const text = `${path ?? program} cannot be accessed: ${code ?? String(error)}`;
    return { how: 'refused', text, ...(code === 'ENOENT' && { isMissing: true }) };
  }
}

export const whyProgramIsUnsafeToRun = (program: string): string | null => refusalOfProgram(program)?.text ?? null;

function walk(path: string, links: number): string | null {
  if (links > LINKS_MAX) return `${path} has too many levels of symbolic links`;
  const names = path.split('/').slice(1);
  let at = '';
  for (const [i, name] of ['', ...names].entries()) {
    at = i === 0 ? '/' : `${at === '/' ? '' : at}/${name}`;
    const { uid, gid, mode, isLink, isDirectory, isFile } = statPath(at);
    if (uid !== 0) return `${at} is owned by user ${uid}, but must be owned by root`;
    if (isLink) {
      const target = resolve(dirname(at), readlinkSync(at));
      return walk(resolve(target, ...names.slice(i)), links + 1);
    }
    if ((mode & WRITABLE_BY_OTHERS) !== 0) return `${at} is world-writable`;
    if ((mode & WRITABLE_BY_GROUP) !== 0 && gid !== 0) return `${at} is writable by group ${gid}`;
    const isLast = i === names.length;
    if (!isLast && !isDirectory) return `${at} is not a directory`;
    if (isLast && !isFile) return `${at} is not a file`;
    if (isLast && (mode & EXECUTABLE) === 0) return `${at} is not executable`;
  }
  return null;
}

function statPath(path: string) {
  const found = lstatSync(path);
  return {
    uid: found.uid,
    gid: found.gid,
    mode: found.mode,
    isLink: found.isSymbolicLink(),
    isDirectory: found.isDirectory(),
    isFile: found.isFile(),
  };
}
