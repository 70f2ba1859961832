/** Thrown when batond cannot start. The message says why and what to do; `exitCode` is one of those that all commands share. */
export class Unready extends Error {
  override readonly name = 'Unready';
  /** `mayPass`: nobody need change a file or the command for it, and the next try may go well. */
  constructor(
    message: string,
    readonly exitCode: 1 | 2,
    readonly mayPass = exitCode === 1,
  ) {
    super(message);
  }
}

const WHY: Record<string, string> = {
  ENOENT: 'it is not there and cannot be made',
  EACCES: 'this user may not write there',
  EPERM: 'this user may not write there',
  EROFS: 'the file system is read-only',
  ENOTDIR: 'a part of the path is not a directory',
  EEXIST: 'it is not a directory',
  ENOSPC: 'the disk is full',
};

export function unusable(what: 'run' | 'state', path: string, flag: string, error: unknown): Unready {
  const code = (error as NodeJS.ErrnoException).code ?? String(error);
  return new Unready(
    `the ${what} directory ${path} cannot be used: ${WHY[code] ?? code}\nmend it, or name another with ${flag}`,
    1,
  );
}

export const anotherBatond = (does: string): Unready =>
  new Unready(
    `another batond ${does}\nstop it first; a --shadow beside it wants a --run-dir and a --state-dir of its own`,
    1,
  );
