/** Serves the live page and the metrics. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Duty } from '../companion/duty.js';
import { openMetrics } from '../metrics/metrics.js';
import { listen } from './listener.js';
import { Lookout } from './lookout.js';
import { Site } from './site.js';

const AGAIN_MS = 2000;

/** It tries again by itself while the port is taken, so that metrics and past are opened once, and miss nothing meanwhile. */
export const duty: Duty = async (charge) => {
  const { cluster, alarm, signal } = charge;
  const metrics = openMetrics(charge);
  const lookout = new Lookout(charge);
  lookout.start();
  while (!signal.aborted) {
    try {
      const site = new Site(charge, lookout, metrics);
      const server = await listen(cluster.console!, (request, response) => site.answer(request, response));
      alarm(null);
      if (!signal.aborted) await once(signal, 'abort');
      server.close().closeAllConnections();
    } catch (error) {
      alarm((error as Error).message);
      await sleep(AGAIN_MS, undefined, { signal }).catch(() => undefined);
    }
  }
};
