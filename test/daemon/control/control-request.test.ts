import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseControlLine, parseControlRequest } from '../../../src/daemon/control/control-request.js';

const order = (request: unknown): unknown => ({ id: 1, ask: 'operator', request });
const note = (more: object): unknown => ({ id: 1, ask: 'note', note: { event: 'drill', cause: 'passed', ...more } });
const moves = (readyWithinMs: unknown): unknown => ({ id: 1, ask: 'moves', package: 'web', readyWithinMs });

test.each([
  [{ id: 1, ask: 'status' }],
  [{ id: 1, ask: 'cluster-file' }],
  [{ id: 1, ask: 'link-history', from: 'alpha/eth0', to: 'beta/eth0' }],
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
])('the valid control request %j is accepted unchanged', (request) => {
  expect(parseControlRequest(request)).toBe(request);
});

test.each([
  [null, 'a request must be a JSON object'],
  [[], 'a request must be a JSON object'],
  [{ ask: 'status' }, 'id must be a number'],
  [{ id: 1 }, 'ask must be one of status, cluster-file, events, moves, ready, operator, note, file, link-history'],
  [
    { id: 1, ask: 'constructor' },
    'ask must be one of status, cluster-file, events, moves, ready, operator, note, file, link-history',
  ],
  [{ id: 1, ask: 'status', more: 1 }, 'status does not accept these fields: more'],
  [{ id: 1, ask: 'status', request: {} }, 'status does not accept these fields: request'],
  [{ id: 1, ask: 'events' }, 'follow must be true or false'],
  [{ id: 1, ask: 'events', follow: true, last: -1 }, 'last must be a non-negative integer'],
  [{ id: 1, ask: 'events', follow: true, after: 'noon' }, 'after must be an object'],
  [moves(30_001), 'readyWithinMs must be a number above 0 and up to 30000'],
  [moves(0), 'readyWithinMs must be a number above 0 and up to 30000'],
  [moves(undefined), 'readyWithinMs must be a number above 0 and up to 30000'],
  [{ id: 1, ask: 'ready' }, 'warning must be a non-negative integer'],
  [{ id: 1, ask: 'note' }, 'note must be an object'],
  [{ id: 1, ask: 'status', note: {} }, 'status does not accept these fields: note'],
  [note({ event: 'placed' }), 'note: event must be one of console, notify, drill, copy'],
  [note({ cause: undefined }), 'note: cause must be a string'],
  [note({ node: 'beta', at: 1 }), 'note: a note does not accept these fields: node, at'],
  [note({ evidence: [] }), 'note: evidence must be an object of at most 8192 characters'],
  [{ id: 1, ask: 'operator' }, 'request must be an object'],
  [order({ ask: 'node-run' }), 'request: node must be a string'],
  [order({ ask: 'node-run', node: 7 }), 'request: node must be a string'],
  [order({ ask: 'poll-now', dryRun: true }), 'request: poll-now does not accept these fields: dryRun'],
  [
    order({ ask: 'link-lock', nic: 'eth1', owner: 'a', reason: 'b', forMs: 0 }),
    'request: forMs must be a number above 0',
  ],
])('the control request %j is rejected with: %s', (request, why) => {
  expect(parseControlRequest(request)).toBe(why);
});

test('the details of a note that a client adds to the event log are limited to 8192 characters', () => {
  const withLength = (length: number) => note({ evidence: { a: 'x'.repeat(length - '{"a":""}'.length) } });
  expect(parseControlRequest(withLength(8192))).toBeTypeOf('object');
  expect(parseControlRequest(withLength(8193))).toMatch(/at most 8192/);
});

test.each([
  ['a long text field', JSON.stringify(order({ ask: 'node-run', node: 'x'.repeat(4097) })), /node is longer .* 4096/],
  ['deep nesting', `{"id":1,"a":${'['.repeat(100_000)}`, /limit of 32 levels/],
  ['very many values', `{"id":1,"a":[${'{},'.repeat(100_000)}1]}`, /limit of 16384 characters/],
])('a request with %s is refused with the limit', (_, line, message) => {
  expect(parseControlLine(line)).toEqual({ id: 1, error: expect.stringMatching(message) as string });
});

test('the long text of a health report is shortened', () => {
  const report = (length: number) =>
    order({ ask: 'agent-report', package: 'web', state: 'ok', text: 'x'.repeat(length) });
  expect(parseControlLine(JSON.stringify(report(100_000)))).toEqual(report(4096));
});

test('the content of a string never counts as structure', async () => {
  const piece = fc.array(fc.constantFrom(...'"\\[{}]\n\u2028é '));
  const property = fc.property(piece, fc.nat(3000), (characters, times) => {
    const request = { id: 1, ask: 'file', does: 'plan', text: characters.join('').repeat(times), pass: '['.repeat(40) };
    expect(parseControlLine(JSON.stringify(request))).toEqual(request);
  });
  await fc.assert(property, { seed: 1 });
});

test('a damaged request is either accepted as it is, or refused with a short message', async () => {
  const lock = order({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: 'cable', forMs: 5 });
  const valid = fc.constantFrom(...[lock, moves(5), note({ evidence: {} })].map((request) => JSON.stringify(request)));
  const property = fc.property(valid, fc.nat(30), fc.oneof(fc.json(), fc.string()), (original, at, inserted) => {
    const tokens = original.match(/"[^"]*"|./g)!;
    tokens[at % tokens.length] = inserted;
    const result = parseControlLine(tokens.join(''));
    expect(result.id).toBeTypeOf('number');
    if ('error' in result) expect(result.error.length).toBeLessThan(500);
    else expect(result).toEqual(JSON.parse(tokens.join('')));
  });
  await fc.assert(property, { seed: 2, numRuns: 2000 });
});
