/** Sending, with a real HTTP server that is ill in several ways. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTcpServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Message } from '../../src/notify/message.js';
import { PostOffice } from '../../src/notify/post-office.js';
import { deliver } from '../../src/notify/receiver.js';
import { Store } from '../../src/notify/store.js';
import { send } from '../../src/notify/transport/mail.js';
import { message, receivers, scratchFolder } from './samples.js';

const soon = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 30_000, interval: 10 });

/** With the status 0 it does not answer. */
async function hookThatAnswers(status: number) {
  const hook = { status, entry: '', tries: [] as string[], taken: [] as string[] };
  const server = createServer((request, response) => {
    const { status } = hook;
    const answer = ({ id, text }: Message): void => {
      hook.tries.push(id);
      if (status === 200) hook.taken.push(text);
      if (status !== 0) response.writeHead(status).end();
    };
    (json(request) as Promise<Message>).then(answer, () => response.destroy());
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  hook.entry = `webhook: 'http://127.0.0.1:${(server.address() as AddressInfo).port}/Hunter2'`;
  return hook;
}

async function officeIn(folder: string, ...entries: string[]) {
  const [store, alarms, notes] = [new Store(folder), [] as (string | null)[], [] as string[]];
  await store.load();
  const office = new PostOffice(
    receivers(...entries),
    { store, alarm: (text) => alarms.push(text), note: ({ cause }) => notes.push(cause) },
    [20],
  );
  onTestFinished(() => office.close());
  return { office, alarms, notes, store };
}

test('a message is tried under one id until it is taken, in order and over a restart, with an alarm meanwhile', async () => {
  const [hook, folder] = [await hookThatAnswers(503), scratchFolder()];
  const first = await officeIn(folder, hook.entry);
  first.office.post([message('nic-down', 'one'), message('nic-down', 'two')]);
  const alarm = /^webhook 127.0.0.1:\d+ cannot be notified: it answers 503 Service Unavailable \(2 messages wait\)$/;
  await soon(() => expect(first.alarms.at(-1)).toMatch(alarm));
  first.office.post([message('notify')]);
  await first.office.close();
  expect(new Set(hook.tries).size).toBe(1);
  const second = await officeIn(folder, hook.entry);
  hook.status = 200;
  second.office.post([]);
  await soon(() => expect([second.notes, second.alarms.at(-1)]).toEqual([['sent', 'sent'], null]));
  await second.office.close();
  const third = await officeIn(folder, hook.entry);
  third.office.post([message('nic-down', 'three')]);
  await soon(() => expect(hook.taken).toEqual(['one', 'two', 'three']));
});

test('a rejected message holds up no other and raises the alarm, unless it is about that alarm', async () => {
  const hook = await hookThatAnswers(400);
  const { office, alarms, notes } = await officeIn(scratchFolder(), hook.entry);
  office.post([message('notify')]);
  await soon(() => expect(notes).toEqual(['rejected']));
  expect(alarms).toEqual([null]);
  office.post([message('nic-down'), message('nic-down')]);
  await soon(() => expect(notes).toHaveLength(3));
  expect(alarms.at(-1)).toMatch(/a message was rejected, and is lost: it answers 400/);
});

test('neither a receiver that hangs nor a state directory that takes nothing holds up a message', async () => {
  const [hung, well] = [await hookThatAnswers(0), await hookThatAnswers(200)];
  const { office, alarms } = await officeIn(join(scratchFolder(), 'gone'), hung.entry, well.entry);
  office.post([message('node-lost')]);
  await soon(() => expect(well.taken).toEqual(['node-lost']));
  expect(alarms.at(-1)).toMatch(/notify.json cannot be written/);
  const failure = await deliver(receivers(hung.entry)[0]!, message('node-lost'), undefined, 100);
  expect(failure).toEqual({ text: 'no answer within 0.1 s', isFinal: false });
});

test.each([
  [1, false],
  [65, true],
])('a command that ends with %i is quoted without its words', async (code, isFinal) => {
  const [to] = receivers(`exec: [/bin/sh, -c, 'echo "bad token $0"; exit ${code}', Hunter2]`);
  const text = `/bin/sh ended with exit code ${code}: bad token ***`;
  expect(await deliver(to!, message('node-lost'))).toEqual({ text, isFinal });
});

test('news that nobody wanted is not read again for a receiver that is added later', async () => {
  const [folder, entry] = [scratchFolder(), '{ exec: [/bin/true], severity: critical }'];
  const { office, store } = await officeIn(folder, entry);
  store.state.cursor = { time: 'before' };
  await store.save();
  store.state.cursor = { time: 'after' };
  office.post([message('nic-down')]);
  await office.close();
  expect((await officeIn(folder, entry)).store.state.cursor).toEqual({ time: 'after' });
});

test('a mail that was given up before its server was found is not sent after all', async () => {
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
    message('nic-down'),
    ending.signal,
  );
  ending.abort();
  await expect(sent).rejects.toThrow();
  expect(heard).toBe('');
});
