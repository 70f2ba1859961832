/** The form of `notify`. */
import * as z from 'zod';
import { DEFAULT_LIMIT, FACILITIES, type Destination, type Facility, type Notification } from './notification.js';
import { EVENTS, SEVERITIES, TOPICS, type NotifyEvent, type Topic } from './notify-events.js';
import { closest, oneOf } from './problem.js';
import { serverUrl } from './server-url.js';
import * as word from './words.js';
import { byForm, choice, mapping, oneOrMore, read, whole } from './words.js';

const matching = (expected: string, pattern: RegExp) => read(expected, (text) => (pattern.test(text) ? text : null));

const hook = mapping({
  url: word.url,
  secret: word.someText.optional(),
  headers: z
    .record(
      z.string().refine((name) => /^[\w-]+$/.test(name), 'the name of a header, such as Authorization'),
      matching('one line of ASCII characters', /^[ -~]+$/),
      'a mapping from headers to their values',
    )
    .optional(),
});
const webhook = byForm('a URL, or a mapping with url and secret', {
  text: word.url.transform((url): z.output<typeof hook> => ({ url })),
  mapping: hook,
});

const mailbox = matching('a mail address such as admin@example.com', /^[^\r\n\0]+$/);
const mail = mapping({
  to: oneOrMore(mailbox).refine((all) => all.length > 0, 'at least one mail address'),
  from: mailbox,
  server: read('a mail server such as smtp://mail.example.com:25 or smtps://mail.example.com', (text) =>
    serverUrl('mail', text) ? text : null,
  ),
  user: word.someText.optional(),
  password: word.someText.optional(),
}).refine((it) => (it.user === undefined) === (it.password === undefined), 'both user and password, or neither');

const logServer = read('udp://host:514, tcp://host:514, or a socket such as /dev/log', (text) =>
  text.startsWith('/') || (serverUrl('syslog', text) && !text.includes('@')) ? text : null,
);
const log = mapping({
  server: logServer,
  facility: choice(...(Object.keys(FACILITIES) as [Facility, ...Facility[]])).optional(),
});
const syslog = byForm('a server such as udp://host:514, or a mapping with server and facility', {
  text: logServer.transform((server): z.output<typeof log> => ({ server })),
  mapping: log,
});

const snmp = mapping({
  host: word.someText,
  port: whole(1, 65_535).default(162),
  community: word.someText.default('public'),
  inform: word.yesNo.optional(),
});

const EVENT_WORDS = [...Object.keys(TOPICS), ...Object.keys(EVENTS)];
const event = z.string('an event such as node-lost, or a topic such as packages').transform((text, context) => {
  if (EVENT_WORDS.includes(text)) return text as NotifyEvent | Topic;
  const meant = closest(text, EVENT_WORDS) ?? 'node-lost';
  const message = `an event such as ${meant}, or a topic: ${oneOf(Object.keys(TOPICS))}`;
  context.addIssue({ code: 'custom', message, input: text });
  return z.NEVER;
});

const KINDS = ['webhook', 'mail', 'syslog', 'snmp', 'exec'] as const;

export const notification = mapping({
  webhook: webhook.optional(),
  mail: mail.optional(),
  syslog: syslog.optional(),
  snmp: snmp.optional(),
  exec: word.command.optional(),
  severity: choice(...SEVERITIES).default('info'),
  events: oneOrMore(event)
    .refine((all) => all.length > 0, 'at least one event')
    .optional(),
  except: oneOrMore(event).default([]),
  limit: mapping({ messages: whole(1, 1000), per: word.secondOrMore }).optional(),
  digest: word.secondOrMore.optional(),
}).refine(
  (it) => KINDS.filter((kind) => it[kind] !== undefined).length === 1,
  'exactly one of webhook, mail, syslog, snmp and exec',
);

type Written = z.output<typeof notification>;

export function composeNotification(written: Written): Notification {
  const { severity, events, except, limit, digest } = written;
  const hasLimit = limit && (limit.messages !== DEFAULT_LIMIT.messages || limit.per !== DEFAULT_LIMIT.perMs);
  return {
    ...composeDestination(written),
    ...(severity !== 'info' && { severity }),
    ...(events && { events }),
    ...(except.length > 0 && { except }),
    ...(hasLimit && { limit: { messages: limit.messages, perMs: limit.per } }),
    ...(digest !== undefined && { digestMs: digest }),
  };
}

function composeDestination({ webhook, mail, syslog, snmp, exec }: Written): Destination {
  if (webhook) {
    const { url, secret, headers } = webhook;
    return { kind: 'webhook', url, ...(secret && { secret }), ...(headers && { headers }) };
  }
  if (mail) {
    const { user, password, ...rest } = mail;
    return { kind: 'mail', ...rest, ...(user && password && { user, password }) };
  }
  if (syslog) {
    const { server, facility = 'daemon' } = syslog;
    return { kind: 'syslog', server, ...(facility !== 'daemon' && { facility }) };
  }
  if (snmp) {
    const { inform, ...rest } = snmp;
    return { kind: 'snmp', ...rest, ...(inform && { inform }) };
  }
  return { kind: 'exec', command: exec ?? [] };
}
