/**
 * Encodes the link reports in heartbeats, which let a node judge a NIC even when no poll frames reach it on its own
 * network. These parts belong to the health stage. Networks and NICs are identified by their index in the configuration
 * file, which is the same on both sides.
 *
 * The ping target report starts with the index of its first network (2 bytes). For each of the sender's networks, in
 * order, it then gives the milliseconds since a target answered there (2 bytes).
 *
 * The connectivity report repeats the rows of a poll frame for one network:
 *   0  index of the network among all networks                         2
 *   2  rows: count 1, each member 2 · target 1 · loss 2 · count 1, each member 2 · agoMs 2
 *
 * A member is the index of a NIC among all NICs of the network.
 *
 * The report that a NIC without polls has heard another host is: index of the network 2 · agoMs 2.
 */

import { numberAt, putNumber } from './octet.js';
import type { HeartbeatPart } from './part.js';

export const PING_TARGET_REPORT_PART_KIND = 2;
export const CONNECTIVITY_PART_KIND = 3;
export const HOST_HEARD_PART_KIND = 15;

/** The maximum number of networks in one ping target report. Further networks are reported in the following heartbeats. */
export const MAX_NETS_PER_REPORT = 50;
const CONNECTIVITY_LENGTH_MAX = 400;
const CONNECTIVITY_HEADER_LENGTH = 3;
const ROW_LENGTH = 6;
const ENTRY_LENGTH = 4;
/** The number of entries that fit in a connectivity report with a single row. */
export const MAX_ENTRIES_PER_REPORT = Math.floor(
  (CONNECTIVITY_LENGTH_MAX - CONNECTIVITY_HEADER_LENGTH - ROW_LENGTH) / ENTRY_LENGTH,
);
/** The `agoMs` value for an event that never happened, or happened too long ago for the field. */
export const AGE_NEVER_OR_TOO_OLD = 0xffff;

export interface PingTargetReport {
  first: number;
  agoMs: number[];
}

export interface ConnectivityReport {
  net: number;
  rows: ConnectivityReportRow[];
}

export interface ConnectivityReportRow {
  member: number;
  /** The state of the NIC's ping targets, as an index into `PING_TARGET_STATES`. */
  target: number;
  lossPermille: number;
  heard: { member: number; agoMs: number }[];
}

export function encodePingTargetReport({ first, agoMs }: PingTargetReport): HeartbeatPart {
  const bytes = new Uint8Array(2 + 2 * agoMs.length);
  let at = putNumber(bytes, 0, first, 2);
  for (const ago of agoMs) at = putNumber(bytes, at, clampAge(ago), 2);
  return { kind: PING_TARGET_REPORT_PART_KIND, bytes };
}

/** Decodes a ping target report. Returns null if it is malformed. */
export function decodePingTargetReport(bytes: Uint8Array): PingTargetReport | null {
  if (bytes.length < 2 || bytes.length % 2 !== 0) return null;
  const agoMs: number[] = [];
  for (let at = 2; at < bytes.length; at += 2) agoMs.push(numberAt(bytes, at, 2));
  return { first: numberAt(bytes, 0, 2), agoMs };
}

export function encodeHostHeard(net: number, agoMs: number): HeartbeatPart {
  const bytes = new Uint8Array(4);
  putNumber(bytes, putNumber(bytes, 0, net, 2), clampAge(agoMs), 2);
  return { kind: HOST_HEARD_PART_KIND, bytes };
}

/** Returns null if the report is malformed. */
export function decodeHostHeard(bytes: Uint8Array): { net: number; agoMs: number } | null {
  return bytes.length === 4 ? { net: numberAt(bytes, 0, 2), agoMs: numberAt(bytes, 2, 2) } : null;
}

/**
 * Returns whether these rows fit completely in one connectivity report. Each row lists the NICs from which a NIC
 * receives frames.
 */
export function fitsInConnectivityReport(rows: readonly { heard: readonly unknown[] }[]): boolean {
  const length = rows.reduce(
    (sum, { heard }) => sum + ROW_LENGTH + ENTRY_LENGTH * heard.length,
    CONNECTIVITY_HEADER_LENGTH,
  );
  return length <= CONNECTIVITY_LENGTH_MAX;
}

/** Encodes a connectivity report. If it is too long, the last rows and the last entries of a row are omitted. */
export function encodeConnectivityReport({ net, rows }: ConnectivityReport): HeartbeatPart {
  const bytes = new Uint8Array(CONNECTIVITY_LENGTH_MAX);
  let at = putNumber(bytes, 0, net, 2) + 1;
  let count = 0;
  for (const row of rows) {
    if (at + ROW_LENGTH > CONNECTIVITY_LENGTH_MAX || count === 255) break;
    const heard = row.heard.slice(
      0,
      Math.min(255, Math.floor((CONNECTIVITY_LENGTH_MAX - at - ROW_LENGTH) / ENTRY_LENGTH)),
    );
    at = putNumber(bytes, at, row.member, 2);
    at = putNumber(bytes, at, row.target, 1);
    at = putNumber(bytes, at, row.lossPermille, 2);
    at = putNumber(bytes, at, heard.length, 1);
    for (const entry of heard) at = putNumber(bytes, putNumber(bytes, at, entry.member, 2), clampAge(entry.agoMs), 2);
    count++;
  }
  bytes[2] = count;
  return { kind: CONNECTIVITY_PART_KIND, bytes: bytes.slice(0, at) };
}

/** Decodes a connectivity report. Returns null if it is malformed. */
export function decodeConnectivityReport(bytes: Uint8Array): ConnectivityReport | null {
  if (bytes.length < 3) return null;
  const rows: ConnectivityReportRow[] = [];
  let at = 3;
  for (let left = bytes[2]!; left > 0; left--) {
    if (at + ROW_LENGTH > bytes.length) return null;
    const [member, target, lossPermille] = [numberAt(bytes, at, 2), bytes[at + 2]!, numberAt(bytes, at + 3, 2)];
    const end = at + ROW_LENGTH + ENTRY_LENGTH * bytes[at + 5]!;
    if (end > bytes.length) return null;
    const heard: ConnectivityReportRow['heard'] = [];
    for (at += ROW_LENGTH; at < end; at += ENTRY_LENGTH) {
      heard.push({ member: numberAt(bytes, at, 2), agoMs: numberAt(bytes, at + 2, 2) });
    }
    rows.push({ member, target, lossPermille, heard });
  }
  return at === bytes.length ? { net: numberAt(bytes, 0, 2), rows } : null;
}

function clampAge(agoMs: number): number {
  return Math.max(0, Math.min(AGE_NEVER_OR_TOO_OLD, Math.round(agoMs)));
}
