/** Writes a gzip-compressed tar archive in the POSIX ustar format. */

import { open, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';

export interface TarMember {
  /** The member's directory, of at most 155 bytes. `name` may have at most 100 bytes. */
  folder: string;
  name: string;
  content: Buffer;
}

const BLOCK = 512;
const MODE = 0o600;

/**
 * Writes the archive to a new file that only its owner can read. It never overwrites a file, and leaves none behind on
 * failure. Members are read one at a time to limit memory use. Throws `ErrnoException`.
 */
export async function writeTar(path: string, members: AsyncIterable<TarMember>, signal: AbortSignal): Promise<void> {
  const file = await open(path, 'wx', MODE);
  try {
    await pipeline(tarBlocks(members), createGzip(), file.createWriteStream(), { signal });
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}

async function* tarBlocks(members: AsyncIterable<TarMember>): AsyncIterable<Buffer> {
  for await (const member of members) {
    yield tarHeader(member);
    yield member.content;
    yield Buffer.alloc((BLOCK - (member.content.length % BLOCK)) % BLOCK);
  }
  yield Buffer.alloc(2 * BLOCK);
}

function tarHeader({ folder, name, content }: TarMember): Buffer {
  const header = Buffer.alloc(BLOCK);
  const number = (value: number, offset: number, length: number): void =>
    void header.write(`${value.toString(8).padStart(length - 1, '0')}\0`, offset);
  header.write(name, 0, 100);
  number(MODE, 100, 8);
  // The owner and group are root.
  number(0, 108, 8);
  number(0, 116, 8);
  number(content.length, 124, 12);
  number(Math.floor(Date.now() / 1000), 136, 12);
  // The type flag marks a regular file.
  header.write('0', 156);
  header.write('ustar\0' + '00', 257);
  header.write(folder, 345, 155);
  // The checksum is computed with its own field filled with spaces.
  header.fill(' ', 148, 156);
  const sum = header.reduce((all, byte) => all + byte, 0);
  number(sum, 148, 7);
  return header;
}
