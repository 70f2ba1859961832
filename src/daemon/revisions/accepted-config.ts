/**
 * Remembers the configuration that this node last ran, whether or not it was a revision. Commands that are not in it
 * count as new.
 */

import { join } from 'node:path';
import { readRegularFile } from '../../config/reading/bounded-file.js';
import { STORED_FORMAT } from '../../config/reading/stored-format.js';
import { replaceFile } from '../../config/replace-file.js';
import { assertKnownFormat } from '../../host/startup-error.js';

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
  /** Whether the next start must not check the file on disk, because an operator or the other nodes have chosen it. */
  isFileChosen?: boolean;
}

/** Returns null if the record is missing, damaged or unreadable. Throws `StartupError` if it has an unknown format. */
export async function readAcceptedConfig(stateDir: string): Promise<AcceptedConfig | null> {
  const path = join(stateDir, FILE);
  const record = await readRegularFile(path)
    .then((bytes) => JSON.parse(bytes.toString()) as Partial<AcceptedConfig> | null)
    .catch(() => null);
  assertKnownFormat(path, record);
  const { text, key, isUntested, isFileChosen } = record ?? {};
  return typeof text === 'string' && typeof key === 'string'
    ? { text, key, ...(isUntested === true && { isUntested }), ...(isFileChosen === true && { isFileChosen }) }
    : null;
}

/** Throws `ErrnoException`. */
export async function writeAcceptedConfig(stateDir: string, accepted: AcceptedConfig): Promise<void> {
  const known = await readAcceptedConfig(stateDir);
  const hasSameFlags = !known?.isUntested === !accepted.isUntested && !known?.isFileChosen === !accepted.isFileChosen;
  if (known?.text !== accepted.text || known.key !== accepted.key || !hasSameFlags) {
    await replaceFile(join(stateDir, FILE), JSON.stringify({ format: STORED_FORMAT, ...accepted }));
  }
}
