import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Wishes } from '../../src/config/notification.js';
import type { Message } from '../../src/notify/message.js';
import { emptyOutbox, isWanted, next, post, WAITING_MAX, type Outbox } from '../../src/notify/outbox.js';
import { isRecent, Store } from '../../src/notify/store.js';
import { message, scratchFolder } from './samples.js';

function sent(outbox: Outbox, wishes: Wishes, now: number, ...messages: Message[]): string[] {
  for (const one of messages) post(outbox, one);
  const all: string[] = [];
  for (let one; (one = next(outbox, wishes, now)) !== null; outbox.sending = null)
    all.push(one.messages?.map(({ text }) => text).join('+') ?? one.text);
  return all;
}
const small = (text: string, at = 0): Message => message('copy-done', text, at);

test.each<[Wishes, boolean]>([
  [{}, true],
  [{ severity: 'warning' }, true],
  [{ severity: 'critical' }, false],
  [{ events: ['network'] }, true],
  [{ events: ['nic-down', 'drills'] }, true],
  [{ events: ['nodes'] }, false],
  [{ events: ['network'], except: ['nic-down'] }, false],
])('nic-down for %j: %s', (wishes, expected) => {
  expect(isWanted(wishes, message('nic-down'))).toBe(expected);
});

test('what is over the limit goes as one digest when there is room, and holds back nothing critical', () => {
  const [outbox, wishes] = [emptyOutbox(), { limit: { messages: 2, perMs: 1000 } }];
  expect(sent(outbox, wishes, 0, small('a'), small('b'))).toEqual(['a', 'b']);
  expect(sent(outbox, wishes, 1, small('c'), small('d'), small('e'), message('node-lost'))).toEqual(['node-lost']);
  expect(sent(outbox, wishes, 999)).toEqual([]);
  expect(sent(outbox, wishes, 1000)).toEqual(['c+d+e']);
});

test('no info holds back a warning, or takes its room', () => {
  const [outbox, wishes] = [emptyOutbox(), { limit: { messages: 1, perMs: 1000 } }];
  expect(sent(outbox, wishes, 0, small('a'))).toEqual(['a']);
  const flood = Array.from({ length: WAITING_MAX }, () => small('b'));
  expect(sent(outbox, wishes, 1, message('package-failed-over'), ...flood)).toEqual(['package-failed-over']);
});

test('a digest gathers from its first message on, and a clock that is set back does not hold it', () => {
  const [outbox, wishes] = [emptyOutbox(), { digestMs: 1000 }];
  expect(sent(outbox, wishes, 500, small('a'), message('node-lost'), small('b', 500))).toEqual(['node-lost']);
  expect(sent(outbox, wishes, 1000)).toEqual(['a+b']);
  expect(sent(outbox, wishes, 10, small('c', 9000))).toEqual(['c']);
});

test('a full outbox drops the oldest small news, and says so', () => {
  const outbox = emptyOutbox();
  post(outbox, message('node-lost'));
  for (let i = 0; i < WAITING_MAX + 2; i++) post(outbox, small(`n${i}`));
  expect(next(outbox, {}, 0)!.text).toMatch(/^1 event, and 3 older ones that were dropped:\n.* CRITICAL node-lost$/);
  expect(outbox.waiting[0]!.text).toBe('n3');
});

test('without a cursor only the last seconds are told, and with one the last day', () => {
  const time = new Date(0).toISOString();
  expect([10_000, 20_000].map((now) => isRecent(time, null, now))).toEqual([true, false]);
  expect([20_000, 86_400_000].map((now) => isRecent(time, { time }, now))).toEqual([true, false]);
});

test.each([
  ['a changed word', (text: string) => text.replace('web', 'wab'), /is damaged/],
  ['a cut end', (text: string) => text.slice(0, 30), /is damaged/],
  ['another format', (text: string) => text.replace('"format":1', '"format":2'), /another version/],
])('a state file with %s is named, and not used', async (_what, spoil, why) => {
  const folder = scratchFolder();
  const store = new Store(folder);
  store.state.book.epochs['web'] = '1.2';
  await store.save();
  const path = join(folder, 'notify.json');
  writeFileSync(path, spoil(readFileSync(path, 'utf8')));
  const again = new Store(folder);
  expect(await again.load()).toMatch(why);
  expect(again.state.book.epochs).toEqual({});
});
