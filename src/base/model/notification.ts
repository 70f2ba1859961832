/**
 * Defines the entries of `notify`, which say who is notified of which events. Settings with their default value are
 * absent, so that stating a default does not change the configuration's digest.
 */

import type { Ms } from '../time.js';
import type { NotifyEvent, Severity, NotifyTopic } from './notify-events.js';

export interface WebhookDestination {
  kind: 'webhook';
  url: string;
  /** The URL of the HTTP proxy through which requests are sent. */
  proxy?: string;
  /** The secret with which each request is signed. */
  secret?: string;
  headers?: Record<string, string>;
  /** The service for which the request is written. It defaults to `baton`, which sends the message itself. */
  format?: (typeof WEBHOOK_FORMATS)[number];
  /** The integration key for the format `pagerduty`. */
  routingKey?: string;
  /** The request body, with placeholders for the fields of the message. */
  template?: string;
  /** The media type of the template. It defaults to `application/json`. */
  contentType?: TemplateContentType;
}

export const WEBHOOK_FORMATS = ['baton', 'alertmanager', 'slack', 'mattermost', 'teams', 'ntfy', 'pagerduty'] as const;
export const TEMPLATE_CONTENT_TYPES = [
  'application/json',
  'application/x-www-form-urlencoded',
  'application/xml',
  'text/plain',
] as const;
export type TemplateContentType = (typeof TEMPLATE_CONTENT_TYPES)[number];

/** Returns whether the receiver keeps an alert open for each problem, and does its own grouping and rate limiting. */
export function tracksAlerts({ format }: { kind?: string; format?: string | undefined }): boolean {
  return format === 'alertmanager' || format === 'pagerduty';
}

export interface MailDestination {
  kind: 'mail';
  to: string[];
  from: string;
  /** The mail server as written in the configuration. `parseServerUrl` parses it. */
  server: string;
  user?: string;
  password?: string;
}

export interface SyslogDestination {
  kind: 'syslog';
  /** The syslog server: `udp://host:port`, `tcp://host:port`, or the path of a local socket. */
  server: string;
  /** The syslog facility. It defaults to `daemon`. */
  facility?: SyslogFacility;
}

export interface SnmpDestination {
  kind: 'snmp';
  host: string;
  port: number;
  community: string;
  /** Whether to send informs, which the receiver acknowledges, instead of traps. */
  inform?: true;
}

export interface ExecDestination {
  kind: 'exec';
  command: string[];
  /** The user that the command runs as. If absent, it runs as root. */
  user?: string;
}

export type NotifyDestination =
  | WebhookDestination
  | MailDestination
  | SyslogDestination
  | SnmpDestination
  | ExecDestination;

/** Returns the command that the receiver runs. Its path and permissions are verified, and its arguments are masked. */
export function commandOfReceiver(to: NotifyDestination): Pick<ExecDestination, 'command' | 'user'> | null {
  switch (to.kind) {
    case 'exec':
      return to;
    case 'webhook':
    case 'mail':
    case 'syslog':
    case 'snmp':
      return null;
  }
}

export interface NotifyFilter {
  /** The lowest severity that is sent. It defaults to `info`. */
  severity?: Severity;
  /** The events and topics to send. If absent, all are sent, apart from any listed in `except`. */
  events?: (NotifyEvent | NotifyTopic)[];
  except?: (NotifyEvent | NotifyTopic)[];
  /** The rate limit. It defaults to `DEFAULT_NOTIFY_RATE_LIMIT`. */
  limit?: NotifyRateLimit;
  /** How long non-critical events are collected into one message. If absent, every event is sent immediately. */
  digestMs?: Ms;
  /**
   * Whether related events are grouped into one incident for this receiver, instead of being sent one by one. If
   * absent, `wantsGroupedIncidents` in notify/notifier.ts decides.
   */
  group?: boolean;
}

export interface NotifyRateLimit {
  messages: number;
  perMs: Ms;
}

export type Notification = NotifyDestination & NotifyFilter;

export const DEFAULT_NOTIFY_RATE_LIMIT: NotifyRateLimit = { messages: 20, perMs: 300_000 };

/** The syslog facilities with their numbers from RFC 5424 section 6.2.1. */
export const SYSLOG_FACILITIES = {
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
export type SyslogFacility = keyof typeof SYSLOG_FACILITIES;
