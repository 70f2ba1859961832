/**
 * Reads files in bounded time and memory, even if a path names a pipe or a device. Every function throws a
 * `NodeJS.ErrnoException`. docs/reference/limits.md lists the limits.
 */

import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from 'node:fs';
import { open } from 'node:fs/promises';

export const MIB = 1024 * 1024;
/** The size limit of a certificate, a bundle of certificates or a private key. */
export const PEM_FILE_MAX_BYTES = 4 * MIB;
/** The size limit of the files that baton itself stores, and of the host's files that it inspects. */
export const DATA_FILE_MAX_BYTES = 64 * MIB;
/** The size limit of a recording. batond starts a new file at a quarter of it. */
export const RECORDING_MAX_BYTES = 256 * MIB;

/** Without O_NONBLOCK, opening a named pipe waits until another process opens it too. */
export const READ_WITHOUT_WAITING = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY;

const CHUNK_BYTES = 64 * 1024;
const PIPE_WRITER_TIMEOUT_MS = 500;
const PIPE_TIMEOUT_MS = 10_000;
const PIPE_POLL_MS = 5;

/** Thrown if a file is too large, too slow or of the wrong type. `reason` is the message without the path. */
export class FileLimitError extends Error {
  override readonly name = 'FileLimitError';
  constructor(
    readonly path: string,
    readonly code: 'EFBIG' | 'ETIMEDOUT' | 'EINVAL',
    readonly reason: string,
  ) {
    super(`${path}: ${reason}`);
  }
}

/** Returns why a file could not be read: the limit that it exceeds, or the system's error code. */
export function readFailureReason(error: unknown): string {
  return error instanceof FileLimitError ? error.reason : ((error as NodeJS.ErrnoException).code ?? String(error));
}

/** Throws for a pipe, a device or a file that is too large. A directory passes, because reading it fails with EISDIR. */
export function assertRegularFile(path: string, stats: Stats, maxBytes = DATA_FILE_MAX_BYTES): void {
  if (!stats.isFile() && !stats.isDirectory()) throw new FileLimitError(path, 'EINVAL', 'it is not a regular file');
  assertSize(path, stats.size, maxBytes);
}

function assertSize(path: string, bytes: number, maxBytes: number): void {
  if (bytes > maxBytes) {
    throw new FileLimitError(path, 'EFBIG', `the file is larger than the limit of ${maxBytes / MIB} MiB`);
  }
}

export function readRegularFileSync(path: string, maxBytes = DATA_FILE_MAX_BYTES): Buffer {
  const file = openSync(path, READ_WITHOUT_WAITING);
  try {
    assertRegularFile(path, fstatSync(file), maxBytes);
    return readOpenFile(path, file, maxBytes);
  } finally {
    closeSync(file);
  }
}

export async function readRegularFile(path: string, maxBytes = DATA_FILE_MAX_BYTES): Promise<Buffer> {
  await using file = await open(path, READ_WITHOUT_WAITING);
  const stats = await file.stat();
  assertRegularFile(path, stats, maxBytes);
  // Node reads no more than the reported size, unless that is zero, as it is for the files in /proc.
  return stats.size === 0 ? readOpenFile(path, file.fd, maxBytes) : await file.readFile();
}

/** Reads a file or pipe that was opened with O_NONBLOCK to its end. It blocks the thread while it waits for a pipe. */
export function readOpenFile(path: string, file: number, maxBytes: number): Buffer {
  const startedAt = performance.now();
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  const chunks: Buffer[] = [];
  for (let length = 0; ;) {
    const count = readIfReady(file, chunk);
    if (count === 0 && (length > 0 || !fstatSync(file).isFIFO())) return Buffer.concat(chunks);
    if (count !== null && count > 0) {
      length += count;
      assertSize(path, length, maxBytes);
      chunks.push(Buffer.from(chunk.subarray(0, count)));
      continue;
    }
    const waitedMs = performance.now() - startedAt;
    if (count === 0 && waitedMs > PIPE_WRITER_TIMEOUT_MS) {
      throw new FileLimitError(path, 'ETIMEDOUT', 'it is a pipe that no program writes to');
    }
    if (waitedMs > PIPE_TIMEOUT_MS) {
      throw new FileLimitError(path, 'ETIMEDOUT', `the input did not end within ${PIPE_TIMEOUT_MS / 1000} s`);
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PIPE_POLL_MS);
  }
}

/** Returns the number of bytes read, or null if the writer has not sent any more yet. */
function readIfReady(file: number, into: Buffer): number | null {
  try {
    return readSync(file, into);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return null;
    throw error;
  }
}
