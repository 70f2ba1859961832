/**
 * Remembers the configuration that this node last ran, whether or not it was a revision. Commands that are not in it
 * count as new.
 */
import { join } from 'node:path';
import { replaceFile } from '../../config/replace-file.js';
import { readRegularFile } from '../../config/reading/bounded-file.js';

const FILE = 'accepted.json';

export interface AcceptedConfig {
  text: string;
  /** The path of this node's key file. A text that came from a peer names the peer's. */
  key: string;
  /**
   * Whether the node has never met another node with this configuration. It may then be unusable, so a restart replaces
   * it with the file on disk (rule F8).
   */
  isUntested?: boolean;
}

/** Returns null if the record is missing, damaged or unreadable. */
export async function readAcceptedConfig(stateDir: string): Promise<AcceptedConfig | null> {
  try {
    const { text, key, isUntested } = JSON.parse(
      (await readRegularFile(join(stateDir, FILE))).toString(),
    ) as Partial<AcceptedConfig>;
    return typeof text === 'string' && typeof key === 'string'
      ? { text, key, ...(isUntested === true && { isUntested }) }
      : null;
  } catch {
    return null;
  }
}

/** Throws `ErrnoException`. */
export async function writeAcceptedConfig(stateDir: string, accepted: AcceptedConfig): Promise<void> {
  const known = await readAcceptedConfig(stateDir);
  if (known?.text !== accepted.text || known.key !== accepted.key || !known.isUntested !== !accepted.isUntested)
    await replaceFile(join(stateDir, FILE), JSON.stringify(accepted));
}
