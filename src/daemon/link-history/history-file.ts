/**
 * Defines the files of the link history, and answers queries from them. Each line is a complete JSON record of one
 * period, so that damage costs only the lines that it touches:
 *
 *     {"format":1,"at":1767225600000,"spanMs":60000,"nics":["a/eth0","b/eth0"],"paths":[[0,1,0.05,0.05,0.21,0.03]]}
 *
 * A path is the indexes of its sender and receiver, its average and peak loss ratio and, if they are known, its
 * round-trip time and jitter in milliseconds.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  HOUR_MS,
  LINK_HISTORY_MS,
  mergePoints,
  type LinkHistory,
  type LinkHistoryPoint,
  type LinkHistoryQuery,
} from '../../client/link-history.js';
import { pathKey } from '../../render/measured-paths.js';
import { READ_WITHOUT_WAITING } from '../../config/reading/bounded-file.js';

export const HISTORY_FILE_NAME = 'links.jsonl';
/** The number of rotated files, named `links.jsonl.1` and so on. The highest number is the oldest. */
export const HISTORY_FILES_KEPT = 4;
const FORMAT = 1;

export interface PathPoint {
  from: string;
  to: string;
  point: LinkHistoryPoint;
}

type PathRow = [from: number, to: number, loss: number, peakLoss: number, roundTripMs?: number, jitterMs?: number];

interface HistoryRecord {
  format: typeof FORMAT;
  at: number;
  spanMs: number;
  nics: string[];
  paths: PathRow[];
}

const rounded = (value: number): number => Number(value.toPrecision(3));

export function encodeRecord(at: number, spanMs: number, points: readonly PathPoint[]): string {
  const nics = [...new Set(points.flatMap(({ from, to }) => [from, to]))];
  const indexes = new Map(nics.map((nic, i) => [nic, i]));
  const paths = points.map(({ from, to, point: { lossRatio, peakLossRatio, roundTripMs, jitterMs = 0 } }) => {
    const values = [lossRatio, peakLossRatio, ...(roundTripMs === undefined ? [] : [roundTripMs, jitterMs])];
    return [indexes.get(from), indexes.get(to), ...values.map(rounded)];
  });
  return `${JSON.stringify({ format: FORMAT, at, spanMs, nics, paths })}\n`;
}

/** Returns null for a line that is damaged or has another format. */
function decodeRecord(line: string): HistoryRecord | null {
  try {
    const record = JSON.parse(line) as HistoryRecord;
    const { format, at, spanMs, nics, paths } = record;
    const isRow = (row: PathRow): boolean =>
      row.every((value) => Number.isFinite(value) && value! >= 0) &&
      [row[0], row[1]].every((index) => typeof nics[index] === 'string') &&
      [row[2], row[3]].every((ratio) => ratio <= 1);
    const isValid = format === FORMAT && [at, spanMs].every(Number.isFinite) && spanMs > 0 && paths.every(isRow);
    return isValid ? record : null;
  } catch {
    return null;
  }
}

/** Yields the records of the last day, the newest file first. A file that cannot be read counts as empty. */
async function* recentRecords(stateDir: string, now: number): AsyncIterable<HistoryRecord> {
  for (let number = 0; number <= HISTORY_FILES_KEPT; number++) {
    const path = join(stateDir, number === 0 ? HISTORY_FILE_NAME : `${HISTORY_FILE_NAME}.${number}`);
    const text = await readFile(path, { encoding: 'utf8', flag: READ_WITHOUT_WAITING }).catch(() => '');
    for (const line of text.split('\n')) {
      const record = decodeRecord(line);
      if (record !== null && record.at <= now && record.at > now - LINK_HISTORY_MS) yield record;
    }
  }
}

export async function readLinkHistory(stateDir: string, query: LinkHistoryQuery, now: number): Promise<LinkHistory> {
  const isOnePath = query.from !== undefined && query.to !== undefined;
  const found = new Map<string, { from: string; to: string; points: Map<number, LinkHistoryPoint> }>();
  for await (const { at, spanMs, nics, paths } of recentRecords(stateDir, now)) {
    const end = isOnePath ? at : now - Math.floor((now - at) / HOUR_MS) * HOUR_MS;
    for (const [sender, receiver, lossRatio, peakLossRatio, roundTripMs, jitterMs = 0] of paths) {
      const [from, to] = [nics[sender]!, nics[receiver]!];
      if (from !== (query.from ?? from) || to !== (query.to ?? to)) continue;
      const key = pathKey({ from, to });
      if (!found.has(key)) found.set(key, { from, to, points: new Map() });
      const { points } = found.get(key)!;
      const latency = roundTripMs === undefined ? {} : { roundTripMs, jitterMs };
      const [earlier, point] = [points.get(end), { at: end, spanMs, lossRatio, peakLossRatio, ...latency }];
      points.set(end, earlier ? mergePoints([earlier, point], end) : point);
    }
  }
  const paths = [...found]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, path]) => ({ ...path, points: [...path.points.values()].sort((a, b) => a.at - b.at) }));
  return { until: now, paths };
}
