/** Defines one entry of the support archive, and reads the two most common sources: command output and log files. */

import { open, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { runTool } from '../../../drivers/host-tool.js';
import { READ_WITHOUT_WAITING } from '../../config/reading/bounded-file.js';
import { listDirectoryOrEmpty } from '../../host/host-files.js';

export interface SupportArchiveEntry {
  name: string;
  /** Returns the entry's content, or throws the reason why it is unavailable. The archive is then created without it. */
  read: () => string | Promise<string>;
}

const RUN_WITHIN_MS = 10_000;
/**
 * The amount to include from the end of a log. It covers days of incidents, and is still small enough to email once
 * compressed.
 */
const TAIL_BYTES = 8 * 1024 * 1024;

/** Runs a command and returns all of its output, even if it fails. Throws if the program is not installed. */
export async function captureCommandOutput(
  [program, ...args]: readonly string[],
  signal: AbortSignal,
  withinMs = RUN_WITHIN_MS,
): Promise<string> {
  // The network tools are in sbin, which is missing from ordinary users' PATH, and from root's after a plain `su`.
  const PATH = `${process.env['PATH'] ?? '/usr/bin'}:/usr/sbin:/sbin`;
  const env = { ...process.env, LC_ALL: 'C', NO_COLOR: '1', PATH };
  const options = { env, signal, timeoutMs: withinMs, outputMaxBytes: 4 * TAIL_BYTES };
  const { code, failure, stdout, stderr } = await runTool(program!, args, options);
  if (code === 'ENOENT') throw new Error(`${program} ${failure}`);
  return `${stdout}${stderr}${failure === null ? '' : `(${failure})\n`}`;
}

/**
 * Returns the newest complete lines of a log and its rotated predecessors, in chronological order. Throws
 * `ErrnoException`.
 */
export async function readRotatedLogTail(path: string, bytesMax = TAIL_BYTES): Promise<string> {
  const folder = dirname(path);
  const rotated = listDirectoryOrEmpty(folder).filter(
    (name) => /^\d{8}-\d{4}-\d+-(.*)$/.exec(name)?.[1] === basename(path),
  );
  // The counter in a name may or may not have a leading zero, and can exceed 9.
  rotated.sort(new Intl.Collator('en', { numeric: true }).compare);
  const pieces: Buffer[] = [];
  let room = bytesMax;
  for (const name of [...rotated, basename(path)].reverse()) {
    const { piece, isWhole } = await readFileTail(join(folder, name), room);
    // A truncated first line is dropped, because it may start with the remainder of a secret that would no longer be
    // recognized.
    pieces.unshift(isWhole ? piece : piece.subarray(piece.indexOf('\n') + 1 || piece.length));
    room -= piece.length;
    if (!isWhole) break;
  }
  return Buffer.concat(pieces).toString();
}

async function readFileTail(path: string, bytesMax: number): Promise<{ piece: Buffer; isWhole: boolean }> {
  const found = await stat(path);
  // A log path may be a device or a pipe, and reading it might never end.
  if (!found.isFile()) throw new Error(`${path} is not a regular file`);
  const length = Math.min(found.size, bytesMax);
  await using file = await open(path, READ_WITHOUT_WAITING);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, found.size - length);
  return { piece: buffer.subarray(0, bytesRead), isWhole: length === found.size };
}
