/** Writes a gzip-compressed tar archive. */

import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { pack, type Pack } from 'tar-stream';

export interface TarMember {
  folder: string;
  name: string;
  content: Buffer;
}

const MODE = 0o600;

/**
 * Writes the archive to a new file that only its owner can read. It never overwrites a file, and leaves none behind on
 * failure. Members are read one at a time to limit memory use. Throws `ErrnoException`.
 */
export async function writeTar(path: string, members: AsyncIterable<TarMember>, signal: AbortSignal): Promise<void> {
  const file = await open(path, 'wx', MODE);
  const archive = pack();
  try {
    await Promise.all([
      addMembers(archive, members),
      pipeline(archive, createGzip(), file.createWriteStream(), { signal }),
    ]);
  } catch (error) {
    archive.destroy();
    await rm(path, { force: true });
    throw error;
  }
}

async function addMembers(archive: Pack, members: AsyncIterable<TarMember>): Promise<void> {
  for await (const { folder, name, content } of members) {
    await new Promise<void>((resolve, reject) => {
      const entry = archive.entry({ name: join(folder, name), mode: MODE }, content, (error) =>
        error ? reject(error) : resolve(),
      );
      entry.on('error', reject);
    });
  }
  archive.finalize();
}
