/** The result of `baton report`, as `--json` prints it. Times are ISO 8601 strings in UTC. */

import type { Ms } from '../base/time.js';

export interface AvailabilityReport {
  format: 1;
  /** The cluster's name. It is absent if no daemon answered. */
  cluster?: string;
  /** The node whose uptime log the report was computed from. */
  node: string;
  /** The start of the reported period, which is never before the node's first log entry. */
  from: string;
  to: string;
  packages: PackageReport[];
  /** This node's interface failovers, whether or not a package was using the interface. */
  switches: { time: string; net: string; from: string; to: string; cause: string }[];
  /** The number of uptime log lines that are damaged or have another format. */
  unreadLines: number;
}

export interface PackageReport {
  name: string;
  /** `servedMs` as a fraction of `servedMs` plus `outMs`, from 0 to 1. It is null if both are 0. */
  uptime: number | null;
  /**
   * The time for which the package was served. With `outMs`, `haltedMs` and `unknownMs`, it adds up to the reported
   * period.
   */
  servedMs: Ms;
  outMs: Ms;
  /** The time for which the package was stopped by an operator, or had been removed from the configuration. */
  haltedMs: Ms;
  unknownMs: Ms;
  outages: Outage[];
  moves: ReportedMove[];
  /** The faults that this node repaired without a failover. Each is also listed among the outages. */
  avoided: { time: string; cause: string; text: string }[];
  /** The drills (timed test failovers) that this node ran. */
  drills: DrillEntry[];
  unknown: { time: string; ms: Ms; cause: string }[];
}

export interface Outage {
  time: string;
  /** The length of the part of the outage that lies within the reported period. */
  ms: Ms;
  /**
   * How `ms` relates to the downtime that clients experienced. `about` means within the few milliseconds that a message
   * and a disk write take.
   */
  bound: 'about' | 'at-most' | 'at-least';
  cause: string;
  text: string;
  /** This is set if the outage has not ended yet. */
  lasts?: true;
  /**
   * This is set if no node saw the outage both begin and end. `ms` is then only the part that was seen, and the real
   * length is unknown.
   */
  partial?: true;
}

export interface ReportedMove {
  time: string;
  /**
   * This is set if this node did not see the move, which then happened between `after` and `time`, possibly by way of
   * other nodes.
   */
  after?: string;
  from: string;
  to: string;
  cause: string;
}

export interface DrillEntry {
  time: string;
  /** The drill's outcome. `unfinished` means that it was announced but has no result. */
  verdict: 'passed' | 'failed' | 'skipped' | 'unfinished';
  text: string;
}
