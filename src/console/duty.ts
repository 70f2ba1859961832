/** Serves the live page and the metrics, and answers the pages of the other nodes. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Duty } from '../companion/duty.js';
import { openMetrics } from '../metrics/metrics.js';
import { inform } from './informant.js';
import { listen } from './listener.js';
import { Lookout } from './lookout.js';
import { Site } from './site.js';
import { Troubles } from './troubles.js';

const AGAIN_MS = 2000;

/** It tries again by itself while the port is taken, so that metrics and past are opened once, and miss nothing meanwhile. */
export const duty: Duty = async (charge) => {
  const { cluster, signal } = charge;
  const metrics = openMetrics(charge);
  const troubles = new Troubles(charge.alarm);
  const lookout = new Lookout(charge, troubles);
  lookout.start();
  const informing = inform(charge, lookout.past, troubles);
  while (!signal.aborted) {
    try {
      const site = new Site(charge, lookout, metrics);
      const server = await listen(cluster.console!, (request, response) => site.answer(request, response));
      troubles.set('page', null);
      if (!signal.aborted) await once(signal, 'abort');
      server.close().closeAllConnections();
    } catch (error) {
      troubles.set('page', (error as Error).message);
      await sleep(AGAIN_MS, undefined, { signal }).catch(() => undefined);
    }
  }
  await informing;
};
