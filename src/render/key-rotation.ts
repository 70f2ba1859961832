/** Determines how far a rotation of the cluster key has come. */

import type { ClusterKeysStatus } from '../core/status.js';

/**
 * The phase of a key rotation:
 * - `none`: There is one key, both in the file and in memory.
 * - `spreading`: Some nodes do not accept the new key yet.
 * - `settling`: All nodes accept the new key, and are retiring the old one.
 * - `given-up`: The old key is retired, and stays in the file until `baton keygen --rotate --finish`.
 * - `leaving`: The old key is out of the file, but is still accepted from nodes that have not switched yet.
 */
export type KeyRotationPhase = 'none' | 'spreading' | 'settling' | 'given-up' | 'leaving';

export function keyRotationPhase({ file, taken, lacking, unheard, leaving }: ClusterKeysStatus): KeyRotationPhase {
  if (file.length < 2) return leaving.length > 0 ? 'leaving' : 'none';
  if (taken.length < 2) return 'given-up';
  return lacking.length + unheard.length > 0 ? 'spreading' : 'settling';
}
