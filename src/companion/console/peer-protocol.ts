/**
 * Defines what one companion process reports to another about its node, and which addresses they use. The protocol is
 * read-only and carries no commands.
 */

import type { Cluster } from '../../base/cluster.js';
import { readClusterKeys } from '../../config/key.js';
import { eventTraits } from '../../core/event-catalog.js';
import type { NodeStatus } from '../../core/status.js';
import type { NodeLogEntry } from '../../render/charts/node-history.js';
import { isClusterWideAlarm } from '../../render/diagnosis/alarm-findings.js';
import type { PeerRoute } from './peer-rpc.js';

/**
 * Marks how far a node's events have been sent to another node. Event IDs restart whenever the sending process
 * restarts, so `run` identifies that process.
 */
export interface EventCursor {
  run: string;
  id: number;
}

export interface PeerStatusAndEventsRequest {
  after: EventCursor | null;
}

export interface PeerStatusAndEvents {
  status: NodeStatus;
  /** The events after the request's cursor. Their times are on the same clock as `status.now`. */
  lines: NodeLogEntry[];
  cursor: EventCursor;
}

/** The maximum number of events that a node sends in one response, and that another node keeps in memory for it. */
export const MAX_EVENTS_PER_PEER = 1000;

/** Returns whether the other nodes can learn of the event only from the node that logged it. */
export function isNodeLocalEvent({ event, cause }: NodeLogEntry): boolean {
  const { scope } = eventTraits(event);
  return scope === 'alarm' ? !isClusterWideAlarm(cause) : scope === 'node';
}

/**
 * Returns one route for each heartbeat network. It uses the same addresses as the heartbeats: each node's first address
 * in the first address family that both have.
 */
export function routesBetweenNodes({ nodes, nets, port }: Cluster, fromNode: string, toNode: string): PeerRoute[] {
  const addressesOnNet = (node: string, net: string) =>
    nodes.find(({ name }) => name === node)?.nets.find((one) => one.net === net)?.addresses ?? [];
  return nets
    .filter(({ heartbeat }) => heartbeat !== undefined)
    .sort((a, b) => Number(b.heartbeat === 'private') - Number(a.heartbeat === 'private'))
    .flatMap(({ name }) =>
      [4, 6]
        .flatMap((family): PeerRoute[] => {
          const [from, to] = [fromNode, toNode].map((node) =>
            addressesOnNet(node, name).find((it) => it.family === family),
          );
          return from && to ? [{ from: from.address, to: to.address, port }] : [];
        })
        .slice(0, 1),
    );
}

/**
 * Returns a function that reads the key file on each call. While the file is damaged, it returns the last good keys.
 * batond does the same, and raises an alarm.
 */
export function createKeyFileReader(path: string): () => readonly Uint8Array[] {
  let keys: Uint8Array[] = [];
  return () => {
    try {
      keys = readClusterKeys(path);
    } catch {
      // Keep the previous keys.
    }
    return keys;
  };
}
