/**
 * Encodes the conditions that make a node a poor place for packages, as one byte of flags. Later versions may add flags
 * and append bytes. The part is sent alongside the heartbeat header while any flag is set, and a header without it
 * means that none is set.
 */
import { PART_KIND, type HeartbeatPart } from './part.js';

const CANNOT_STORE = 1;
const LOSES_LEASE = 2;
const OUTLASTS_LEASE = 4;
const ASKS_FOR_TIME = 8;

export interface NodeHealthFlags {
  /**
   * Whether the node cannot write the cluster state to disk. It then cannot follow the coordinator's decisions, and
   * loses its lease when the cluster state next changes.
   */
  cannotStore: boolean;
  /** Whether the node has repeatedly lost its lease recently. */
  losesLease: boolean;
  /**
   * Whether the node's nftables rules may keep allowing its virtual IPs after its lease ends, as a result of
   * maintenance mode or a restart.
   */
  outlastsLease?: true;
  /** Whether the node's daemon is about to restart (rule U1). */
  asksForTime?: true;
}

export const NO_HEALTH_FLAGS: NodeHealthFlags = { cannotStore: false, losesLease: false };

/** Encodes the health flags. Returns no part if no flag is set. */
export function encodeHealthFlags({
  cannotStore,
  losesLease,
  outlastsLease,
  asksForTime,
}: NodeHealthFlags): HeartbeatPart[] {
  const flags =
    (cannotStore ? CANNOT_STORE : 0) |
    (losesLease ? LOSES_LEASE : 0) |
    (outlastsLease ? OUTLASTS_LEASE : 0) |
    (asksForTime ? ASKS_FOR_TIME : 0);
  return flags === 0 ? [] : [{ kind: PART_KIND.healthFlags, bytes: Uint8Array.of(flags) }];
}

export function decodeHealthFlags(parts: readonly HeartbeatPart[]): NodeHealthFlags {
  const flags = parts.find(({ kind }) => kind === PART_KIND.healthFlags)?.bytes[0] ?? 0;
  if (flags === 0) return NO_HEALTH_FLAGS;
  return {
    cannotStore: (flags & CANNOT_STORE) !== 0,
    losesLease: (flags & LOSES_LEASE) !== 0,
    ...((flags & OUTLASTS_LEASE) !== 0 && { outlastsLease: true }),
    ...((flags & ASKS_FOR_TIME) !== 0 && { asksForTime: true }),
  };
}
