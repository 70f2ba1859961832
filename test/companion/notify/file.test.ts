/** Tests the `notify` section of the configuration file: which entries are rejected, and which secrets are hidden. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NOTIFY_EVENTS } from '../../../src/base/model/notify-events.js';
import { createMessage } from '../../../src/companion/notify/message.js';
import { wantsGroupedIncidents } from '../../../src/companion/notify/notifier.js';
import { consoleLink } from '../../../src/companion/notify/service.js';
import { parseCluster } from '../../../src/config/parse.js';
import { redactNotifySecretsInText, textWithoutSecrets } from '../../../src/config/redaction/redacted-config.js';
import { withoutSecrets } from '../../../src/config/redaction/secrets.js';
import { configWithReceivers, parseReceivers } from './samples.js';

const mail = (keys: string): string => `mail: { to: a@example.com, from: b@example.com, ${keys} }`;
const hook = (keys: string): string => `webhook: { url: 'http://hook/', ${keys} }`;

test.each([
  ['{ severity: info }', /exactly one of the keys webhook, mail, syslog, snmp and exec/],
  ['{ syslog: log, exec: [/bin/true] }', /exactly one of/],
  ['{ syslog: log, events: [node-lots] }', /an event such as node-lost, or a topic: nodes/],
  ['{ syslog: log, except: nic-dwn }', /such as nic-down/],
  ["syslog: 'http://log'", /udp:\/\/host:514/],
  ['{ syslog: log, limit: { messages: 0, per: 1m } }', /from 1 to 1000/],
  [mail("server: 'imap://mail'"), /a mail server such as/],
  [mail('server: mail, user: me'), /both user and password/],
  ["webhook: { url: 'http://hook', headers: { 'A B': c } }", /the name of a header/],
  [hook('format: pagerduty'), /needs a routingKey/],
  [hook('format: slack, template: "{}"'), /either format or template/],
  [hook('contentType: text/plain'), /only to a template/],
  [hook('template: "{{txet}}"'), /unknown placeholder/],
  [hook('template: "a={{text}}"'), /not valid JSON/],
  [`{ ${hook('format: alertmanager')}, digest: 1h }`, /each alert separately/],
])('the notify entry %s is rejected', (entry, why) => {
  expect(() => parseCluster(configWithReceivers(entry))).toThrow(why);
});

test('spelling out the default receiver settings does not change the configuration digest', () => {
  const plain = parseCluster(configWithReceivers("webhook: 'http://hook/a'", 'snmp: { host: nms }'));
  expect(plain.notify).toStrictEqual([
    { kind: 'webhook', url: 'http://hook/a' },
    { kind: 'snmp', host: 'nms', port: 162, community: 'public' },
  ]);
  const wishes = 'severity: info, except: [], limit: { messages: 20, per: 5m }';
  const full = configWithReceivers(
    `{ webhook: { url: 'http://hook/a', format: baton }, ${wishes} }`,
    'snmp: { host: nms, inform: false }',
  );
  expect(parseCluster(full).digest).toBe(plain.digest);
});

test.each([
  "webhook: 'https://hook/services/Hunter2'",
  "webhook: 'https://hook?token=Hunter2'",
  "webhook: 'https://me:Hunter2@hook'",
  "webhook: { url: 'https://hook/Hunter2', secret: Hunter2, headers: { Authorization: Bearer Hunter2 } }",
  mail("server: 'smtps://me:Hunter2@mail'"),
  mail("server: 'me:Hunter2@mail:587'"),
  mail('server: mail, user: me, password: Hunter2'),
  'snmp:\n\n# a comment\n      { host: nms, community: Hunter2 }',
  hook('format: pagerduty, routingKey: Hunter2'),
  hook(`template: '["Hunter2", {{text}}]'`),
  'exec: [/bin/page, Hunter2]',
])('the secret in the notify entry %j is hidden in all output', (entry) => {
  const text = `${configWithReceivers(entry)}# the end\n`;
  const [hidden, shown] = [withoutSecrets(parseCluster(text)), textWithoutSecrets(text)];
  const [kept, ofBroken] = [redactNotifySecretsInText(text), redactNotifySecretsInText(`${text}a: [`)];
  expect([JSON.stringify(hidden), shown, kept, ofBroken, parseReceivers(entry)[0]!.name].join()).not.toContain(
    'Hunter2',
  );
  expect(parseCluster(shown).notify).toEqual(hidden.notify);
  const others = (all: string): string => all.replace(/^notify:[^]*(?=# the end)/m, '');
  expect(others(kept)).toBe(others(text));
});

test.each([
  [mail('server: mail'), true],
  [`{ ${mail('server: mail')}, events: [nodes] }`, true],
  [`{ ${mail('server: mail')}, events: [node-lost] }`, false],
  [`{ ${mail('server: mail')}, group: false }`, false],
  ["webhook: 'https://hooks.slack.com/services/a'", true],
  ["webhook: 'https://hook/a'", false],
  ["{ webhook: 'https://hook/a', group: true }", true],
  [hook('format: ntfy'), true],
  [hook('format: alertmanager'), false],
  ['exec: [/bin/page]', false],
  ['snmp: { host: nms }', false],
])(
  "a notification receiver's settings determine whether its events are grouped into incidents (receiver %s, grouped: %s)",
  (entry, expected) => {
    expect(wantsGroupedIncidents(parseReceivers(entry)[0]!)).toBe(expected);
  },
);

test("a notification links to the sender's web console without including a token", () => {
  const cluster = parseCluster(`${configWithReceivers('exec: [/bin/page]')}console: { listen: '0.0.0.0:7780' }\n`);
  const origin = { cluster: 'shop', sender: 'beta', ...consoleLink({ cluster, node: 'beta' }) };
  const news = { event: 'node-lost', text: 'x'.repeat(2000), impact: 'y'.repeat(2000) } as const;
  const { text } = createMessage(origin, news, { id: '', time: '', state: 'raised' });
  expect(text).toMatch(/ Web console: http:\/\/[\d.]+\.2:7780\/$/);
  expect(text.length).toBeLessThanOrEqual(1000);
});

test('two receivers on the same host get distinct names', () => {
  const names = parseReceivers("webhook: 'http://hook/a'", "webhook: 'http://hook/b'").map(({ name }) => name);
  expect(names).toEqual(['webhook hook', 'webhook hook #2']);
});

test('the documentation lists each notification event in the column for its severity', () => {
  const rows = readFileSync(new URL('../../../docs/operating/notifications.md', import.meta.url), 'utf8').split('\n');
  const column = { critical: 2, warning: 3, info: 4 };
  for (const [event, { topic, severity }] of Object.entries(NOTIFY_EVENTS)) {
    const cells = rows.find((row) => row.startsWith(`| **${topic}** |`))?.split('|');
    expect(cells?.[column[severity]]).toContain(`\`${event}\``);
  }
});
