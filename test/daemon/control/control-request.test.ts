import { expect, test } from 'vitest';
import { readRequest } from '../../src/daemon/control-request.js';

const order = (request: unknown): unknown => ({ id: 1, ask: 'operator', request });
const note = (more: object): unknown => ({ id: 1, ask: 'note', note: { event: 'drill', cause: 'passed', ...more } });
const moves = (readyWithinMs: unknown): unknown => ({ id: 1, ask: 'moves', package: 'web', readyWithinMs });

test.each([
  [{ id: 1, ask: 'status' }],
  [{ id: 1, ask: 'cluster-file' }],
  [{ id: 1, ask: 'events', follow: true }],
  [{ id: 1, ask: 'events', follow: false, last: 0 }],
  [{ id: 1, ask: 'events', follow: true, after: { time: '2026-01-01T00:00:00.000Z' } }],
  [moves(30_000)],
  [{ id: 1, ask: 'ready', warning: 3 }],
  [note({})],
  [note({ package: 'web', peer: 'beta', from: 'alpha', to: 'beta', evidence: { tookMs: 12 } })],
  [order({ ask: 'link-switch', net: 'public' })],
  [order({ ask: 'link-switch', net: 'public', to: 'eth1', dryRun: true })],
  [order({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: 'cable', forMs: 5 })],
  [order({ ask: 'cluster-run', force: true })],
  [order({ ask: 'surrender' })],
  [order({ ask: 'package-move', package: 'web', to: 'beta' })],
])('%j is taken as it is', (request) => {
  expect(readRequest(request)).toBe(request);
});

test.each([
  [null, 'a request is an object'],
  [[], 'a request is an object'],
  [{ ask: 'status' }, 'id: a number is wanted'],
  [{ id: 1 }, 'ask: one of status, cluster-file, events, moves, ready, operator, note, file is wanted'],
  [
    { id: 1, ask: 'constructor' },
    'ask: one of status, cluster-file, events, moves, ready, operator, note, file is wanted',
  ],
  [{ id: 1, ask: 'status', more: 1 }, 'status knows no more'],
  [{ id: 1, ask: 'status', request: {} }, 'status knows no request'],
  [{ id: 1, ask: 'events' }, 'follow: true or false is wanted'],
  [{ id: 1, ask: 'events', follow: true, last: -1 }, 'last: a whole number from 0 is wanted'],
  [{ id: 1, ask: 'events', follow: true, after: 'noon' }, 'after: an object is wanted'],
  [moves(30_001), 'readyWithinMs: a number above 0 and up to 30000 is wanted'],
  [moves(0), 'readyWithinMs: a number above 0 and up to 30000 is wanted'],
  [moves(undefined), 'readyWithinMs: a number above 0 and up to 30000 is wanted'],
  [{ id: 1, ask: 'ready' }, 'warning: a whole number from 0 is wanted'],
  [{ id: 1, ask: 'note' }, 'note: an object is wanted'],
  [{ id: 1, ask: 'status', note: {} }, 'status knows no note'],
  [note({ event: 'placed' }), 'note: event: console, notify, drill, copy is wanted'],
  [note({ cause: undefined }), 'note: cause: a text is wanted'],
  [note({ node: 'beta', at: 1 }), 'note: a note knows no node, at'],
  [note({ evidence: [] }), 'note: evidence: an object of at most 8192 characters is wanted'],
  [{ id: 1, ask: 'operator' }, 'request: an object is wanted'],
  [order({ ask: 'node-run' }), 'request: node: a text is wanted'],
  [order({ ask: 'node-run', node: 7 }), 'request: node: a text is wanted'],
  [order({ ask: 'poll-now', dryRun: true }), 'request: poll-now knows no dryRun'],
  [
    order({ ask: 'link-lock', nic: 'eth1', owner: 'a', reason: 'b', forMs: 0 }),
    'request: forMs: a number above 0 is wanted',
  ],
])('%j is refused: %s', (request, why) => {
  expect(readRequest(request)).toBe(why);
});

test('the evidence of a note may have 8192 characters, and no more', () => {
  const withLength = (length: number) => note({ evidence: { a: 'x'.repeat(length - '{"a":""}'.length) } });
  expect(readRequest(withLength(8192))).toBeTypeOf('object');
  expect(readRequest(withLength(8193))).toMatch(/at most 8192/);
});
