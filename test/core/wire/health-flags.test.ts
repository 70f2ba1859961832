import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeHealthFlags, encodeHealthFlags, NO_HEALTH_FLAGS } from '../../../src/core/wire/health-flags.js';
import { PART_KIND } from '../../../src/core/wire/part.js';

it('a healthy node sends no health flags', () => {
  expect(encodeHealthFlags(NO_HEALTH_FLAGS)).toEqual([]);
  expect(decodeHealthFlags([])).toBe(NO_HEALTH_FLAGS);
});

it('health flags are encoded to the expected bytes and decoded back', async () => {
  expect(encodeHealthFlags({ cannotStore: true, losesLease: false })[0]).toEqual({ kind: 23, bytes: Uint8Array.of(1) });
  const healthFlags = fc.record({ cannotStore: fc.boolean(), losesLease: fc.boolean() });
  await fc.assert(
    fc.property(healthFlags, (each) => void expect(decodeHealthFlags(encodeHealthFlags(each))).toEqual(each)),
  );
});

it('unknown readiness tests and extra bytes from a later version are ignored', () => {
  const said = { kind: PART_KIND.healthFlags, bytes: Uint8Array.of(0x02, 0x80, 0, 7) };
  expect(decodeHealthFlags([said])).toEqual({ cannotStore: false, losesLease: true });
  expect(decodeHealthFlags([{ ...said, bytes: new Uint8Array() }])).toBe(NO_HEALTH_FLAGS);
});

it('missing routes follow the stranded networks, where earlier versions ignore them', () => {
  const missingRoutes = [
    { net: 1, family: 4, isCutOff: true } as const,
    { net: 0, family: 6, isCutOff: false } as const,
  ];
  const flags = { ...NO_HEALTH_FLAGS, missingRoutes };
  expect(encodeHealthFlags(flags)[0]!.bytes).toEqual(Uint8Array.of(0, 0, 0, 2, 1, 2, 0, 1));
  for (const each of [
    flags,
    { ...flags, strandedNets: [3] },
    { ...flags, newcomerForS: 7 },
    { ...flags, cannotNotify: true as const },
    { ...flags, isolation: 3 },
    { ...NO_HEALTH_FLAGS, isolation: 1 },
    { ...flags, isolation: 2, refusals: [{ package: 300, position: 1, lacksIpv6: true }] },
    { ...NO_HEALTH_FLAGS, refusals: [{ package: 0, position: 499, lacksIpv6: false }] },
  ]) {
    expect(decodeHealthFlags(encodeHealthFlags(each))).toEqual(each);
  }
});

it('stranded networks follow the readiness tests', () => {
  const flags = { ...NO_HEALTH_FLAGS, strandedNets: [0, 9] };
  expect(encodeHealthFlags(flags)[0]!.bytes).toEqual(Uint8Array.of(0, 0, 2, 0, 9));
  expect(decodeHealthFlags(encodeHealthFlags(flags))).toEqual(flags);
});

it("a newcomer's age follows the stranded networks, and is ignored if it is cut short", () => {
  const flags = { ...NO_HEALTH_FLAGS, strandedNets: [9], newcomerForS: 258 };
  const [part] = encodeHealthFlags(flags);
  expect(part!.bytes).toEqual(Uint8Array.of(64, 0, 1, 9, 0, 0, 1, 2));
  expect(decodeHealthFlags([part!])).toEqual(flags);
  expect(decodeHealthFlags([{ ...part!, bytes: part!.bytes.slice(0, -1) }]).newcomerForS).toBeUndefined();
});
