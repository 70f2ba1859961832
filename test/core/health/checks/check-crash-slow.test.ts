/** Simulates crashes, restarts and shared faults of a checked service. */

import { expect, test } from 'vitest';
import { failuresOf } from '../checked-pair.js';

const LOCAL = "{ http: 'http://127.0.0.1/health' }";
const BACKEND = "{ tcp: '10.77.0.9:5432' }";

const off = (ms: number, node: string): string => `\n  - { at: ${ms}ms, fault: service-off ${node} web }`;
const on = (ms: number, node: string): string => `\n  - { at: ${ms}ms, heal: service-off ${node} web }`;
const moves = (ms: number, withinMs: number, node = 'beta'): string =>
  `\n  - { at: ${ms}ms, expect: { within: ${withinMs}ms, holder: { web: ${node} } } }`;
const stays = (ms: number, forMs: number): string =>
  `\n  - { at: ${ms}ms, expect: { within: ${forMs}ms, throughout: true, holder: { web: alpha } } }`;

test.each([
  LOCAL,
  "{ http: 'https://[::1]:8443/', timeout: 5s, rise: 3 }",
  "{ tcp: 'localhost:80', required: true }",
  "{ tcp: '10.77.0.1:80', nodes: [alpha] }",
  '{ process: haproxy }',
])('a crash behind %s fails over within a second', async (check) => {
  expect(await failuresOf(check, off(6300, 'alpha') + moves(6300, 850))).toEqual([]);
});

test.each(['{ tcp: 80, every: 2s }', '{ tcp: 80, fall: 3 }', BACKEND, '{ command: /bin/true }'])(
  '%s needs three regular attempts to fail',
  async (check) => {
    expect(await failuresOf(check, off(6300, 'alpha') + stays(6300, 4000) + moves(10_400, 2100))).toEqual([]);
  },
);

test('restarts of 590 ms move nothing, whenever they begin', async () => {
  const starts = Array.from({ length: 20 }, (_, i) => 6000 + 1310 * i);
  const steps = starts.map((at) => off(at, 'alpha') + on(at + 590, 'alpha')).join('');
  expect(await failuresOf(LOCAL, stays(5500, 33_000) + steps)).toEqual([]);
});

test.each([
  [LOCAL, 1000],
  [LOCAL, 12_000],
  [BACKEND, 4500],
  [BACKEND, 12_000],
  [BACKEND, 13_000],
])('nothing moves if %s fails on both nodes for %i ms and the standby recovers first', async (check, forMs) => {
  const steps = off(7500, 'alpha') + off(7500, 'beta') + on(7500 + forMs, 'beta') + on(9400 + forMs, 'alpha');
  expect(await failuresOf(check, stays(5500, 33_000) + steps)).toEqual([]);
});

test('the package moves if only the standby recovers', async () => {
  const steps = off(6000, 'alpha') + off(6000, 'beta') + on(20_000, 'beta') + moves(20_000, 7100);
  expect(await failuresOf(LOCAL, steps)).toEqual([]);
});

test('a node that has just recovered from its own crash takes over without delay', async () => {
  const steps = off(6000, 'beta') + on(8000, 'beta') + off(8200, 'alpha') + moves(8200, 850);
  expect(await failuresOf(LOCAL, steps)).toEqual([]);
});
