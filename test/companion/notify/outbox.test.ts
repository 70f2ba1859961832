import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NotifyFilter } from '../../../src/base/model/notification.js';
import { hashId, type NotificationMessage } from '../../../src/companion/notify/message.js';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import {
  emptyOutbox,
  isSubscribedTo,
  nextMessageToSend,
  enqueueMessage,
  OUTBOX_CAPACITY,
  type Outbox,
} from '../../../src/companion/notify/outbox.js';
import { isRecentEnoughToNotify, NotifyStateStore } from '../../../src/companion/notify/store.js';
import { mailBody } from '../../../src/companion/notify/transport/mail.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { makeMessage, parseReceivers } from './samples.js';

function sent(outbox: Outbox, wishes: NotifyFilter, now: number, ...messages: NotificationMessage[]): string[] {
  for (const one of messages) enqueueMessage(outbox, one);
  const all: string[] = [];
  for (let one; (one = nextMessageToSend(outbox, wishes, now)) !== null; outbox.sending = null) {
    all.push(one.messages?.map(({ text }) => text).join('+') ?? one.text);
  }
  return all;
}
const small = (text: string, at = 0): NotificationMessage => makeMessage('copy-done', text, at);

test.each<[NotifyFilter, boolean]>([
  [{}, true],
  [{ severity: 'warning' }, true],
  [{ severity: 'critical' }, false],
  [{ events: ['network'] }, true],
  [{ events: ['nic-down', 'drills'] }, true],
  [{ events: ['nodes'] }, false],
  [{ events: ['network'], except: ['nic-down'] }, false],
])(
  'a receiver gets the nic-down notification only if its filter matches (filter %j, matches: %s)',
  (wishes, expected) => {
    expect(isSubscribedTo(wishes, makeMessage('nic-down'))).toBe(expected);
  },
);

test('a receiver that lists an event explicitly still gets it when redundancy has lowered its severity', () => {
  const absorbed = { ...makeMessage('node-lost'), severity: 'warning' as const };
  expect(isSubscribedTo({ severity: 'critical', events: ['node-lost'] }, absorbed)).toBe(true);
  expect(isSubscribedTo({ severity: 'critical' }, absorbed)).toBe(false);
});

test('a message queued in a version 0.2.0 state file is kept and sent as a mail', async () => {
  const folder = directoryForTest('notify');
  const { summary: _, ...old } = makeMessage('node-lost', 'alpha is lost');
  const outboxes = { 'mail a@example.com': { ...emptyOutbox(), waiting: [old] } };
  const state = { cursor: null, book: { epochs: {}, troubles: {} }, outboxes };
  writeFileSync(join(folder, 'notify.json'), JSON.stringify({ format: 1, sum: hashId(JSON.stringify(state)), state }));
  const store = new NotifyStateStore(folder);
  expect(await store.load()).toBeNull();
  const to = parseReceivers('mail: { to: a@example.com, from: b@example.com, server: mail }');
  new Notifier(store.state, { origin: old, receivers: to, nodeTimeoutMs: 1000, boot: '' });
  expect(mailBody(nextMessageToSend(store.state.outboxes[to[0]!.name]!, {}, 0)!)).toMatch(/^alpha is lost\n\nFor more/);
});

test('messages over the rate limit are sent later as one digest, and do not delay critical messages', () => {
  const [outbox, wishes] = [emptyOutbox(), { limit: { messages: 2, perMs: 1000 } }];
  expect(sent(outbox, wishes, 0, small('a'), small('b'))).toEqual(['a', 'b']);
  expect(sent(outbox, wishes, 1, small('c'), small('d'), small('e'), makeMessage('node-lost'))).toEqual(['node-lost']);
  expect(sent(outbox, wishes, 999)).toEqual([]);
  expect(sent(outbox, wishes, 1000)).toEqual(['c+d+e']);
});

test('info messages neither delay a warning nor push it out of the queue', () => {
  const [outbox, wishes] = [emptyOutbox(), { limit: { messages: 1, perMs: 1000 } }];
  expect(sent(outbox, wishes, 0, small('a'))).toEqual(['a']);
  const flood = Array.from({ length: OUTBOX_CAPACITY }, () => small('b'));
  expect(sent(outbox, wishes, 1, makeMessage('package-failed-over'), ...flood)).toEqual(['package-failed-over']);
});

test('a digest collects messages from its first one onward, and is not delayed when the clock is set back', () => {
  const [outbox, wishes] = [emptyOutbox(), { digestMs: 1000 }];
  expect(sent(outbox, wishes, 500, small('a'), makeMessage('node-lost'), small('b', 500))).toEqual(['node-lost']);
  expect(sent(outbox, wishes, 1000)).toEqual(['a+b']);
  expect(sent(outbox, wishes, 10, small('c', 9000))).toEqual(['c']);
});

test('a full outbox drops the oldest low-severity messages and reports how many it dropped', () => {
  const outbox = emptyOutbox();
  enqueueMessage(outbox, makeMessage('node-lost'));
  for (let i = 0; i < OUTBOX_CAPACITY + 2; i++) enqueueMessage(outbox, small(`n${i}`));
  expect(nextMessageToSend(outbox, {}, 0)!.text).toMatch(
    /^1 event, and 3 older ones that were dropped because the queue was full:\n.* CRITICAL node-lost$/,
  );
  expect(outbox.waiting[0]!.text).toBe('n3');
});

test('an event is notified only if it is seconds old, or less than a day old if the notifier has a saved position in the event log', () => {
  const time = new Date(0).toISOString();
  expect([10_000, 20_000].map((now) => isRecentEnoughToNotify(time, null, now))).toEqual([true, false]);
  expect([20_000, 86_400_000].map((now) => isRecentEnoughToNotify(time, { time }, now))).toEqual([true, false]);
});

test.each([
  ['modified content', (text: string) => text.replace('web', 'wab'), /is damaged/],
  ['a truncated end', (text: string) => text.slice(0, 30), /is damaged/],
  ['an unknown format version', (text: string) => text.replace('"format":1', '"format":2'), /another version/],
])('a notification state file with %s is reported and ignored', async (_what, spoil, why) => {
  const folder = directoryForTest('notify');
  const store = new NotifyStateStore(folder);
  store.state.book.epochs['web'] = '1.2';
  await store.save();
  const path = join(folder, 'notify.json');
  writeFileSync(path, spoil(readFileSync(path, 'utf8')));
  const again = new NotifyStateStore(folder);
  expect(await again.load()).toMatch(why);
  expect(again.state.book.epochs).toEqual({});
});
