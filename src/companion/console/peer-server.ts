/**
 * Answers requests from the web consoles of other nodes. It listens only on this node's own IP addresses, so the port
 * is not open on any virtual IP.
 */

import { randomUUID } from 'node:crypto';
import type { Server } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CompanionContext } from '../service.js';
import type { ConsoleErrorAlarmAggregator } from './combined-alarm.js';
import type { EventHistory } from './event-history.js';
import {
  isNodeLocalEvent,
  createKeyFileReader,
  MAX_EVENTS_PER_PEER,
  routesBetweenNodes,
  type PeerStatusAndEvents,
  type PeerStatusAndEventsRequest,
} from './peer-protocol.js';
import { listenForPeerRequests, type PeerRequestHandler } from './peer-rpc.js';

const RETRY_DELAY_MS = 2000;

/**
 * Starts the servers, which run until the context's signal is aborted. It does not throw: if the port is in use, it
 * raises the alarm and retries.
 */
export async function servePeerRequests(
  context: CompanionContext,
  past: EventHistory,
  problems: ConsoleErrorAlarmAggregator,
): Promise<void> {
  const { cluster, node, signal } = context;
  const routes = cluster.nodes.flatMap(({ name }) => (name === node ? [] : routesBetweenNodes(cluster, name, node)));
  const run = randomUUID();
  const handler: PeerRequestHandler = {
    askers: routes.map(({ from }) => from),
    keys: createKeyFileReader(cluster.key),
    answer: (question) => buildPeerUpdate(context, past, run, question as PeerStatusAndEventsRequest),
  };
  const missing = new Set(routes.map(({ to }) => to));
  const keep = (server: Server): void => {
    if (signal.aborted) server.close();
    else signal.addEventListener('abort', () => server.close());
  };
  while (missing.size > 0 && !signal.aborted) {
    let problem: string | null = null;
    for (const host of missing) {
      try {
        keep(await listenForPeerRequests(host, cluster.port, handler));
        missing.delete(host);
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        // batond may not have added the address yet. If it cannot add it, batond reports that itself.
        if (code === 'EADDRNOTAVAIL') continue;
        const why = code === 'EADDRINUSE' ? 'another program is using that port' : message;
        problem = `the web consoles of other nodes cannot get details from this node, because baton cannot listen on TCP port ${cluster.port} of ${host}: ${why}`;
      }
    }
    problems.set('answers', problem);
    if (missing.size > 0) await sleep(RETRY_DELAY_MS, undefined, { signal }).catch(() => undefined);
  }
}

async function buildPeerUpdate(
  { control }: CompanionContext,
  past: EventHistory,
  run: string,
  { after }: PeerStatusAndEventsRequest,
): Promise<PeerStatusAndEvents> {
  const { status } = await control.status();
  const lastSentId = after?.run === run ? after.id : 0;
  // Only real event log lines have a wall-clock time. The other entries were derived from the status.
  const lines = past.own
    .filter((one) => one.id > lastSentId && one.time !== undefined && isNodeLocalEvent(one))
    .slice(-MAX_EVENTS_PER_PEER);
  // Leave the NIC connectivity matrix and the recent decisions out of the response. No console shows them for another
  // node, and in a large cluster they are most of the status.
  const nets = status.nets.map((net) => ({ ...net, hearing: [] }));
  return { status: { ...status, nets, decisions: [] }, lines, cursor: { run, id: past.version } };
}
