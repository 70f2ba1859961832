/** Tests the SMTP exchange against a server on loopback whose reply at each stage can be chosen. */

import dns from 'node:dns/promises';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { MailDestination } from '../../../src/base/model/notification.js';
import { attemptTimeoutMs, deliverMessage } from '../../../src/companion/notify/receiver.js';
import { lookupHost } from '../../../src/companion/notify/transport/host-lookup.js';
import { ehloName, SMTP_TIMEOUTS, submitMail } from '../../../src/companion/notify/transport/smtp.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { makeMessage, openDispatcher, parseReceivers, shiftWallClock, soon } from './samples.js';

const LOGIN = 'user: me, password: Hunter2';

/** `replies` maps the start of a command to its reply, in which `$` quotes the command, or to `close` or `silence`. */
async function startRelay(replies: Record<string, string>, extension = 'HELP') {
  const usual = { greeting: '220 relay', EHLO: `250-relay\r\n250-${extension}\r\n250 AUTH PLAIN`, DATA: '354 go on' };
  const commands: string[] = [];
  const server = createServer({ noDelay: true }, (socket) => {
    let isData = false;
    const answer = (line: string): void => {
      if (isData && line !== '.') return;
      commands.push(line);
      const rules = [...Object.entries(replies), ...Object.entries(usual)];
      const reply = rules.find(([start]) => line.startsWith(start))?.[1] ?? '250 ok';
      isData = reply.startsWith('354');
      if (reply === 'close') socket.destroy();
      else if (reply !== 'silence') socket.write(`${reply.replace('$', line)}\r\n`);
    };
    createInterface({ input: socket.on('error', () => {}), crlfDelay: Infinity })
      .on('error', () => {})
      .on('line', answer);
    answer('greeting');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const entry = (keys = '', host = '127.0.0.1'): string =>
    `mail: { to: [a@example.com, B <b@example.com>], from: baton@example.com, server: '${host}:${port}', ${keys} }`;
  const count = (start: string): number => commands.filter((it) => it.startsWith(start)).length;
  return { replies, entry, count };
}

const deliver = (entry: string) => deliverMessage(parseReceivers(entry)[0]!, makeMessage('nic-down'));

describe.each(['HELP', 'PIPELINING'])('a mail server with the extension %s', (extension) => {
  test.each<[string, string, object | null]>([
    ['.', '250 ok', null],
    ['EHLO', '502 use HELO', null],
    ['QUIT', 'close', null],
    ...['greeting', 'AUTH', 'MAIL', 'RCPT', 'DATA', '.'].flatMap((stage): [string, string, object][] => [
      [stage, '451 later', {}],
      [stage, '421 closing', {}],
      [stage, 'close', stage === '.' ? { isUnconfirmed: true } : {}],
      [stage, '554 never', ['greeting', 'AUTH'].includes(stage) ? { isDenied: true } : { isFinal: true }],
    ]),
    ['MAIL', '530 log in first', { isDenied: true }],
    ['RCPT TO:<b', '550 unknown', { deferred: [] }],
    ['RCPT TO:<b', '450 busy', { deferred: ['b@example.com'] }],
    ['RCPT TO:<b', '552 too many', { deferred: ['b@example.com'] }],
  ])('answers %j with %j, which results in %j', async (stage, reply, expected) => {
    const relay = await startRelay({ [stage]: reply, ...(stage === 'MAIL' && { DATA: '503 no sender' }) }, extension);
    const text: unknown = expect.stringContaining(reply === 'close' ? '' : reply);
    expect(await deliver(relay.entry(LOGIN))).toEqual(expected && { text, isFinal: false, ...expected });
    if (!reply.includes('clos')) await soon(() => expect(relay.count('QUIT')).toBe(1));
  });
});

test('after STARTTLS is refused, only a mail without a password is sent', async () => {
  const relay = await startRelay({ STARTTLS: '454 no certificate' }, 'STARTTLS');
  expect(await deliver(relay.entry())).toBeNull();
  expect(await deliver(relay.entry(LOGIN))).toMatchObject({ isFinal: false });
  expect([relay.count('.'), relay.count('AUTH')]).toEqual([1, 0]);
});

test.each([
  ['greeting', 'replyMs', 'Error'],
  ['RCPT', 'replyMs', 'Error'],
  ['.', 'acceptMs', 'UnconfirmedDeliveryError'],
  ['QUIT', 'quitMs', undefined],
])('silence after %j is limited by %s', async (stage, limit, expected) => {
  const to = parseReceivers((await startRelay({ [stage]: 'silence' })).entry())[0] as MailDestination;
  const [envelope, { signal }] = [{ from: to.from, to: 'a@example.com' }, new AbortController()];
  const sent = submitMail(to, envelope, Buffer.from('text'), signal, { ...SMTP_TIMEOUTS, [limit]: 50 });
  expect(await sent.catch((error: Error) => error.name)).toBe(expected);
  expect(attemptTimeoutMs(to)).toBeGreaterThan(SMTP_TIMEOUTS.replyMs + SMTP_TIMEOUTS.acceptMs);
});

test.each([
  ['alpha.example.com', '10.0.0.1', 'alpha.example.com'],
  ['alpha', '10.0.0.1', '[10.0.0.1]'],
  ['my_host.example.com', '10.0.0.1', '[10.0.0.1]'],
  ['localhost.localdomain', 'fe80::1%eth0', '[IPv6:fe80::1]'],
])('the host %s at %s sends EHLO %s', (name, address, expected) => {
  expect(ehloName(name, address)).toBe(expected);
});

test('a mail server is found through the system resolver, or in the hosts file if the resolver hangs', async () => {
  const found = [{ address: '127.0.0.1', family: 4 }];
  const resolver = vi.spyOn(dns, 'lookup').mockResolvedValue(found as never);
  onTestFinished(() => resolver.mockRestore());
  expect(await deliver((await startRelay({})).entry('', 'relay.test'))).toBeNull();
  resolver.mockReturnValue(new Promise(() => {}));
  const hosts = join(directoryForTest('notify'), 'hosts');
  writeFileSync(hosts, '127.0.0.2 old # relay.test\n\n 127.0.0.1\tmail Relay.test\n');
  expect(await lookupHost('relay.test', {}, hosts)).toEqual(found);
});

test('a wrong password is not quoted, and is retried only after minutes or when it changes', async () => {
  const [relay, folder] = [await startRelay({ AUTH: '535 Hunter2 is wrong in $' }), directoryForTest('notify')];
  const restartUntil = async (alarm: RegExp): Promise<number> => {
    const { office, alarms } = await openDispatcher(folder, relay.entry(LOGIN));
    office.dispatch([makeMessage('nic-down')]);
    await soon(() => expect(alarms.at(-1)).toMatch(alarm));
    await office.close();
    return relay.count('AUTH');
  };
  expect(await restartUntil(/for 5 minutes.*535 \*\*\* is wrong in AUTH PLAIN \*\*\* /)).toBe(1);
  expect(await restartUntil(/for 5 minutes/)).toBe(1);
  shiftWallClock(300_000);
  expect(await restartUntil(/for 15 minutes/)).toBe(2);
  delete relay.replies['AUTH'];
  const { office, alarms, notes, store } = await openDispatcher(folder, relay.entry('user: me, password: right'));
  office.dispatch([]);
  await soon(() => expect([notes, alarms.at(-1)]).toEqual([['sent', 'sent', 'sent'], null]));
  expect(JSON.stringify(store.state)).not.toContain('suspended');
});

test('a deferred recipient gets the mail later, and the other gets it at once and only once', async () => {
  const relay = await startRelay({ 'RCPT TO:<b': '450 busy' });
  const { office, alarms, notes } = await openDispatcher(directoryForTest('notify'), relay.entry());
  office.dispatch([makeMessage('nic-down'), makeMessage('nic-down')]);
  await soon(() => expect(notes).toEqual(['sent', 'sent']));
  await soon(() => expect(alarms.at(-1)).toContain('b@example.com (450 busy)'));
  delete relay.replies['RCPT TO:<b'];
  shiftWallClock(60_000);
  await soon(() => {
    office.dispatch([]);
    expect(alarms.at(-1)).toBeNull();
  });
  expect([relay.count('RCPT TO:<a'), relay.count('.')]).toEqual([2, 4]);
});

test('a server that never confirms a mail gets three copies, and then the next mail', async () => {
  const relay = await startRelay({ '.': 'close' });
  const { office, alarms, notes } = await openDispatcher(directoryForTest('notify'), relay.entry());
  office.dispatch([makeMessage('nic-down'), makeMessage('nic-down')]);
  await soon(() => expect(notes).toHaveLength(2));
  expect([relay.count('.'), alarms.at(-1)]).toEqual([6, expect.stringContaining('did not confirm')]);
});
