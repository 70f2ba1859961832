/** Converts the ages in a peer NIC's report to local times. */

import { NEVER, type Ms } from '../../../base/time.js';
import { AGE_NO_FRAME_RECEIVED } from '../../wire/poll.js';
import type { PeerNicReport, NicKey } from '../interfaces/nic-state.js';
import { nicKey } from '../state.js';

/**
 * Caches the result of `receptionTimesInReport`. A report never changes, and it is queried on every frame while a
 * failure is suspected.
 */
const receptionCache = new WeakMap<PeerNicReport, Record<NicKey, { at: Ms; said: Ms }>>();

/**
 * Returns, for each sender in a peer NIC's report, when that NIC last received from it (`at`) and when this was
 * reported (`said`), in local time. It is computed lazily, because it is not needed in steady state.
 */
export function receptionTimesInReport(report: PeerNicReport): Record<NicKey, { at: Ms; said: Ms }> {
  const known = receptionCache.get(report);
  if (known) return known;
  const all: Record<NicKey, { at: Ms; said: Ms }> = {};
  for (const { at: said, heard } of report.entries) {
    for (const { node, nic, agoMs } of heard) {
      all[nicKey(node, nic)] = { at: agoMs === AGE_NO_FRAME_RECEIVED ? NEVER : said - agoMs, said };
    }
  }
  receptionCache.set(report, all);
  return all;
}
