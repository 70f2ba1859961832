/**
 * Encodes the records of the link history. Each is a line of JSON about one period, so that damage costs only the lines
 * that it touches:
 *
 *     {"format":2,"at":1767225600000,"nics":["a/eth0","b/eth0"],"paths":[[0,1,60,0.05,0.05,0.21,0.03,0.1,0.2,0.2,0.3,0.4]]}
 *
 * A path is the indexes of its two ends, the seconds for which it was measured, and its average and worst loss ratio.
 * If they are known, its round-trip time, jitter and spread follow, in milliseconds. Format 1, which version 0.4.0
 * wrote, has no spread, and one `spanMs` for all paths.
 */

import type { LatencySpread, LinkHistoryPoint, LinkHistoryQuery } from '../../client/link-history.js';

export interface PathPoint {
  from: string;
  to: string;
  point: LinkHistoryPoint;
}

export interface HistoryRecord {
  /** The time of the newest sample in the record. */
  at: number;
  points: PathPoint[];
}

interface Header {
  format: number;
  at: number;
  spanMs?: number;
  nics: string[];
}

const FORMAT = 2;
const RECORD_START = '{"format":';
const PATHS_START = ',"paths":';
const ROW_LENGTHS = [5, 7, 12];

/** Rounds to three significant digits. It is several times faster than `toPrecision`. */
export function rounded(value: number): number {
  let scale = 1;
  while (value * scale < 100 && scale < 1e9) scale *= 10;
  return Math.round(value * scale) / scale;
}

export function encodeRecord({ at, points }: HistoryRecord): string {
  const indexes = new Map<string, number>();
  const indexOf = (nic: string): number => indexes.get(nic) ?? indexes.set(nic, indexes.size).size - 1;
  const paths = points.map(({ from, to, point }) => {
    const { spanMs, lossRatio, peakLossRatio, roundTripMs, jitterMs = 0, spreadMs = [] } = point;
    const latency = roundTripMs === undefined ? [] : [roundTripMs, jitterMs, ...spreadMs];
    return [indexOf(from), indexOf(to), spanMs / 1000, ...[lossRatio, peakLossRatio, ...latency].map(rounded)];
  });
  return `${JSON.stringify({ format: FORMAT, at, nics: [...indexes.keys()], paths })}\n`;
}

/** After a crash, a line may begin with a torn record. A forward search is many times faster than `lastIndexOf`. */
function startOfLastRecord(line: string): number {
  let start = 0;
  for (let next = 0; next >= 0; next = line.indexOf(RECORD_START, start + 1)) start = next;
  return start;
}

/** Returns the time of a record without parsing it, or NaN. */
export function timeOfRecord(line: string): number {
  const start = startOfLastRecord(line);
  return Number(/^\{"format":\d+,"at":(\d+),/.exec(line.slice(start, start + 48))?.[1]);
}

/** Returns the selected paths of a record, or null for a line that is damaged or has an unknown format. */
export function decodeRecord(line: string, { from, to }: LinkHistoryQuery = {}): HistoryRecord | null {
  try {
    const text = line.slice(startOfLastRecord(line));
    const { header, rows } = from === undefined || to === undefined ? parseAll(text) : parsePath(text, from, to);
    if ((header.format !== 1 && header.format !== FORMAT) || !Number.isFinite(header.at)) return null;
    const points = rows.map((row) => decodeRow(header, row));
    if (!points.every((path) => path !== null)) return null;
    return { at: header.at, points: points.filter((it) => it.from === (from ?? it.from) && it.to === (to ?? it.to)) };
  } catch {
    return null;
  }
}

function parseAll(text: string): { header: Header; rows: number[][] } {
  const record = JSON.parse(text) as Header & { paths: number[][] };
  return { header: record, rows: record.paths };
}

/** Parses only the row of one path, so that the chart of a path costs little in a large cluster. */
function parsePath(text: string, from: string, to: string): { header: Header; rows: number[][] } {
  if (!text.endsWith(']]}')) return parseAll(text);
  const pathsAt = text.indexOf(PATHS_START);
  const header = JSON.parse(`${text.slice(0, pathsAt)}}`) as Header;
  const rowAt = text.indexOf(`[${header.nics.indexOf(from)},${header.nics.indexOf(to)},`, pathsAt);
  return { header, rows: rowAt < 0 ? [] : [JSON.parse(text.slice(rowAt, text.indexOf(']', rowAt) + 1)) as number[]] };
}

const isMeasurement = (value: number): boolean => Number.isFinite(value) && value >= 0;

function decodeRow({ format, at, spanMs, nics }: Header, stored: number[]): PathPoint | null {
  const row = format === 1 ? [stored[0]!, stored[1]!, spanMs! / 1000, ...stored.slice(2)] : stored;
  if (!ROW_LENGTHS.includes(row.length) || !row.every(isMeasurement)) return null;
  const from = nics[row[0]!];
  const to = nics[row[1]!];
  const point: LinkHistoryPoint = {
    at,
    spanMs: Math.round(1000 * row[2]!),
    lossRatio: row[3]!,
    peakLossRatio: row[4]!,
  };
  if (typeof from !== 'string' || typeof to !== 'string') return null;
  if (point.spanMs === 0 || point.lossRatio > 1 || point.peakLossRatio > 1) return null;
  if (row.length > 5) {
    point.roundTripMs = row[5]!;
    point.jitterMs = row[6]!;
  }
  if (row.length > 7) point.spreadMs = row.slice(7) as LatencySpread;
  return { from, to, point };
}
