/** Defines what the health stage knows about the speed, load and switch port of each NIC. */

import type { Ms } from '../../../base/time.js';
import type { DeviceReading } from '../../io/link-reading.js';
import type { SharedLinkDetails } from '../../wire/link-details-report.js';

export interface DeviceState {
  reading: DeviceReading;
  /** The highest speed of the device since batond started, or 0. */
  highestMbps: number;
  /** The byte counters from which the next rate is computed. */
  counted?: { rx: number; tx: number; readAt: Ms };
  /** The rate in each direction. */
  bitsPerSecond?: { rx: number; tx: number };
}

export interface OwnLinkState {
  device: DeviceState;
  ports?: DeviceState[];
  /** The details that heartbeats report to the peers. */
  shared: SharedLinkDetails;
}

/** The progress of the reports to one peer. */
export interface LinkReportSchedule {
  /** The run of the peer's daemon that the reports went to. */
  incarnation: string;
  /** When the peer last had something new to learn. */
  changedAt: Ms;
  dueAt: Ms;
  /** The index of the next NIC to report. */
  next: number;
}

export interface LinkDetailsState {
  /** The local NICs that have been read, by name. */
  own: Record<string, OwnLinkState>;
  /** The last reports of the peers, by node and NIC. They are kept while a peer is offline. */
  peers: Record<string, Record<string, SharedLinkDetails>>;
  schedules: Record<string, LinkReportSchedule>;
  /** When `read-links` was last requested. */
  askedAt?: Ms;
}
