/** Injects the faults `new-file` and `draft-file`, which give a node the scenario's replacement configuration. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../src/config/replace-file.js';
import type { DaemonProcess } from './daemon-process.js';

export async function installLaterFile(
  { fault, node }: { fault: 'new-file' | 'draft-file'; node: string },
  write: (() => Promise<unknown>) | undefined,
  daemon: DaemonProcess,
): Promise<null> {
  if (!write) throw new Error(`the scenario defines no replacement configuration file for ${node}`);
  await write();
  if (fault === 'draft-file') return null;
  daemon.expectNewFile();
  // This makes the next daemon run the file at once, as `baton apply --local` does, even if no daemon is running now.
  const path = join(daemon.stateDirectory, 'accepted.json');
  const text = await readFile(path, 'utf8').catch(() => null);
  if (text !== null) {
    await replaceFile(path, JSON.stringify({ ...(JSON.parse(text) as object), isUntested: true, isFileChosen: true }));
  }
  return null;
}
