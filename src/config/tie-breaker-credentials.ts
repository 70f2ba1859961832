/**
 * The credentials of a tie-breaker, which are all that it knows about its cluster. Its keys are one-way derivations of
 * the cluster keys, and are good only for authenticating the messages between the nodes and the tie-breaker.
 */

import { createHmac } from 'node:crypto';
import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { KeyError } from './key.js';
import { MIB, readFailureReason, readRegularFileSync } from './reading/bounded-file.js';
import { STORED_FORMAT, whyFormatIsUnknown } from './reading/stored-format.js';
import { shellWord } from './shell-quote.js';
import { isTieBreakerPort, parseTieBreakerAddress } from './values/tie-breaker-address.js';

export const DEFAULT_CREDENTIALS_PATH = '/etc/baton/tie-breaker.key';

/** The command with which another host fetches credentials from this node. */
export const JOIN_COMMAND = `baton join ${hostname()} --tie-breaker`;

/** The file holds this object as one line of JSON. */
export interface TieBreakerCredentials {
  cluster: string;
  /** The host name or IP address at which the nodes reach the tie-breaker. */
  host: string;
  port: number;
  /** One transport key in hex, or two during a key rotation. */
  keys: string[];
}

export function deriveTransportKey(clusterKey: Uint8Array): Buffer {
  return createHmac('sha256', clusterKey).update('baton tie-breaker transport 1').digest();
}

export const serializeCredentials = (credentials: TieBreakerCredentials): string =>
  `${JSON.stringify({ format: STORED_FORMAT, ...credentials })}\n`;

/** Returns null if the text does not hold valid credentials. Throws `KeyError`, naming `source`, if their format is unknown. */
export function parseCredentials(text: string, source = 'from the node'): TieBreakerCredentials | null {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  const why = whyFormatIsUnknown(value);
  if (why !== null) throw new KeyError(`tie-breaker credentials ${source}: ${why}`, 'upgrade baton on this host');
  const { cluster, host, port, keys } = (value ?? {}) as Record<string, unknown>;
  if (typeof cluster !== 'string' || !/^[\w.-]{1,63}$/.test(cluster) || !isTieBreakerPort(port)) return null;
  if (typeof host !== 'string' || parseTieBreakerAddress(host)?.host !== host) return null;
  const isKey = (key: unknown): key is string => typeof key === 'string' && /^[0-9a-f]{64}$/.test(key);
  if (!Array.isArray(keys) || keys.length < 1 || keys.length > 2 || !keys.every(isKey)) return null;
  return { cluster, host, port, keys };
}

/** Throws `KeyError` if the file is missing, invalid or accessible to all users. */
export function readCredentials(path: string): TieBreakerCredentials {
  const failure = (why: string, fix?: string): KeyError => new KeyError(`tie-breaker credentials ${path}: ${why}`, fix);
  const fetch = 'run: baton join NODE --tie-breaker';
  let text: string;
  try {
    text = readRegularFileSync(path, MIB).toString();
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    throw isMissing ? failure('the file does not exist', fetch) : failure(readFailureReason(error));
  }
  // The group's bits are not checked, because systemd passes the file to the service with an ACL, which sets them.
  if ((statSync(path).mode & 0o007) !== 0) {
    throw failure('other users have access to the file', `run: chmod 0600 ${shellWord(path)}`);
  }
  const credentials = parseCredentials(text, path);
  if (credentials === null) throw failure('the file is not valid', fetch);
  return credentials;
}
