/** Works out a node's configuration with a tie-breaker as its arbiter, for the commands that `baton join` runs there. */

import type { Cluster } from '../../base/cluster.js';
import { nodeWithAddress } from '../../base/configured/arbiter-location.js';
import { ConfigEditor } from '../../config/editor.js';
import { parseCluster, readClusterFile } from '../../config/parse.js';
import { readRegularFileSync } from '../../config/reading/bounded-file.js';
import { decodeTextFile, TEXT_FILE_MAX_BYTES } from '../../config/reading/text-file.js';
import {
  DEFAULT_TIE_BREAKER_PORT,
  formatTieBreakerAddress,
  parseTieBreakerAddress,
  TIE_BREAKER_ADDRESS_FORMAT,
  type TieBreakerAddress,
} from '../../config/values/tie-breaker-address.js';
import { CommandFailure, EXIT } from '../command.js';
import { setTieBreakerInConfig } from './draft.js';

export const APPLY_ADVICE = 'To activate it without downtime, run on this node: baton apply';

export interface TieBreakerConfig {
  address: TieBreakerAddress;
  cluster: Cluster;
  /** The new text of the file, or null if the file already names this tie-breaker. */
  text: string | null;
}

export function requireTieBreakerAddress(text: string): TieBreakerAddress {
  const address = parseTieBreakerAddress(text);
  if (address === null) {
    throw new CommandFailure(`"${text}" is not a valid address; expected ${TIE_BREAKER_ADDRESS_FORMAT}`, EXIT.usage);
  }
  return address;
}

/**
 * The address is `given`, or else the one in the file, or else `fallback`. The file is validated only after the change,
 * because the file of two nodes with packages is not valid until it has an arbiter.
 */
export function configWithTieBreaker(path: string, given: string | undefined, fallback?: string): TieBreakerConfig {
  const { before, file } = openConfig(path);
  const configured = file.scalar(['quorum', 'arbiter', 'baton', 'address']);
  const chosen = given ?? configured ?? fallback;
  if (chosen === undefined) {
    throw new CommandFailure(`${path} does not name a tie-breaker yet, so give its address with --address`, EXIT.usage);
  }
  const address = requireTieBreakerAddress(chosen);
  const old = parseTieBreakerAddress(configured ?? '');
  const written = address.port === DEFAULT_TIE_BREAKER_PORT ? address.host : formatTieBreakerAddress(address);
  const text = old?.host === address.host && old.port === address.port ? null : setTieBreakerInConfig(before, written);
  const cluster = parseCluster(text ?? before, path);
  const node = nodeWithAddress(cluster, address.host);
  if (node !== undefined) {
    throw new CommandFailure(
      `${address.host} is the address of node ${node.name}. A tie-breaker must run on a host outside the cluster.`,
    );
  }
  return { address, cluster, text };
}

function openConfig(path: string): { before: string; file: ConfigEditor } {
  try {
    const before = decodeTextFile(readRegularFileSync(path, TEXT_FILE_MAX_BYTES));
    const file = new ConfigEditor(before);
    // This throws if the file has a syntax error.
    file.text();
    if (!file.hasMapping([])) throw new Error(`${path} is not a mapping`);
    return { before, file };
  } catch (error) {
    // The usual reader explains what is wrong with the file.
    readClusterFile(path);
    throw error;
  }
}
