/** The errors with which batond refuses to start. */

import { whyFormatIsUnknown } from '../config/reading/stored-format.js';

/**
 * The error for a batond that cannot start. The message says why and what to do, and `exitCode` is one of the exit
 * codes that all commands share.
 */
export class StartupError extends Error {
  override readonly name = 'StartupError';
  /**
   * `mayPass` means that the problem may be temporary, so a retry can succeed without any change to a file or the
   * command line.
   */
  constructor(
    message: string,
    readonly exitCode: 1 | 2,
    readonly mayPass = exitCode === 1,
  ) {
    super(message);
  }
}

const ERRNO_REASONS: Record<string, string> = {
  ENOENT: 'it does not exist and cannot be created',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOTDIR: 'a part of the path is not a directory',
  EEXIST: 'it is not a directory',
  ENOSPC: 'the disk is full',
};

export function unusableDirectoryError(
  what: 'run' | 'state',
  path: string,
  flag: string,
  error: unknown,
): StartupError {
  const code = (error as NodeJS.ErrnoException).code ?? String(error);
  return new StartupError(
    `the ${what} directory ${path} cannot be used: ${ERRNO_REASONS[code] ?? code}\nFix the directory, or choose another one with ${flag}.`,
    1,
  );
}

export const anotherBatondError = (does: string): StartupError =>
  new StartupError(
    `another batond ${does}\nStop that batond first. To run with --shadow beside it, pass a separate --run-dir and --state-dir.`,
    1,
  );

/** Throws if a later version wrote the record. Ignoring it would lose what that version has stored. */
export function assertKnownFormat(path: string, record: unknown): void {
  const why = whyFormatIsUnknown(record);
  if (why !== null) {
    throw new StartupError(
      `${path} cannot be used: ${why}\nInstall the version that wrote the file, or delete the file.`,
      2,
    );
  }
}
