/**
 * Predicts whether a program can be run, for a node's readiness and for the host checks. Code that runs a program must not use the
 * prediction, because the program starts outside batond's sandbox, and only the attempt shows whether noexec applies to it there.
 */

import { constants } from 'node:fs';
import { isAccessDenied } from '../file-access.js';
import { findMountOf } from '../keeper/mounts.js';
import { refusalOfProgram, type Refusal } from './trust.js';

/** `noexecMount` is the mount point that forbids the program's execution. */
export type ExpectedRefusal = Refusal & { noexecMount?: string };

/** Returns why baton or the kernel would refuse the program, or null if neither would. */
export function expectedRefusalOf(program: string): ExpectedRefusal | null {
  return refusalOfProgram(program) ?? refusalOfMount(program);
}

export const whyProgramCannotRun = (program: string): string | null => expectedRefusalOf(program)?.text ?? null;

/**
 * Returns a refusal if the kernel does not execute the program because of a noexec mount. A denial for any other reason
 * proves nothing, because commands run with other rights than the caller has.
 */
export function refusalOfMount(program: string): ExpectedRefusal | null {
  const mount = isAccessDenied(program, constants.X_OK) ? findMountOf(program) : undefined;
  if (!mount?.options.includes('noexec')) return null;
  const text = `${program} is on ${mount.point}, which is mounted with noexec`;
  return { how: 'refused', text, noexecMount: mount.point };
}
