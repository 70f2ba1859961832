/** What one companion tells another of its node, and between which addresses. Nothing can be ordered this way. */
import type { Cluster } from '../config/cluster.js';
import { readKeys } from '../config/key.js';
import type { Told } from '../drill/picture/absence.js';
import type { JournalEvent, NodeStatus } from '../status.js';
import type { Way } from './exchange.js';
import { isClusterWide } from './sight.js';

/** How far a journal has been told. Lines are numbered anew in each `run` of a companion. */
export interface Cursor {
  run: string;
  id: number;
}

export interface Question {
  after: Cursor | null;
}

export interface News {
  status: NodeStatus;
  /** Those after the question's cursor, on the clock of `status.now`. */
  lines: Told[];
  cursor: Cursor;
}

/** Lines of one node, in one answer and in the memory of another. */
export const NEWS_MAX = 1000;

/** The rest every node journals alike, or sees in its own status. */
const ITS_ALONE: ReadonlySet<JournalEvent> = new Set<JournalEvent>([
  ...(['node-started', 'node-stopping', 'stalled', 'lease', 'gate', 'fencing', 'unfencing'] as const),
  ...(['nic-health', 'port', 'cabling', 'clash', 'rival', 'address-conflict', 'mended'] as const),
  ...(['switch-started', 'switch-done', 'switch-failed', 'switch-refused', 'link-locked', 'link-unlocked'] as const),
  ...(['program', 'check', 'operator', 'console', 'drill', 'copy', 'notify'] as const),
]);

export function isNews({ event, cause }: Told): boolean {
  return event === 'alarm-raised' || event === 'alarm-cleared' ? !isClusterWide(cause) : ITS_ALONE.has(event);
}

/** One on each net of heartbeats, between the addresses that these take: the first of each, in the first family that both have. */
export function waysBetween({ nodes, nets, port }: Cluster, asker: string, asked: string): Way[] {
  const addressesOf = (node: string, net: string) =>
    nodes.find(({ name }) => name === node)?.nets.find((one) => one.net === net)?.addresses ?? [];
  return nets
    .filter(({ heartbeat }) => heartbeat !== undefined)
    .sort((a, b) => Number(b.heartbeat === 'private') - Number(a.heartbeat === 'private'))
    .flatMap(({ name }) =>
      [4, 6]
        .flatMap((family): Way[] => {
          const [from, to] = [asker, asked].map((node) => addressesOf(node, name).find((it) => it.family === family));
          return from && to ? [{ from: from.address, to: to.address, port }] : [];
        })
        .slice(0, 1),
    );
}

/** Reads the key file at each call. While that is damaged the last good keys serve, as they do in batond, which has an alarm for it. */
export function keysIn(path: string): () => readonly Uint8Array[] {
  let keys: Uint8Array[] = [];
  return () => {
    try {
      keys = readKeys(path);
    } catch {
      // The former ones stay.
    }
    return keys;
  };
}
