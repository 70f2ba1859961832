/** Writes a long link history directly into its tiers, as a daemon would have over that time. */

import { join } from 'node:path';
import type { LinkHistoryPoint } from '../../../src/client/link-history.js';
import { HISTORY_FOLDER } from '../../../src/daemon/link-history/history-log.js';
import { periodEnd } from '../../../src/daemon/link-history/periods.js';
import { encodeRecord } from '../../../src/daemon/link-history/record.js';
import { Tier, TIERS } from '../../../src/daemon/link-history/tier.js';

const CLEAN = { lossRatio: 0, peakLossRatio: 0, roundTripMs: 0.213, jitterMs: 0.0312 };

/** Fills every tier for the whole time that it may keep, and lets none expire. */
export async function storeFullHistory(stateDir: string, nicCount: number, now: number): Promise<void> {
  const nics = Array.from({ length: nicCount }, (_, i) => `node${i}/eth0`);
  for (const settings of TIERS) {
    const { periodMs: spanMs, keptMs } = settings;
    const point: LinkHistoryPoint = { at: 0, spanMs, ...CLEAN, spreadMs: [0.151, 0.192, 0.211, 0.234, 0.417] };
    const points = nics.flatMap((from) => nics.filter((to) => to !== from).map((to) => ({ from, to, point })));
    const line = encodeRecord({ at: 0, points });
    const newest = periodEnd(now, spanMs) - spanMs;
    const times = Array.from({ length: keptMs / spanMs }, (_, i) => newest - i * spanMs).reverse();
    const tier = new Tier(join(stateDir, HISTORY_FOLDER), settings);
    await tier.append(times.map((at) => line.replace('"at":0', `"at":${at}`)));
  }
}
