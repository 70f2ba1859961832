import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decodeLinkProbeFrame,
  decodeLinkProbePart,
  decodeSharedRowPart,
  encodeLinkProbeFrame,
  encodeLinkProbePart,
  encodeSharedRowPart,
  REPORT_ENTRIES_MAX,
  takeHostDelay,
  writeHostDelay,
  type LinkProbe,
} from '../../../src/core/wire/link-probe.js';
import { decodeLossyNets, encodeLossyNets } from '../../../src/core/wire/lossy-nets.js';
import { PART_MAX_BYTES } from '../../../src/core/wire/part.js';
import { clusterNameHash } from '../../../src/core/wire/poll.js';
import { KEY_ID } from '../../no-cipher.js';
import { SEED } from '../../seed.js';
import { fakeAuthTag } from '../health/fabric.js';

const tally = { sent: 300, lost: 15 };
const measured = { state: 'lossy', ...tally, large: tally, total: tally, lossRatio: 0.05 } as const;
const PROBE: LinkProbe = {
  node: 'alpha',
  nic: 'eth0',
  toNic: 'eth1',
  incarnation: '0123456789abcdef',
  toIncarnation: 'fedcba9876543210',

  series: 1e9,
  small: 7,
  large: 8,
  mtu: 9000,
  isLarge: true,
  asks: 'test',
  load: { rx: 'busy', tx: 'full' },
  isUnsteady: false,
  time: 1234.567,
  echo: 89.5,
  heldMs: 19.25,
  report: {
    digest: 0xfeedbeef,
    sends: true,
    receives: false,
    isAvoided: true,
    multicast: { hearsOthers: false, hearsYou: false, missesYou: false },
    witness: { echo: tally, probe: tally },
    entries: Array.from({ length: REPORT_ENTRIES_MAX }, (_, member) => ({
      member,
      measured: { ...measured, roundTripMs: 0.25, jitterMs: null, latest: { delay: 'slow', roundTripMs: 80.5 } },
    })),
  },
};
const ENVELOPE = { cluster: 'shop', destination: '02:00:00:00:00:02', source: '02:00:00:00:00:01', key: KEY_ID };
const encode = (length: number) => encodeLinkProbeFrame(PROBE, { ...ENVELOPE, hmac: fakeAuthTag, length });
const decode = (bytes: Uint8Array) => decodeLinkProbeFrame(bytes, clusterNameHash('shop'), fakeAuthTag, [KEY_ID]);

test.each([0, 1514, 9014])('a probe that is padded to %i bytes decodes to itself', (length) => {
  expect(decode(encode(length))).toEqual(PROBE);
  expect(encode(length).length).toBe(length || encode(0).length);
});

test('a probe with a full report stays small, also as a heartbeat part', () => {
  const { bytes } = encodeLinkProbePart(PROBE);
  expect(decodeLinkProbePart(bytes)).toEqual(PROBE);
  expect(encode(0).length).toBeLessThan(PART_MAX_BYTES / 2 + 50);
});

const ROW = { nic: 'eth0', report: PROBE.report! };

test('a shared row decodes to itself, and leaves room in its heartbeat', () => {
  const { kind, bytes } = encodeSharedRowPart(ROW);
  expect([kind, decodeSharedRowPart(bytes)]).toEqual([10, ROW]);
  expect(bytes.length).toBeLessThan(PART_MAX_BYTES / 2);
});

test('a shared row consists of the name of the NIC and the report', () => {
  const { bytes } = encodeSharedRowPart({ ...ROW, report: { ...ROW.report, entries: [] } });
  expect(Buffer.from(bytes).toString('hex')).toBe('0465746830' + 'feedbeef' + '05' + '012c000f012c000f' + '00');
});

test('a truncated shared row is malformed', () => {
  const { bytes } = encodeSharedRowPart(ROW);
  const accepted = [...bytes.keys()].filter((length) => decodeSharedRowPart(bytes.subarray(0, length)) !== null);
  expect(accepted).toEqual([]);
});

test('a shared row with an unknown state is malformed, and arbitrary bytes cause no exception', async () => {
  const { bytes } = encodeSharedRowPart(ROW);
  const firstStateAt = 5 + 4 + 1 + 8 + 1 + 2;
  expect(decodeSharedRowPart(bytes.with(firstStateAt, 200))).toBeNull();
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 400 }), (random) => {
      expect(() => decodeSharedRowPart(random)).not.toThrow();
    }),
    { seed: SEED },
  );
});

test('a change to any byte makes a probe invalid, including its padding', () => {
  const bytes = encode(1514);
  for (let at = 0; at < bytes.length; at++) expect(decode(bytes.with(at, bytes[at]! ^ 1))).toBeTypeOf('string');
});

test.each([0, 1514])('the drivers pass the delay in a probe of length %i without invalidating it', (length) => {
  const bytes = encode(length);
  writeHostDelay(bytes, 3.25);
  expect(decode(bytes)).toBe('poll-malformed');
  expect([takeHostDelay(bytes), decode(bytes)]).toEqual([3.25, PROBE]);
});

test('the lossy networks decode to themselves, and a truncated list is refused', () => {
  const entries = [
    { net: 300, isLossy: true, cleaner: [1, 2] },
    { net: 1, isLossy: true, isFlapping: true as const, cleaner: [] },
    { net: 0, isLossy: false, cleaner: [] },
  ];
  const { bytes } = encodeLossyNets(entries);
  expect([decodeLossyNets(bytes), decodeLossyNets(bytes.subarray(0, 7))]).toEqual([entries, null]);
});

test('random bytes never make a decoder throw', async () => {
  const decodeBoth = (bytes: Uint8Array) => void [decodeLinkProbePart(bytes), decodeLossyNets(bytes)];
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => void expect(() => decodeBoth(bytes)).not.toThrow()),
    { seed: SEED },
  );
});

test('the steady time follows the fields that version 0.7.0 reads', () => {
  const probe = { ...PROBE, report: { ...PROBE.report!, steadyForMs: 12_345 } };
  const { bytes } = encodeLinkProbePart(probe);
  expect(decodeLinkProbePart(bytes)).toEqual(probe);
  expect(bytes.subarray(0, -4)).toEqual(encodeLinkProbePart(PROBE).bytes);
});

test('the multicast flags and the large pings change no field that version 0.8.0 reads', () => {
  const old = { ...PROBE, report: { ...PROBE.report!, steadyForMs: 12_345 } };
  const multicast = { hearsOthers: true, hearsYou: false, missesYou: true };
  const probe = { ...old, report: { ...old.report, multicast, witness: { ...old.report.witness, large: tally } } };
  const { bytes } = encodeLinkProbePart(probe);
  expect(decodeLinkProbePart(bytes)).toEqual(probe);
  const changedBits = [...encodeLinkProbePart(old).bytes].flatMap((byte, at) => byte ^ bytes[at]! || []);
  expect(changedBits).toEqual([0b101000]);
});
