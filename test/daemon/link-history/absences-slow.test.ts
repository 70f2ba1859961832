/** A peer is paused for longer than the samples stay in memory, and reports it only when all tiers have recorded it as dead. */

import { expect, test } from 'vitest';
import { HOUR_MS, mergePoints, MINUTE_MS } from '../../../src/client/link-history.js';
import type { PathTableStatus } from '../../../src/core/reporting/link-status.js';
import { LinkHistoryLog } from '../../../src/daemon/link-history/history-log.js';
import { SAMPLE_EACH_MS } from '../../../src/daemon/link-history/sampler.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const START = Date.parse('2030-01-07T12:00:00Z');
const PAUSE = { from: 50 * MINUTE_MS + 2000, until: 75 * MINUTE_MS + 3000 };
const CUT = { from: 100 * MINUTE_MS, until: 102 * MINUTE_MS };
const END = 135 * MINUTE_MS;

function tableAt(now: number): PathTableStatus {
  const isDead = [PAUSE, CUT].some(({ from, until }) => now > from && now <= until);
  const path = { from: 'beta/eth0', to: 'alpha/eth0', sent: now, lost: 0, lossRatio: Number(isDead) };
  const nets = [
    { name: 'net1', quality: { paths: [{ ...path, state: isDead ? ('dead' as const) : ('clean' as const) }] } },
  ];
  return { now, nets, absences: now > PAUSE.until ? [{ node: 'beta', ...PAUSE }] : [] };
}

test('a long pause is no loss at any resolution, even after a restart, but a cut in the same hour is', async () => {
  const stateDir = directoryForTest('absences');
  const writer = new LinkHistoryLog(stateDir);
  for (let now = 0; now <= END; now += SAMPLE_EACH_MS) await writer.add(tableAt(now), START + now);
  await writer.close(START + END);
  const reader = new LinkHistoryLog(stateDir);
  for (const stepMs of [2 * MINUTE_MS, 20 * MINUTE_MS, 2 * HOUR_MS]) {
    const { paths } = await reader.read({ spanMs: 4 * HOUR_MS, stepMs }, START + END);
    const { lossRatio, spanMs } = mergePoints(paths[0]!.points, 0);
    expect(Math.abs(lossRatio * spanMs - (CUT.until - CUT.from)), `in steps of ${stepMs} ms`).toBeLessThan(
      2 * SAMPLE_EACH_MS,
    );
  }
  await reader.close(START + END);
});
