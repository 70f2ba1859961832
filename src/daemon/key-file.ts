/** Checks the key file for changes once per second, so that a key rotation needs no restart. */

import { stat } from 'node:fs/promises';
import { keyId, readClusterKeys } from '../config/key.js';
import { fileChangeStamp } from './revisions/file-stamp.js';

const POLL_INTERVAL_MS = 1000;

export interface KeyFileContents {
  /** The keys, with the newest last. The list is empty if the file is unusable. */
  keys: Uint8Array[];
  trouble?: string;
}

/** Reports each change of the keys, and each new error, once. Returns a function that stops the watch. */
export function watchKeyFile(
  path: string,
  present: readonly Uint8Array[],
  onFound: (found: KeyFileContents) => void,
): () => void {
  let lastReported = present.map(keyId).join();
  let lastStamp = '';
  const poll = async (): Promise<void> => {
    const now = await stat(path, { bigint: true }).then(fileChangeStamp, String);
    if (now === lastStamp) return;
    lastStamp = now;
    const found = read(path);
    const summary = found.trouble ?? found.keys.map(keyId).join();
    if (summary === lastReported) return;
    lastReported = summary;
    onFound(found);
  };
  const timer = setInterval(() => void poll(), POLL_INTERVAL_MS);
  timer.unref();
  return () => clearInterval(timer);
}

function read(path: string): KeyFileContents {
  try {
    return { keys: readClusterKeys(path) };
  } catch (error) {
    return { keys: [], trouble: (error as Error).message };
  }
}
