import { expect, it } from 'vitest';
import { decodeCapabilities, encodeCapabilities, NO_CAPABILITIES } from '../../../src/core/wire/capabilities.js';
import { PART_KIND } from '../../../src/core/wire/part.js';

const said = (...bytes: number[]) =>
  decodeCapabilities([{ kind: PART_KIND.capabilities, bytes: Uint8Array.from(bytes) }]);

it("a node's capabilities and version are encoded to the expected bytes and decoded back", () => {
  expect(encodeCapabilities('1.2.3-rc.1')).toEqual({ kind: 24, bytes: Uint8Array.of(223, 1, 2, 3, 15) });
  expect(said(7, 1, 2, 3)).toMatchObject({ handsOver: true, obeysLocks: true, awaitsRestarts: true, version: '1.2.3' });
});

it('a node reports that it supports relayed moves, and whether its kernel has refused their rules', () => {
  const decoded = (isRefused: boolean) => decodeCapabilities([encodeCapabilities('0.3.0', isRefused)]);
  expect(decoded(false)).toMatchObject({ knowsRelays: true, kernelRefusesRelays: false });
  expect(decoded(true)).toMatchObject({ knowsRelays: true, kernelRefusesRelays: true });
  expect(said(7, 0, 2, 0).knowsRelays).toBe(false);
});

it('a node reports that it accepts connection lists, which 0.2.0 does not', () => {
  expect(decodeCapabilities([encodeCapabilities('0.3.0')]).takesConnectionLists).toBe(true);
  expect(said(7, 0, 2, 0).takesConnectionLists).toBe(false);
});

it('a peer that sends no version is assumed to be 0.1.0, and extra bytes from later versions are ignored', () => {
  expect(decodeCapabilities([])).toEqual(NO_CAPABILITIES);
  expect(said(3)).toEqual({
    ...NO_CAPABILITIES,
    handsOver: true,
    obeysLocks: true,
    awaitsRestarts: false,
    version: '0.1.0',
  });
  expect(said(1, 9, 0, 0, 0, 7)).toEqual({
    ...NO_CAPABILITIES,
    handsOver: true,
    obeysLocks: false,
    awaitsRestarts: false,
    version: '9.0.0',
  });
});
