/** Builds the bodies for Alertmanager (API v2) and PagerDuty (Events API v2), which keep an alert open until it is resolved. */

import { messageHeadline, summaryAndImpact, truncateBytes, type NotificationMessage } from '../message.js';

/** Alertmanager resolves an alert that is not repeated. Its lifetime outlasts a few failed repetitions, or a failover. */
export const ALERT_REFRESH_MS = 60_000;
const ALERT_LIFETIME_MS = 5 * ALERT_REFRESH_MS;
const PAGERDUTY_SUMMARY_MAX_BYTES = 1024;

const alertId = ({ alert, ends, id }: NotificationMessage): string => alert ?? ends ?? id;

/** The labels identify an alert, so they contain nothing that depends on the sender or changes with the recovery. */
export function alertmanagerBody(message: NotificationMessage, now: number): object[] {
  return (message.messages ?? [message]).map((it) => {
    const { event, cluster, severity, topic, node, impact, action, sender } = it;
    const time = new Date(Math.min(Date.parse(it.time), now));
    return {
      labels: { alertname: event, cluster, severity, topic, node, package: it.package, baton_id: alertId(it) },
      annotations: { summary: it.summary ?? it.text, description: it.text, impact, action, sender },
      startsAt: time,
      endsAt: it.state === 'over' ? time : new Date(now + ALERT_LIFETIME_MS),
      generatorURL: it.console,
    };
  });
}

export function pagerDutyBody(message: NotificationMessage, routingKey: string): object {
  const { state, severity, time, node, sender, cluster, event, impact, action } = message;
  const alert = { routing_key: routingKey, dedup_key: alertId(message) };
  if (state === 'over') return { ...alert, event_action: 'resolve' };
  return {
    ...alert,
    event_action: 'trigger',
    client: 'baton',
    client_url: message.console,
    payload: {
      summary: truncateBytes(
        messageHeadline(message, summaryAndImpact(message).join(' ')),
        PAGERDUTY_SUMMARY_MAX_BYTES,
      ),
      severity,
      timestamp: time,
      source: node ?? sender,
      component: message.package,
      group: cluster,
      class: event,
      custom_details: { impact, action, sender },
    },
  };
}
