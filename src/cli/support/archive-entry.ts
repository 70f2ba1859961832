/** One file of the archive, and the two sources of most of them: programs and files of this host. */
import { execFile } from 'node:child_process';
import { open, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { namesIn } from '../daemon/host-files.js';

export interface Part {
  name: string;
  /** Throws with the reason why it is not to be had; the archive is made without it. */
  read: () => string | Promise<string>;
}

const RUN_WITHIN_MS = 10_000;
/** Of a journal or a log: days of trouble, and still small enough for a mail when it is compressed. */
const TAIL_BYTES = 8 * 1024 * 1024;

/** All that a program prints, also if it fails. Throws if it is not installed. */
export function printedBy(
  [program, ...words]: readonly string[],
  signal: AbortSignal,
  withinMs = RUN_WITHIN_MS,
): Promise<string> {
  // The tools of the network are in sbin, which the PATH of other users, and of root after a plain su, lacks.
  const PATH = `${process.env['PATH'] ?? '/usr/bin'}:/usr/sbin:/sbin`;
  const env = { ...process.env, LC_ALL: 'C', NO_COLOR: '1', PATH };
  const options = { env, signal, timeout: withinMs, killSignal: 'SIGKILL', maxBuffer: 4 * TAIL_BYTES } as const;
  return new Promise((resolve, reject) => {
    execFile(program!, words, options, (error, stdout, stderr) => {
      if (error?.code === 'ENOENT') return reject(new Error(`${program} is not installed`));
      const end = error?.killed ? `not done within ${withinMs / 1000} s` : `ended with ${error?.code ?? error?.signal}`;
      resolve(`${stdout}${stderr}${error ? `(${end})\n` : ''}`);
    });
  });
}

/** The newest whole lines of a rotated file and of those before it, the oldest first. Throws ErrnoException. */
export async function tailOf(path: string, bytesMax = TAIL_BYTES): Promise<string> {
  const folder = dirname(path);
  const rotated = namesIn(folder).filter((name) => /^\d{8}-\d{4}-\d+-(.*)$/.exec(name)?.[1] === basename(path));
  const pieces: Buffer[] = [];
  let room = bytesMax;
  for (const name of [...rotated.sort(), basename(path)].reverse()) {
    const { piece, isWhole } = await endOf(join(folder, name), room);
    // The rest of a line that was cut may be the rest of a secret.
    pieces.unshift(isWhole ? piece : piece.subarray(piece.indexOf('\n') + 1 || piece.length));
    room -= piece.length;
    if (!isWhole) break;
  }
  return Buffer.concat(pieces).toString();
}

async function endOf(path: string, bytesMax: number): Promise<{ piece: Buffer; isWhole: boolean }> {
  const found = await stat(path);
  // A log may go to a device or a pipe, and to read that might never end.
  if (!found.isFile()) throw new Error(`${path} is not a regular file`);
  const length = Math.min(found.size, bytesMax);
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, found.size - length);
    return { piece: buffer.subarray(0, bytesRead), isWhole: length === found.size };
  } finally {
    await file.close();
  }
}
