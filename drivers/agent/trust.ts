/**
 * Checks that only root can change a program: anybody else who can write it, or a folder above it, would become root when we
 * run it.
 */
import { lstatSync, readlinkSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';

const WRITABLE_BY_OTHERS = 0o002;
const WRITABLE_BY_GROUP = 0o020;
const EXECUTABLE = 0o111;
/** The kernel follows as many symbolic links (path_resolution(7)). */
const LINKS_MAX = 40;

/** Returns why the program must not be run; null: it may. Looks at every folder, link and file on the way to it. */
export function distrust(program: string): string | null {
  if (!isAbsolute(program)) return `${program} is not an absolute path`;
  try {
    return walk(resolve(program), 0);
  } catch (error) {
    const { code, path } = error as NodeJS.ErrnoException;
    return `${path ?? program} cannot be looked at: ${code ?? String(error)}`;
  }
}

function walk(path: string, links: number): string | null {
  if (links > LINKS_MAX) return `${path} is behind too many links`;
  const names = path.split('/').slice(1);
  let at = '';
  for (const [i, name] of ['', ...names].entries()) {
    at = i === 0 ? '/' : `${at === '/' ? '' : at}/${name}`;
    const { uid, gid, mode, isLink, isDirectory, isFile } = look(at);
    if (uid !== 0) return `${at} belongs to user ${uid}, not to root`;
    if (isLink) {
      const target = resolve(dirname(at), readlinkSync(at));
      return walk(resolve(target, ...names.slice(i)), links + 1);
    }
    if ((mode & WRITABLE_BY_OTHERS) !== 0) return `${at} may be written by everybody`;
    if ((mode & WRITABLE_BY_GROUP) !== 0 && gid !== 0) return `${at} may be written by group ${gid}`;
    const isLast = i === names.length;
    if (!isLast && !isDirectory) return `${at} is not a directory`;
    if (isLast && !isFile) return `${at} is not a file`;
    if (isLast && (mode & EXECUTABLE) === 0) return `${at} is not executable`;
  }
  return null;
}

function look(path: string) {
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
