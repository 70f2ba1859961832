/**
 * Determines whether anyone but root can change a file that baton or an interpreter reads. Unlike a program
 * (drivers/agent/trust.ts), such a file may be below a sticky directory, where only its owner can replace it. All calls
 * are asynchronous, because the file system may hang.
 */

import { constants, type Stats } from 'node:fs';
import { lstat, readlink } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import { toolOutput } from '../../../drivers/host-tool.js';
import { shellWord } from '../../config/shell-quote.js';

const STICKY = 0o1000;
/** The maximum number of symbolic links that the kernel follows (path_resolution(7)). */
const LINKS_MAX = 40;
const LOOKUP_TIMEOUT_MS = 5000;
const MOVE_FIX = 'move the file to a directory that only root can change';

export interface PermissionProblem {
  text: string;
  fix: string;
  /** Set if the file does not exist, but another user could create it. */
  isMissing?: true;
}

/** The user who may change the file besides root, and that user's private group. */
export interface TrustedOwner {
  uid: number;
  gid: number;
}

/** Returns root if the user is unknown. */
export async function lookUpTrustedOwner(user: string): Promise<TrustedOwner> {
  const [, uid = 0, name, gid = 0, group] =
    /^uid=(\d+)(\S*) gid=(\d+)(\S*)/.exec(await outputOf('id', '--', user)) ?? [];
  return { uid: Number(uid), gid: name === group ? Number(gid) : 0 };
}

/** Resolves the path as the kernel does, and returns the first part of it that another user can change. */
export async function findPermissionProblem(
  path: string,
  owner: TrustedOwner = { uid: process.geteuid!(), gid: process.getegid!() },
): Promise<PermissionProblem | null> {
  const names = (isAbsolute(path) ? path : `${process.cwd()}/${path}`).split('/');
  let directory = '/';
  let isShared = false;
  for (let links = 0; names.length > 0 && links <= LINKS_MAX;) {
    const at = join(directory, names.shift()!);
    const found = await lstat(at).catch(() => null);
    if (found === null) {
      return isShared ? { text: `other users can create ${at}`, fix: MOVE_FIX, isMissing: true } : null;
    }
    const problem = (text: string, command: string): PermissionProblem => ({
      text: `${at} ${text}`,
      fix: `${found.isDirectory() ? MOVE_FIX + ', or' : 'review the file, then'} run: ${command} ${shellWord(at)}`,
    });
    if (found.uid !== 0 && found.uid !== owner.uid) {
      return problem(`is owned by user ${found.uid}`, found.isSymbolicLink() ? 'chown -h root' : 'chown root');
    }
    if (found.isSymbolicLink()) {
      const target = await readlink(at).catch(() => '');
      names.unshift(...target.split('/'));
      directory = isAbsolute(target) ? '/' : dirname(at);
      links++;
      continue;
    }
    const writers = await describeOtherWriters(at, found, owner);
    isShared = writers !== null;
    const protectsEntries = found.isDirectory() && (found.mode & STICKY) !== 0 && names.length > 0;
    if (isShared && !protectsEntries) return problem(`is writable by ${writers}`, 'chmod go-w');
    directory = at;
  }
  return null;
}

async function describeOtherWriters(path: string, found: Stats, owner: TrustedOwner): Promise<string | null> {
  if (found.isCharacterDevice() || found.isSocket()) return null;
  if ((found.mode & constants.S_IWOTH) !== 0) return 'all users';
  if ((found.mode & constants.S_IWGRP) === 0) return null;
  if (found.gid !== 0 && found.gid !== owner.gid) return `group ${found.gid}`;
  // With an ACL, the group bits are the mask for the users that it names (acl(5)). Node cannot read ACLs.
  return (await outputOf('ls', '-ldn', path))[10] === '+' ? 'the users in its access control list' : null;
}

function outputOf(program: string, ...args: string[]): Promise<string> {
  return toolOutput(program, args, { timeoutMs: LOOKUP_TIMEOUT_MS, env: { PATH: '/usr/bin:/bin' } }).catch(() => '');
}
