import { expect, test } from 'vitest';
import { readRequest } from '../../src/daemon/control-request.js';

const order = (request: unknown): unknown => ({ id: 1, ask: 'operator', request });

test.each([
  [{ id: 1, ask: 'status' }],
  [{ id: 1, ask: 'cluster-file' }],
  [{ id: 1, ask: 'events', follow: true }],
  [{ id: 1, ask: 'events', follow: false, last: 0 }],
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
  [{ id: 1 }, 'ask: one of status, cluster-file, events, operator, file is wanted'],
  [{ id: 1, ask: 'constructor' }, 'ask: one of status, cluster-file, events, operator, file is wanted'],
  [{ id: 1, ask: 'status', more: 1 }, 'status knows no more'],
  [{ id: 1, ask: 'status', request: {} }, 'status knows no request'],
  [{ id: 1, ask: 'events' }, 'follow: true or false is wanted'],
  [{ id: 1, ask: 'events', follow: true, last: -1 }, 'last: a whole number from 0 is wanted'],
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
