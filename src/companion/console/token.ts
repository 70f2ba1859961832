/** The page's two tokens. They follow from the cluster key, so each works on every node, and none tells the key or the other. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Cluster } from '../config/cluster.js';
import { readKeys } from '../config/key.js';
import type { Right } from './wire.js';

const RIGHTS: readonly Right[] = ['watch', 'steer'];
const READ_EACH_MS = 1000;

export function tokenOf(key: Uint8Array, cluster: string, right: Right): string {
  return `${right}-${createHmac('sha256', key).update(`baton console token 1\n${cluster}\n${right}`).digest('hex').slice(0, 40)}`;
}

/** Follows the key file: during a rotation the tokens of both keys are good, and those of the old one end with it. */
export class Tokens {
  readonly #cluster: Pick<Cluster, 'name' | 'key'>;
  #known: { right: Right; token: Buffer }[] = [];
  #readAt = performance.now();

  /** Throws KeyError. */
  constructor(cluster: Pick<Cluster, 'name' | 'key'>) {
    this.#cluster = cluster;
    this.#read();
  }

  /** Null: it is no token of this cluster. */
  rightOf(token: string): Right | null {
    if (performance.now() - this.#readAt >= READ_EACH_MS) {
      try {
        this.#read();
      } catch {
        // batond goes on with the keys that it has, too, and raises an alarm that somebody should be able to see.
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
    this.#known = readKeys(path).flatMap((key) =>
      RIGHTS.map((right) => ({ right, token: Buffer.from(tokenOf(key, name, right)) })),
    );
  }
}
