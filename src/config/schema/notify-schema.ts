/** Defines the schema of the `notify` section. */

import * as z from 'zod';
import {
  DEFAULT_NOTIFY_RATE_LIMIT,
  SYSLOG_FACILITIES,
  TEMPLATE_CONTENT_TYPES,
  WEBHOOK_FORMATS,
  tracksAlerts,
  type NotifyDestination,
  type SyslogFacility,
  type Notification,
} from '../../base/model/notification.js';
import {
  NOTIFY_EVENTS,
  SEVERITIES,
  NOTIFY_TOPICS,
  type NotifyEvent,
  type NotifyTopic,
} from '../../base/model/notify-events.js';
import { closestMatch, joinWithOr } from '../problem.js';
import { escapeLogin, parseServerUrl } from '../values/server-url.js';
import { templateProblem } from '../values/webhook-template.js';
import * as field from './value-schemas.js';
import { unionSchemaByValueType, choice, mapping, oneOrMore, parsedString, integerInRange } from './value-schemas.js';

const matching = (expected: string, pattern: RegExp) =>
  parsedString(expected, (text) => (pattern.test(text) ? text : null));

const hook = mapping({
  url: field.url,
  proxy: parsedString('an HTTP proxy such as http://proxy.example.com:3128', (text) => {
    const url = escapeLogin(text);
    return /^http:\/\/[^/?#]+\/?$/.test(url) && URL.canParse(url) ? url : null;
  }).optional(),
  secret: field.nonEmptyString.optional(),
  headers: z
    .record(
      z.string().refine((name) => /^[\w-]+$/.test(name), 'the name of a header, such as Authorization'),
      matching('one line of ASCII characters', /^[ -~]+$/),
      'a mapping from headers to their values',
    )
    .optional(),
  format: choice(...WEBHOOK_FORMATS).optional(),
  routingKey: field.nonEmptyString.optional(),
  template: z.string('a string; put a JSON template in quotes').min(1, 'a string that is not empty').optional(),
  contentType: choice(...TEMPLATE_CONTENT_TYPES).optional(),
})
  .refine(
    (it) => (it.format === 'pagerduty') === (it.routingKey !== undefined),
    field.multiKeyValidationOptions('the format pagerduty needs a routingKey, and no other format accepts one'),
  )
  .refine(
    (it) => it.format === undefined || it.template === undefined,
    field.multiKeyValidationOptions('set either format or template, but not both'),
  )
  .refine(
    (it) => it.contentType === undefined || it.template !== undefined,
    field.multiKeyValidationOptions('the key contentType applies only to a template'),
  )
  .superRefine(({ template, contentType = 'application/json' }, context) => {
    // A file whose secrets have been replaced with asterisks must remain valid.
    const problem = template === undefined || /^\*+$/.test(template) ? null : templateProblem(template, contentType);
    if (problem !== null) context.addIssue({ code: 'custom', ...field.multiKeyValidationOptions(problem) });
  });
const webhook = unionSchemaByValueType('a URL, or a mapping with url and secret', {
  text: field.url.transform((url): z.output<typeof hook> => ({ url })),
  mapping: hook,
});

const mailbox = matching('an email address such as admin@example.com', /^[^\r\n\0]+$/);
const mail = mapping({
  to: oneOrMore(mailbox).refine((all) => all.length > 0, 'at least one email address'),
  from: mailbox,
  server: parsedString('a mail server such as smtp://mail.example.com:25 or smtps://mail.example.com', (text) =>
    parseServerUrl('mail', text) ? text : null,
  ),
  user: field.nonEmptyString.optional(),
  password: field.nonEmptyString.optional(),
}).refine(
  (it) => (it.user === undefined) === (it.password === undefined),
  field.multiKeyValidationOptions('set both user and password, or neither'),
);

const logServer = parsedString('udp://host:514, tcp://host:514, or a socket such as /dev/log', (text) =>
  text.startsWith('/') || (parseServerUrl('syslog', text) && !text.includes('@')) ? text : null,
);
const log = mapping({
  server: logServer,
  facility: choice(...(Object.keys(SYSLOG_FACILITIES) as [SyslogFacility, ...SyslogFacility[]])).optional(),
});
const syslog = unionSchemaByValueType('a server such as udp://host:514, or a mapping with server and facility', {
  text: logServer.transform((server): z.output<typeof log> => ({ server })),
  mapping: log,
});

const snmp = mapping({
  host: field.nonEmptyString,
  port: integerInRange(1, 65_535).default(162),
  community: field.nonEmptyString.default('public'),
  inform: field.booleanValue.optional(),
});

const EVENT_NAMES = [...Object.keys(NOTIFY_TOPICS), ...Object.keys(NOTIFY_EVENTS)];
const event = z.string('an event such as node-lost, or a topic such as packages').transform((text, context) => {
  if (EVENT_NAMES.includes(text)) return text as NotifyEvent | NotifyTopic;
  const meant = closestMatch(text, EVENT_NAMES) ?? 'node-lost';
  const message = `an event such as ${meant}, or a topic: ${joinWithOr(Object.keys(NOTIFY_TOPICS))}`;
  context.addIssue({ code: 'custom', message, input: text });
  return z.NEVER;
});

const transports = {
  webhook: webhook.optional(),
  mail: mail.optional(),
  syslog: syslog.optional(),
  snmp: snmp.optional(),
  exec: field.command.optional(),
} satisfies Record<NotifyDestination['kind'], z.ZodType>;

const KINDS = Object.keys(transports) as NotifyDestination['kind'][];

export const notificationSchema = mapping({
  ...transports,
  user: field.userName.optional(),
  severity: choice(...SEVERITIES).default('info'),
  events: oneOrMore(event)
    .refine((all) => all.length > 0, 'at least one event')
    .optional(),
  except: oneOrMore(event).default([]),
  limit: mapping({ messages: integerInRange(1, 1000), per: field.durationOfAtLeastOneSecond }).optional(),
  digest: field.durationOfAtLeastOneSecond.optional(),
  group: field.booleanValue.optional(),
})
  .refine(
    (it) => KINDS.filter((kind) => it[kind] !== undefined).length === 1,
    field.multiKeyValidationOptions('a receiver needs exactly one of the keys webhook, mail, syslog, snmp and exec'),
  )
  .refine(
    (it) => it.user === undefined || it.exec !== undefined,
    field.multiKeyValidationOptions(
      'the key user applies only to an exec receiver; put the user name for a mail server under mail',
    ),
  )
  .refine(
    (it) => !tracksAlerts(it.webhook ?? {}) || !(it.group || it.digest || it.limit),
    field.multiKeyValidationOptions(
      'Alertmanager and PagerDuty need each alert separately, so remove group, digest and limit',
    ),
  );

type Written = z.output<typeof notificationSchema>;

export function buildNotificationFromConfig(written: Written): Notification {
  const { severity, events, except, limit, digest, group } = written;
  const hasLimit =
    limit && (limit.messages !== DEFAULT_NOTIFY_RATE_LIMIT.messages || limit.per !== DEFAULT_NOTIFY_RATE_LIMIT.perMs);
  return {
    ...composeDestination(written),
    ...(severity !== 'info' && { severity }),
    ...(events && { events }),
    ...(except.length > 0 && { except }),
    ...(hasLimit && { limit: { messages: limit.messages, perMs: limit.per } }),
    ...(digest !== undefined && { digestMs: digest }),
    ...(group !== undefined && { group }),
  };
}

function composeDestination(written: Written): NotifyDestination {
  const kind = KINDS.find((key) => written[key] !== undefined)!;
  switch (kind) {
    case 'webhook': {
      const {
        url,
        proxy,
        secret,
        headers,
        format = 'baton',
        routingKey,
        template,
        contentType = 'application/json',
      } = written.webhook!;
      return {
        kind,
        url,
        ...(proxy && { proxy }),
        ...(secret && { secret }),
        ...(headers && { headers }),
        ...(format !== 'baton' && { format }),
        ...(routingKey && { routingKey }),
        ...(template && { template }),
        ...(contentType !== 'application/json' && { contentType }),
      };
    }
    case 'mail': {
      const { user: login, password, ...rest } = written.mail!;
      return { kind, ...rest, ...(login && password && { user: login, password }) };
    }
    case 'syslog': {
      const { server, facility = 'daemon' } = written.syslog!;
      return { kind, server, ...(facility !== 'daemon' && { facility }) };
    }
    case 'snmp': {
      const { inform, ...rest } = written.snmp!;
      return { kind, ...rest, ...(inform && { inform }) };
    }
    case 'exec':
      return { kind, command: written.exec!, ...(written.user && { user: written.user }) };
  }
}
