/** Reads the active configuration from the state directory, for when the file on disk cannot be used (rule F8). */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { STATE_FILE } from '../../../drivers/linux/storage/state-store.js';
import { readAcceptedConfig, type AcceptedConfig } from './accepted-config.js';
import { RevisionStore } from './revision-store.js';

/** `key` is absent if an early version of baton stored the revision. */
export type StoredConfig = Pick<AcceptedConfig, 'text'> & Partial<AcceptedConfig>;

/**
 * Returns the active revision or, if none was ever applied, the text that this node last ran. Returns null if the
 * directory has neither or cannot be read.
 */
export async function readStoredConfig(stateDir: string): Promise<StoredConfig | null> {
  const accepted = await readAcceptedConfig(stateDir);
  try {
    const store = new RevisionStore(stateDir);
    const running = store.record()?.running;
    const text = running === undefined ? null : await store.text(running.id);
    return text === null ? accepted : { ...accepted, text };
  } catch {
    return null;
  }
}

/** Returns whether a batond has run with this state directory. */
export async function holdsClusterState(stateDir: string): Promise<boolean> {
  return existsSync(join(stateDir, STATE_FILE)) || (await readStoredConfig(stateDir)) !== null;
}
