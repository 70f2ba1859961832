import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isSameNicConfig, type NicConfig } from '../../../src/core/takeover/nic-config/nic-config.js';

const empty: NicConfig = { at: 5, addresses: [], routes: [], neighbours: [], groups: [] };
const address = { family: 4, local: '10.77.0.1', prefixLength: 24, scope: 0, flags: 0 } as const;
const whole: NicConfig = {
  ...empty,
  addresses: [{ ...address, validS: 60 }],
  neighbours: [{ family: 4, address: '10.77.0.9', mac: '02:00:00:00:00:09', state: 128, flags: 0 }],
  groups: ['239.1.2.3'],
};

it('two interface configurations that differ only in their timestamp are equal', async () => {
  await fc.assert(fc.property(fc.nat(), (at) => isSameNicConfig(whole, { ...structuredClone(whole), at })));
});

it.each<[string, NicConfig]>([
  ['a shorter remaining address lifetime', { ...whole, addresses: [{ ...address, validS: 59 }] }],
  ['one address fewer', { ...whole, addresses: [] }],
  ['one neighbor fewer', { ...whole, neighbours: [] }],
  ['one multicast group fewer', { ...whole, groups: [] }],
])('an interface configuration with %s is not equal to the original', (_, other) => {
  expect(isSameNicConfig(whole, other)).toBe(false);
});
