import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createCipher } from '../../../drivers/cipher.js';
import { createFrameHmac } from '../../../drivers/frame-hmac.js';
import { Keyring } from '../../../drivers/keyring.js';
import { HEARTBEAT_LENGTH_MAX } from '../../../src/core/wire/heartbeat.js';
import {
  decodeEntries,
  encodeEntries,
  PAGE_BYTES_MAX,
  PAGES_MAX,
  type ListPage,
  LIST_DATAGRAM,
} from '../../../src/daemon/connections/list-datagram.js';
import {
  channelName,
  hasDatagramFormat,
  openDatagram,
  sealDatagram,
} from '../../../src/daemon/connections/peer-datagram.js';
import { manyKeys, nthKey } from './keys.js';

/** The IDs begin with the same byte, so the key hint does not tell them apart. */
const [OLD, NEW] = ['aa000001', 'aa000002'];
const keyring = new Keyring();
for (const id of [OLD, NEW]) {
  keyring.add(id, () => ({ seal: createFrameHmac(Buffer.from(id)), cipher: createCipher(Buffer.from(id)) }));
}
const { cipher } = keyring;

const alpha = { node: 'alpha', incarnation: '1' };
const beta = { node: 'beta', incarnation: '2' };
const CHANNEL = channelName(LIST_DATAGRAM, 'shop', alpha, beta);
const PAGE: ListPage = { package: 'web', isFinal: true, index: 1, count: 2, entries: encodeEntries([nthKey(258)]) };
const seal = (page: ListPage): Buffer => sealDatagram(LIST_DATAGRAM, page, CHANNEL, 7, cipher, NEW);
const open = (bytes: Uint8Array, channel = CHANNEL, keys = [OLD, NEW]) =>
  openDatagram(LIST_DATAGRAM, bytes, channel, cipher, keys);

const anyKey = fc
  .constantFrom(12, 36)
  .chain((length) => fc.uint8Array({ minLength: length, maxLength: length }))
  .map((bytes) => String.fromCharCode(...bytes));

describe('the datagram of a connection list', () => {
  it('has the documented layout', () => {
    const bytes = seal(PAGE);
    const plain = cipher.open(CHANNEL, 7, bytes.subarray(10), bytes.subarray(0, 10), NEW)!;
    expect(bytes.toString('hex', 0, 10)).toBe('626301aa000000000007');
    expect(Buffer.from(plain).toString('hex')).toBe('010001000203776562' + '0c0a4d00640a58000000500102');
    expect([hasDatagramFormat(LIST_DATAGRAM, bytes), hasDatagramFormat(LIST_DATAGRAM, Buffer.from('bt'))]).toEqual([
      true,
      false,
    ]);
  });

  it('carries any page unchanged', async () => {
    const place = fc.record({ isFinal: fc.boolean(), index: fc.nat(PAGES_MAX - 1) });
    await fc.assert(
      fc.property(place, fc.array(anyKey, { maxLength: 29 }), ({ isFinal, index }, keys) => {
        const page = { package: 'web', isFinal, index, count: index + 1, entries: encodeEntries(keys) };
        expect(open(seal(page))).toEqual({ message: page, sequence: 7 });
        expect(decodeEntries(page.entries)).toEqual(keys);
      }),
    );
  });

  it('is never longer than a heartbeat may be', () => {
    const longest = seal({ ...PAGE, package: 'p'.repeat(63), entries: 'x'.repeat(PAGE_BYTES_MAX) });
    expect(longest.length).toBeLessThanOrEqual(HEARTBEAT_LENGTH_MAX);
  });

  it.each([
    ['another cluster', channelName(LIST_DATAGRAM, 'other', alpha, beta), [NEW]],
    ['the opposite direction', channelName(LIST_DATAGRAM, 'shop', beta, alpha), [NEW]],
    ['a restarted sender', channelName(LIST_DATAGRAM, 'shop', { ...alpha, incarnation: '3' }, beta), [NEW]],
    ['a restarted receiver', channelName(LIST_DATAGRAM, 'shop', alpha, { ...beta, incarnation: '3' }), [NEW]],
    ['another key', CHANNEL, [OLD]],
  ])('is refused for %s', (_, channel, keys) => {
    expect(open(seal(PAGE), channel, keys)).toBe('connections-unauthentic');
  });

  it('is refused if any bit has changed or its end is missing', () => {
    const bytes = seal(PAGE);
    for (let bit = 0; bit < 8 * bytes.length; bit++) {
      const changed = Buffer.from(bytes);
      changed[bit >> 3]! ^= 1 << (bit & 7);
      expect(open(changed)).toBeTypeOf('string');
      expect(open(bytes.subarray(0, bit >> 3))).toBeTypeOf('string');
    }
  });

  it.each<[string, Partial<ListPage>]>([
    ['an index beyond the count', { index: 2 }],
    ['too many pages', { count: PAGES_MAX + 1 }],
    ['too many entries', { entries: encodeEntries(manyKeys(85)) }],
    ['an entry of an unknown length', { entries: '\x03abc' }],
    ['a truncated entry', { entries: PAGE.entries.slice(0, -1) }],
  ])('is malformed with %s', (_, change) => {
    expect(open(seal({ ...PAGE, ...change }))).toBe('connections-malformed');
  });

  it('yields a reason or whole connections for any authentic content', async () => {
    const header = seal(PAGE).subarray(0, 10);
    const start = fc.constantFrom([], [0, 0, 0, 0, 1], [0, 0, 0, 0, 1, 0], [0, 0, 0, 0, 1, 0, 12]);
    await fc.assert(
      fc.property(start, fc.uint8Array({ maxLength: 14, size: 'max' }), (first, rest) => {
        const plain = Uint8Array.from([...first, ...rest]);
        const opened = open(Buffer.concat([header, cipher.seal(CHANNEL, 7, plain, header, NEW)]));
        if (typeof opened === 'string') expect(opened).toBe('connections-malformed');
        else for (const key of decodeEntries(opened.message.entries)) expect(key).toHaveLength(12);
      }),
      { numRuns: 1000 },
    );
  });
});
