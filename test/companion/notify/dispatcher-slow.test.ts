/** Tests notification delivery against a real HTTP server that fails in several ways. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTcpServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { deliverMessage } from '../../../src/companion/notify/receiver.js';
import { send } from '../../../src/companion/notify/transport/mail.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { makeMessage, openDispatcher, parseReceivers, soon } from './samples.js';

/** Starts a webhook server that responds with `status`. With status 0, it never responds. */
async function hookThatAnswers(status: number, afterMs = 0) {
  const hook = { status, entry: '', tries: [] as string[], taken: [] as string[] };
  const server = createServer((request, response) => {
    const { status } = hook;
    const answer = ({ id, text }: NotificationMessage): void => {
      hook.tries.push(id);
      if (status === 200) hook.taken.push(text);
      if (status !== 0) setTimeout(() => response.writeHead(status).end(), afterMs);
    };
    (json(request) as Promise<NotificationMessage>).then(answer, () => response.destroy());
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  hook.entry = `webhook: 'http://127.0.0.1:${(server.address() as AddressInfo).port}/Hunter2'`;
  return hook;
}

test('a message is retried under the same ID until it is delivered, in order and across a restart, with an alarm in the meantime', async () => {
  const [hook, folder] = [await hookThatAnswers(503), directoryForTest('notify')];
  const first = await openDispatcher(folder, hook.entry);
  first.office.dispatch([makeMessage('nic-down', 'one'), makeMessage('nic-down', 'two')]);
  const alarm =
    /^notifications to webhook 127.0.0.1:\d+ are failing: the server responded with HTTP 503 Service Unavailable \(2 messages are queued\)$/;
  await soon(() => expect(first.alarms.at(-1)).toMatch(alarm));
  first.office.dispatch([makeMessage('notify')]);
  await first.office.close();
  expect(new Set(hook.tries).size).toBe(1);
  const second = await openDispatcher(folder, hook.entry);
  hook.status = 200;
  second.office.dispatch([]);
  await soon(() => expect([second.notes, second.alarms.at(-1)]).toEqual([['sent', 'sent'], null]));
  await second.office.close();
  const third = await openDispatcher(folder, hook.entry);
  third.office.dispatch([makeMessage('nic-down', 'three')]);
  await soon(() => expect(hook.taken).toEqual(['one', 'two', 'three']));
});

test.each([
  { why: 'a final stop waits for a critical message', wasStopped: true, event: 'package-down', notes: ['sent'] },
  { why: 'a restart does not wait', wasStopped: false, event: 'package-down', notes: [] },
  { why: 'a warning does not delay a stop', wasStopped: true, event: 'nic-down', notes: [] },
] as const)('with a slow receiver, $why', async ({ wasStopped, event, notes }) => {
  const hook = await hookThatAnswers(200, 2000);
  const opened = await openDispatcher(directoryForTest('notify'), hook.entry);
  opened.store.state.grouping = { wasStopped, placements: {}, held: [], incidents: {} };
  opened.office.dispatch([makeMessage(event)]);
  await opened.office.close();
  expect(opened.notes).toEqual(notes);
});

test('a rejected message does not block others, and raises the delivery alarm unless it is about that alarm', async () => {
  const hook = await hookThatAnswers(400);
  const { office, alarms, notes } = await openDispatcher(directoryForTest('notify'), hook.entry);
  office.dispatch([makeMessage('notify')]);
  await soon(() => expect(notes).toEqual(['rejected']));
  expect(alarms).toEqual([null]);
  office.dispatch([makeMessage('nic-down'), makeMessage('nic-down')]);
  await soon(() => expect(notes).toHaveLength(3));
  expect(alarms.at(-1)).toMatch(/rejected a message, which was then discarded: the server responded with HTTP 400/);
});

test('neither a hanging receiver nor an unwritable state directory delays a message to another receiver', async () => {
  const [hung, well] = [await hookThatAnswers(0), await hookThatAnswers(200)];
  const { office, alarms } = await openDispatcher(join(directoryForTest('notify'), 'gone'), hung.entry, well.entry);
  office.dispatch([makeMessage('node-lost')]);
  await soon(() => expect(well.taken).toEqual(['node-lost']));
  expect(alarms.at(-1)).toMatch(/notify.json cannot be written/);
  const failure = await deliverMessage(parseReceivers(hung.entry)[0]!, makeMessage('node-lost'), undefined, 100);
  expect(failure).toEqual({ text: 'the receiver did not respond within 0.1 s', isFinal: false });
});

test.each([
  [1, false],
  [65, true],
])('the output of a command that exits with %i is reported with its arguments redacted', async (code, isFinal) => {
  const [to] = parseReceivers(`exec: [/bin/sh, -c, 'echo "bad token $0"; exit ${code}', Hunter2]`);
  const text = `/bin/sh exited with code ${code}: bad token ***`;
  expect(await deliverMessage(to!, makeMessage('node-lost'))).toEqual({ text, isFinal });
});

test('the notifier skips past events that no receiver subscribed to, so a receiver added later does not get them', async () => {
  const [folder, entry] = [directoryForTest('notify'), '{ exec: [/bin/true], severity: critical }'];
  const { office, store } = await openDispatcher(folder, entry);
  store.state.cursor = { time: 'before' };
  await store.save();
  store.state.cursor = { time: 'after' };
  office.dispatch([makeMessage('nic-down')]);
  await office.close();
  expect((await openDispatcher(folder, entry)).store.state.cursor).toEqual({ time: 'after' });
});

test('HTTP status 401 suspends delivery only if a password was sent', async () => {
  const { entry } = await hookThatAnswers(401);
  const receivers = parseReceivers(entry, entry.replace('//', '//me:wrong@'));
  const failures = await Promise.all(receivers.map((to) => deliverMessage(to, makeMessage('nic-down'))));
  expect(failures.map((it) => it!.isDenied)).toEqual([undefined, true]);
});

test('a syslog server that keeps the connection open has received the message', async () => {
  const server = createTcpServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  server.on('connection', (socket) => onTestFinished(() => void socket.destroy()));
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const [to] = parseReceivers(`syslog: 'tcp://127.0.0.1:${(server.address() as AddressInfo).port}'`);
  expect(await deliverMessage(to!, makeMessage('nic-down'))).toBeNull();
});

test('a mail that is aborted before the connection is established is never sent', async () => {
  let heard = '';
  const server = createTcpServer((socket) => {
    socket.on('error', () => undefined).write('220 here\r\n');
    socket.on('data', (words) => socket.end('554 no\r\n', () => (heard += String(words))));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const ending = new AbortController();
  const url = `smtp://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const sent = send(
    { kind: 'mail', to: ['a@example.com'], from: 'b@example.com', server: url },
    makeMessage('nic-down'),
    ending.signal,
  );
  ending.abort();
  await expect(sent).rejects.toThrow();
  expect(heard).toBe('');
});
