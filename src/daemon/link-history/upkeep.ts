/**
 * Fills each tier of the link history from the finer one, and the finest from the files of version 0.4.0. Both jobs
 * continue after the newest record on disk, so they can be interrupted at any point.
 */

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Period, periodEnd } from './periods.js';
import { decodeRecord, encodeRecord } from './record.js';
import { linesOfFile, type Tier } from './tier.js';

/** Lets the thread serve others if a job has run for a while. It rejects if the job must end. */
export type Pause = () => Promise<void>;

/** The oldest comes first. They are left in place. */
const RELEASED_FILES = ['links.jsonl.4', 'links.jsonl.3', 'links.jsonl.2', 'links.jsonl.1', 'links.jsonl'];

export async function importReleasedFiles(stateDir: string, finest: Tier, now: number, pause: Pause): Promise<void> {
  const after = await finest.newestTime(now);
  for (const path of RELEASED_FILES.map((name) => join(stateDir, name))) {
    const stats = await stat(path).catch(() => null);
    if (stats === null || stats.mtimeMs <= after) continue;
    const lines: string[] = [];
    for await (const line of linesOfFile(path)) {
      await pause();
      const record = decodeRecord(line);
      if (record !== null && record.at > after && record.at <= now) lines.push(encodeRecord(record));
    }
    await finest.append(lines);
  }
}

/** Adds the periods that ended before `now` to the coarser tiers, and only then deletes old files. */
export async function coarsen(tiers: readonly Tier[], now: number, pause: Pause): Promise<void> {
  for (const [i, tier] of tiers.entries()) if (i > 0) await fill(tier, tiers[i - 1]!, now, pause);
  for (const tier of tiers) await tier.expire();
}

async function fill(tier: Tier, finer: Tier, now: number, pause: Pause): Promise<void> {
  const { periodMs } = tier;
  const until = periodEnd(now, periodMs) - periodMs;
  const period = new Period();
  const lines: string[] = [];
  let at: number | null = null;
  for await (const line of finer.lines(await tier.newestTime(now), until)) {
    await pause();
    const record = decodeRecord(line);
    if (record === null) continue;
    if (at !== null && periodEnd(record.at, periodMs) !== periodEnd(at, periodMs)) {
      lines.push(encodeRecord({ at, points: period.take(at) }));
    }
    period.add(record.points);
    at = record.at;
  }
  if (at !== null) lines.push(encodeRecord({ at, points: period.take(at) }));
  await tier.append(lines);
}
