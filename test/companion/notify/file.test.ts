/** `notify` in the cluster file: what is refused, and what is hidden. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EVENTS } from '../../src/config/notify-events.js';
import { parseCluster } from '../../src/config/parse.js';
import { withoutSecrets } from '../../src/daemon/secrets.js';
import { textWithHiddenReceivers, textWithoutSecrets } from '../../src/daemon/shown-file.js';
import { fileWith, receivers } from './samples.js';

const mail = (keys: string): string => `mail: { to: a@example.com, from: b@example.com, ${keys} }`;

test.each([
  ['{ severity: info }', /exactly one of webhook, mail, syslog, snmp and exec/],
  ['{ syslog: log, exec: [/bin/true] }', /exactly one of/],
  ['{ syslog: log, events: [node-lots] }', /an event such as node-lost, or a topic: nodes/],
  ['{ syslog: log, except: nic-dwn }', /such as nic-down/],
  ["syslog: 'http://log'", /udp:\/\/host:514/],
  ['{ syslog: log, limit: { messages: 0, per: 1m } }', /from 1 to 1000/],
  [mail("server: 'imap://mail'"), /a mail server such as/],
  [mail('server: mail, user: me'), /both user and password/],
  ["webhook: { url: 'http://hook', headers: { 'A B': c } }", /the name of a header/],
])('%s is refused', (entry, why) => {
  expect(() => parseCluster(fileWith(entry))).toThrow(why);
});

test('defaults that are written out make no other cluster file', () => {
  const plain = parseCluster(fileWith("webhook: 'http://hook/a'", 'snmp: { host: nms }'));
  expect(plain.notify).toStrictEqual([
    { kind: 'webhook', url: 'http://hook/a' },
    { kind: 'snmp', host: 'nms', port: 162, community: 'public' },
  ]);
  const wishes = 'severity: info, except: [], limit: { messages: 20, per: 5m }';
  const full = fileWith(`{ webhook: { url: 'http://hook/a' }, ${wishes} }`, 'snmp: { host: nms, inform: false }');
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
  'exec: [/bin/page, Hunter2]',
])('is told nobody: %j', (entry) => {
  const text = `${fileWith(entry)}# the end\n`;
  const [hidden, shown] = [withoutSecrets(parseCluster(text)), textWithoutSecrets(text)];
  const [kept, ofBroken] = [textWithHiddenReceivers(text), textWithHiddenReceivers(`${text}a: [`)];
  expect([JSON.stringify(hidden), shown, kept, ofBroken, receivers(entry)[0]!.name].join()).not.toContain('Hunter2');
  expect(parseCluster(shown).notify).toEqual(hidden.notify);
  const others = (all: string): string => all.replace(/^notify:[^]*(?=# the end)/m, '');
  expect(others(kept)).toBe(others(text));
});

test('two receivers at one place have two names', () => {
  const names = receivers("webhook: 'http://hook/a'", "webhook: 'http://hook/b'").map(({ name }) => name);
  expect(names).toEqual(['webhook hook', 'webhook hook #2']);
});

test('the docs name each event in the column of its severity', () => {
  const rows = readFileSync(new URL('../../docs/notifications.md', import.meta.url), 'utf8').split('\n');
  const column = { critical: 2, warning: 3, info: 4 };
  for (const [event, { topic, severity }] of Object.entries(EVENTS)) {
    const cells = rows.find((row) => row.startsWith(`| **${topic}** |`))?.split('|');
    expect(cells?.[column[severity]]).toContain(`\`${event}\``);
  }
});
