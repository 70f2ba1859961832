import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { OperatorAnswer, ClusterRequest } from '../../../src/core/request.js';
import {
  decodeForwardedRequest,
  decodeForwardedResponse,
  encodeForwardedRequest,
  encodeForwardedResponse,
  parseClusterRequest,
} from '../../../src/core/wire/forwarded-request.js';
import { PART_MAX_BYTES } from '../../../src/core/wire/part.js';

const text = (bytes: Uint8Array): string => String.fromCharCode(...bytes);
const bytes = (written: string): Uint8Array => Uint8Array.from(written, (it) => it.charCodeAt(0));

const REQUESTS: ClusterRequest[] = [
  { ask: 'cluster-run' },
  { ask: 'cluster-halt', dryRun: true },
  { ask: 'node-run', node: 'alpha' },
  { ask: 'node-halt', node: 'alpha', dryRun: false },
  { ask: 'node-remove', node: 'alpha' },
  { ask: 'package-halt', package: 'web' },
  { ask: 'package-enable', package: 'web' },
  { ask: 'package-disable', package: 'web' },
  { ask: 'package-start', package: 'web', to: 'beta' },
  { ask: 'package-move', package: 'web' },
  { ask: 'takeover', node: 'beta' },
  { ask: 'surrender', to: 'beta', dryRun: true },
];

describe('forwarded requests', () => {
  test('a forwarded request is encoded as ASCII-only JSON and decoded back', () => {
    const forwarded = { id: 7, request: { ask: 'package-move', package: 'wéb' } as const, at: { wéb: 'alpha' } };
    const encoded = encodeForwardedRequest(forwarded)!;
    expect(text(encoded)).toBe(
      '{"id":7,"request":{"ask":"package-move","package":"w\\u00e9b"},"at":{"w\\u00e9b":"alpha"}}',
    );
    expect(decodeForwardedRequest(encoded)).toEqual(forwarded);
  });

  test.each(REQUESTS.map((request) => [request.ask, request] as const))(
    'a forwarded %s request is unchanged by encoding and decoding',
    (_ask, request) => {
      expect(parseClusterRequest(request)).toEqual(request);
      expect(decodeForwardedRequest(encodeForwardedRequest({ id: 1, request, at: {} })!)).toEqual({
        id: 1,
        request,
        at: {},
      });
    },
  );

  test('the force option is removed from a forwarded request', () => {
    expect(parseClusterRequest({ ask: 'cluster-run', force: true })).toEqual({ ask: 'cluster-run' });
  });

  test('a forwarded request that does not fit in a heartbeat part is not encoded', () => {
    const request: ClusterRequest = { ask: 'package-move', package: 'w'.repeat(PART_MAX_BYTES) };
    expect(encodeForwardedRequest({ id: 1, request, at: {} })).toBeNull();
  });

  test.each([
    ['is empty', ''],
    ['is invalid JSON', '{"id":1'],
    ['is a list', '[]'],
    ['is null', 'null'],
    ['has no ID', '{"request":{"ask":"cluster-run"},"at":{}}'],
    ['has a fractional ID', '{"id":1.5,"request":{"ask":"cluster-run"},"at":{}}'],
    ['names an unknown command', '{"id":1,"request":{"ask":"format-disk"},"at":{}}'],
    ['names a node-local command', '{"id":1,"request":{"ask":"link-lock","nic":"eth0"},"at":{}}'],
    ['lacks a required node name', '{"id":1,"request":{"ask":"takeover"},"at":{}}'],
    ['has a numeric package name', '{"id":1,"request":{"ask":"package-halt","package":3},"at":{}}'],
    ['has a numeric target node', '{"id":1,"request":{"ask":"surrender","to":3},"at":{}}'],
    ['has a string as dryRun', '{"id":1,"request":{"ask":"surrender","dryRun":"no"},"at":{}}'],
    ['has no package locations', '{"id":1,"request":{"ask":"surrender"}}'],
    ['has numeric package locations', '{"id":1,"request":{"ask":"surrender"},"at":{"web":3}}'],
    ['contains bytes above 0x7e', '{"id":1,"request":{"ask":"takeover","node":"\xe9"},"at":{}}'],
  ])('a forwarded request is rejected if it %s', (_what, written) =>
    expect(decodeForwardedRequest(bytes(written))).toBeNull(),
  );
});

describe('responses to forwarded requests', () => {
  const incarnation = '00112233aabbccdd';

  test.each<[string, OperatorAnswer]>([
    ['done', { ok: true, text: 'web runs on beta' }],
    ['done with data', { ok: true, text: 'web runs on beta', data: { targets: { web: { to: 'beta', from: null } } } }],
    ['refused', { ok: false, code: 'no-destination', text: 'beta is lost' }],
    ['without quorum', { ok: false, code: 'no-quorum', text: 'no quorum', why: 'no-quorum' }],
  ])('the response to a forwarded request (%s) is unchanged by encoding and decoding', (_what, answer) => {
    expect(decodeForwardedResponse(encodeForwardedResponse({ id: 3, incarnation, answer }))).toEqual({
      id: 3,
      incarnation,
      answer,
    });
  });

  test('a response with any text is truncated to fit in a heartbeat part and can still be decoded', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 3000 }), fc.boolean(), (said, ok) => {
        const answer: OperatorAnswer = ok
          ? { ok, text: said, data: said }
          : { ok, code: 'no-quorum', text: said, why: 'no-quorum' };
        const encoded = encodeForwardedResponse({ id: 3, incarnation, answer });
        expect(encoded.length).toBeLessThanOrEqual(PART_MAX_BYTES);
        const back = decodeForwardedResponse(encoded)!.answer;
        expect(back.ok).toBe(ok);
        expect(said.startsWith(back.text.replace(/…$/, '')) || back.text === said).toBe(true);
      }),
    );
  });

  test.each([
    ['has no text', '{"id":1,"incarnation":"aa","answer":{"ok":true}}'],
    ['has a string as its ok field', '{"id":1,"incarnation":"aa","answer":{"ok":"yes","text":""}}'],
    ['has an unknown reason', '{"id":1,"incarnation":"aa","answer":{"ok":false,"text":"","why":"mood"}}'],
    ['has no incarnation', '{"id":1,"answer":{"ok":true,"text":""}}'],
  ])('the response to a forwarded request is rejected if it %s', (_what, written) =>
    expect(decodeForwardedResponse(bytes(written))).toBeNull(),
  );

  test('the decoders of forwarded requests and their responses never throw on random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 1200 }), (any) => {
        decodeForwardedRequest(any);
        decodeForwardedResponse(any);
      }),
      { numRuns: 2000 },
    );
  });
});
