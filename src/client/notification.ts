/**
 * Defines the notification message. Webhooks and commands receive exactly this object as JSON, so its fields are a
 * stable interface (docs/operating/notifications.md).
 */

import type { NotifyEvent, NotifyTopic, Severity } from '../base/model/notify-events.js';

export interface Failover {
  package: string;
  from: string;
  to: string;
  /** The code of the cause, such as `node-lost`. */
  cause: string;
}

/** The description of an event, before it is known which node sends it. */
export interface NotificationContent {
  event: NotifyEvent;
  /** The news in a few words. A message that an earlier version has queued has none. */
  subject?: string | undefined;
  text: string;
  /** The node and the package that the event concerns. */
  node?: string | undefined;
  package?: string | undefined;
  /** If absent, the severity is the one that `EVENTS` lists for the event. */
  severity?: Severity;
  /** Full sentences that say whether clients are affected, and what to do. */
  impact?: string | undefined;
  action?: string | undefined;
  /** In a message about an incident, all events that are part of it. */
  events?: NotifyEvent[];
  /** In a message about an incident, the packages whose outage it reports or resolves. */
  packages?: string[];
  /** The failovers that the message reports. */
  failovers?: Failover[];
}

export interface NotificationMessage extends Omit<NotificationContent, 'event'> {
  format: 1;
  /** The message ID, which is the same in each delivery attempt and on each node that reports this event. */
  id: string;
  /** The time of the event, in ISO 8601 format. */
  time: string;
  cluster: string;
  sender: string;
  event: NotifyEvent | 'digest' | 'test';
  topic?: NotifyTopic;
  severity: Severity;
  /** `raised` and `over` mark the start and the end of a problem. An instantaneous event has the state `happened`. */
  state: 'raised' | 'over' | 'happened';
  /** In an `over` message, the ID of the message that raised the problem. */
  ends?: string;
  /** In the escalation of an incident, the id of the incident's first message. */
  escalates?: string;
  /** A description of the problem or event. `text` joins this field, `impact`, `action` and `console` into one line. */
  summary?: string;
  /** The URL of the web console. It never contains a token. */
  console?: string;
  /** In a digest, the combined messages, with the oldest first. */
  messages?: NotificationMessage[];
  /** Identifies the problem on every node, whatever its clock says. Only receivers that track alerts get this field. */
  alert?: string;
}
