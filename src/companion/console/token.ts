/**
 * Derives the read-only and admin tokens of the web console from the cluster key. Each token works on every node, and
 * reveals neither the key nor the other token.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Cluster } from '../../base/cluster.js';
import { readClusterKeys } from '../../config/key.js';
import type { AccessLevel } from './protocol.js';

const RIGHTS: readonly AccessLevel[] = ['watch', 'steer'];
const RELOAD_INTERVAL_MS = 1000;

export function deriveConsoleToken(key: Uint8Array, cluster: string, right: AccessLevel): string {
  return `${right}-${createHmac('sha256', key).update(`baton console token 1\n${cluster}\n${right}`).digest('hex').slice(0, 40)}`;
}

/**
 * Verifies tokens against the current key file. During a key rotation the tokens of both keys are valid, and the old
 * key's tokens expire when that key is removed.
 */
export class TokenVerifier {
  readonly #cluster: Pick<Cluster, 'name' | 'key'>;
  #known: { right: AccessLevel; token: Buffer }[] = [];
  #readAt = performance.now();

  /** Throws `KeyError` if the key file cannot be read. */
  constructor(cluster: Pick<Cluster, 'name' | 'key'>) {
    this.#cluster = cluster;
    this.#read();
  }

  /** Returns the access level that a token grants, or null if it is not a token of this cluster. */
  accessLevel(token: string): AccessLevel | null {
    if (performance.now() - this.#readAt >= RELOAD_INTERVAL_MS) {
      try {
        this.#read();
      } catch {
        // Keep the previous keys. batond does the same, and raises an alarm that users must still be able to see.
      }
    }
    const given = Buffer.from(token);
    return (
      this.#known.find((one) => one.token.length === given.length && timingSafeEqual(one.token, given))?.right ?? null
    );
  }

  #read(): void {
    this.#readAt = performance.now();
    const { name, key: path } = this.#cluster;
    this.#known = readClusterKeys(path).flatMap((key) =>
      RIGHTS.map((right) => ({ right, token: Buffer.from(deriveConsoleToken(key, name, right)) })),
    );
  }
}
