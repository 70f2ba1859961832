/**
 * The companion service that serves the web console and the metrics, and answers queries from the consoles of other
 * nodes.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { startPrometheusMetrics } from '../metrics/metrics.js';
import type { CompanionService } from '../service.js';
import { ConsoleErrorAlarmAggregator } from './combined-alarm.js';
import { RETRY_DELAY_MS, serveHttp } from './http-process.js';
import { servePeerRequests } from './peer-server.js';
import { ConsoleRouter } from './router.js';
import { StatusPoller } from './status-poller.js';

/**
 * Runs the service. It retries by itself if the HTTP process fails, so that the metrics and the event history are opened
 * only once and miss no events.
 */
export const runCompanionService: CompanionService = async (context) => {
  const { cluster, signal } = context;
  const metrics = startPrometheusMetrics(context);
  const problems = new ConsoleErrorAlarmAggregator(context.alarm);
  const poller = new StatusPoller(context, problems);
  poller.start();
  const peerServer = servePeerRequests(context, poller.past, problems);
  const unavailable = `the web console and the metrics cannot be served on ${cluster.console!.listen}`;
  const report = (reason: string | null): void => problems.set('page', reason && `${unavailable}: ${reason}`);
  while (!signal.aborted) {
    try {
      const site = new ConsoleRouter(context, poller, metrics);
      await serveHttp(context, (exchange) => site.handleRequest(exchange), report);
    } catch (error) {
      if (!signal.aborted) report((error as Error).message);
      await sleep(RETRY_DELAY_MS, undefined, { signal }).catch(() => undefined);
    }
  }
  await peerServer;
};
