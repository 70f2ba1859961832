/** What `baton report` tells, as `--json` has it. Moments are ISO 8601 texts in UTC. */
import type { Ms } from '../input.js';

export interface Report {
  format: 1;
  /** Absent: no daemon answered. */
  cluster?: string;
  /** Whose view this is. */
  node: string;
  /** Never before the node's first line. */
  from: string;
  to: string;
  packages: PackageReport[];
  /** Of this node's NICs, whether or not a package was on them. */
  switches: { time: string; net: string; from: string; to: string; cause: string }[];
  /** Lines of the uptime log that are damaged or of another format. */
  unreadLines: number;
}

export interface PackageReport {
  name: string;
  /** `servedMs` as a share of `servedMs` and `outMs`, from 0 to 1. Null: both are 0. */
  uptime: number | null;
  /** The four add up to the time of the report. */
  servedMs: Ms;
  outMs: Ms;
  /** By an operator's will, or after it was taken out of the cluster file. */
  haltedMs: Ms;
  unknownMs: Ms;
  outages: Outage[];
  moves: Move[];
  /** Faults that this node mended in place. Each is among the outages too. */
  avoided: { time: string; cause: string; text: string }[];
  /** Those that this node ran. */
  drills: DrillEntry[];
  unknown: { time: string; ms: Ms; cause: string }[];
}

export interface Outage {
  time: string;
  /** As far as it lies within the time of the report. */
  ms: Ms;
  /** How `ms` stands to what clients suffered. `about`: within the few milliseconds that a message and a write to a disk take. */
  bound: 'about' | 'at-most' | 'at-least';
  cause: string;
  text: string;
  /** It has not ended. */
  lasts?: true;
}

export interface Move {
  time: string;
  from: string;
  to: string;
  cause: string;
}

export interface DrillEntry {
  time: string;
  /** `unfinished`: it was announced, and has no result. */
  verdict: 'passed' | 'failed' | 'skipped' | 'unfinished';
  text: string;
}
