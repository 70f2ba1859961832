/** Writes a compressed tar archive in the form "ustar" of POSIX. */
import { open, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';

export interface Member {
  /** Of at most 155 bytes, and 100 for the name. */
  folder: string;
  name: string;
  content: Buffer;
}

const BLOCK = 512;
const MODE = 0o600;

/**
 * Makes a file that only its owner may read, never over an existing one, and leaves none if it fails. The members are asked for one
 * by one, so that only one is in memory. Throws ErrnoException.
 */
export async function writeTar(path: string, members: AsyncIterable<Member>, signal: AbortSignal): Promise<void> {
  const file = await open(path, 'wx', MODE);
  try {
    await pipeline(blocksOf(members), createGzip(), file.createWriteStream(), { signal });
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}

async function* blocksOf(members: AsyncIterable<Member>): AsyncIterable<Buffer> {
  for await (const member of members) {
    yield headerOf(member);
    yield member.content;
    yield Buffer.alloc((BLOCK - (member.content.length % BLOCK)) % BLOCK);
  }
  yield Buffer.alloc(2 * BLOCK);
}

function headerOf({ folder, name, content }: Member): Buffer {
  const header = Buffer.alloc(BLOCK);
  const number = (value: number, offset: number, length: number): void =>
    void header.write(`${value.toString(8).padStart(length - 1, '0')}\0`, offset);
  header.write(name, 0, 100);
  number(MODE, 100, 8);
  // Owner and group.
  number(0, 108, 8);
  number(0, 116, 8);
  number(content.length, 124, 12);
  number(Math.floor(Date.now() / 1000), 136, 12);
  // A regular file.
  header.write('0', 156);
  header.write('ustar\0' + '00', 257);
  header.write(folder, 345, 155);
  // The sum is taken with blanks in its own place.
  header.fill(' ', 148, 156);
  const sum = header.reduce((all, byte) => all + byte, 0);
  number(sum, 148, 7);
  return header;
}
