/** An entry of `notify`: who is told of what. What has its default is absent, so that naming a default makes no other cluster file. */
import type { Ms } from '../time.js';
import type { NotifyEvent, Severity, Topic } from './notify-events.js';

export interface Webhook {
  kind: 'webhook';
  url: string;
  /** Each request is signed with it. */
  secret?: string;
  headers?: Record<string, string>;
}

export interface Mail {
  kind: 'mail';
  to: string[];
  from: string;
  /** As it is written: `serverUrl` reads it. */
  server: string;
  user?: string;
  password?: string;
}

export interface Syslog {
  kind: 'syslog';
  /** `udp://host:port`, `tcp://host:port`, or the path of a local socket. */
  server: string;
  /** Absent: `daemon`. */
  facility?: Facility;
}

export interface Snmp {
  kind: 'snmp';
  host: string;
  port: number;
  community: string;
  /** Informs are sent instead of traps: the receiver acknowledges them. */
  inform?: true;
}

export interface Exec {
  kind: 'exec';
  command: string[];
}

export type Destination = Webhook | Mail | Syslog | Snmp | Exec;

export interface Wishes {
  /** The least that is told. Absent: `info`. */
  severity?: Severity;
  /** Absent: all. */
  events?: (NotifyEvent | Topic)[];
  except?: (NotifyEvent | Topic)[];
  /** Absent: DEFAULT_LIMIT. */
  limit?: Limit;
  /** What is not critical is gathered for so long. Absent: all is told at once. */
  digestMs?: Ms;
}

export interface Limit {
  messages: number;
  perMs: Ms;
}

export type Notification = Destination & Wishes;

export const DEFAULT_LIMIT: Limit = { messages: 20, perMs: 300_000 };

/** Their numbers are those of RFC 5424 section 6.2.1. */
export const FACILITIES = {
  user: 1,
  daemon: 3,
  local0: 16,
  local1: 17,
  local2: 18,
  local3: 19,
  local4: 20,
  local5: 21,
  local6: 22,
  local7: 23,
};
export type Facility = keyof typeof FACILITIES;
