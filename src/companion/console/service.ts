/**
 * The companion service that serves the web console and the metrics, and answers queries from the consoles of other
 * nodes.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CompanionService } from '../service.js';
import { startPrometheusMetrics } from '../metrics/metrics.js';
import { servePeerRequests } from './peer-server.js';
import { startConsoleServer } from './listener.js';
import { StatusPoller } from './status-poller.js';
import { ConsoleRouter } from './router.js';
import { ConsoleErrorAlarmAggregator } from './combined-alarm.js';

const RETRY_DELAY_MS = 2000;

/**
 * Runs the service. It retries by itself while the port is in use, so that the metrics and the event history are opened
 * only once and miss no events.
 */
export const runCompanionService: CompanionService = async (context) => {
  const { cluster, signal } = context;
  const metrics = startPrometheusMetrics(context);
  const problems = new ConsoleErrorAlarmAggregator(context.alarm);
  const poller = new StatusPoller(context, problems);
  poller.start();
  const peerServer = servePeerRequests(context, poller.past, problems);
  while (!signal.aborted) {
    try {
      const site = new ConsoleRouter(context, poller, metrics);
      const server = await startConsoleServer(cluster.console!, (request, response) =>
        site.handleRequest(request, response),
      );
      problems.set('page', null);
      if (!signal.aborted) await once(signal, 'abort');
      server.close().closeAllConnections();
    } catch (error) {
      problems.set('page', (error as Error).message);
      await sleep(RETRY_DELAY_MS, undefined, { signal }).catch(() => undefined);
    }
  }
  await peerServer;
};
