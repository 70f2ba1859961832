/** Builds a webhook's request from its `format` or `template`. */

import type { WebhookDestination } from '../../../base/model/notification.js';
import { fillTemplate } from '../../../config/values/webhook-template.js';
import { messageHeadline, type NotificationMessage } from '../message.js';
import { alertmanagerBody, pagerDutyBody } from './alerts.js';
import { mattermostBody, ntfyRequest, slackBody, teamsBody } from './chat.js';

interface WebhookRequest {
  body: string;
  headers: Record<string, string>;
}

const json = (value: object): WebhookRequest => ({
  body: JSON.stringify(value),
  headers: { 'Content-Type': 'application/json' },
});

export function webhookRequest(to: WebhookDestination, message: NotificationMessage): WebhookRequest {
  const { format = 'baton', template, contentType = 'application/json' } = to;
  if (template !== undefined) {
    const thread = message.ends ?? message.escalates ?? message.id;
    const values = { summary: message.text, ...message, headline: messageHeadline(message), thread };
    const charset = contentType === 'text/plain' ? '; charset=utf-8' : '';
    return { body: fillTemplate(template, contentType, values), headers: { 'Content-Type': contentType + charset } };
  }
  switch (format) {
    case 'baton':
      return json(message);
    case 'alertmanager':
      return json(alertmanagerBody(message, Date.now()));
    case 'pagerduty':
      return json(pagerDutyBody(message, to.routingKey!));
    case 'slack':
      return json(slackBody(message));
    case 'mattermost':
      return json(mattermostBody(message));
    case 'teams':
      return json(teamsBody(message));
    case 'ntfy':
      return ntfyRequest(message);
  }
}
