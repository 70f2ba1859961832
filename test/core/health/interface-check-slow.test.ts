/** Runs an `interface` check and a check that is limited to one node in the simulator, with all invariants enabled. */

import { expect, test } from 'vitest';
import { failuresOf } from './checked-pair.js';

test('a required interface check moves the package within a second after a link without a virtual IP fails', async () => {
  const steps = `
  - { at: 5s, fault: cut alpha.eth1, expect: { within: 1s, holder: { web: beta } } }
  - { at: 10s, heal: cut alpha.eth1 }
  - { at: 20s, fault: admin-down beta.eth1, expect: { within: 1s, holder: { web: alpha } } }`;
  expect(await failuresOf('{ interface: eth1, required: true }', steps)).toEqual([]);
});

test.each([true, false])('a node that a check does not name ignores it (required: %s)', async (required) => {
  const steps = `
  - { at: 5s, fault: service-off beta web }
  - { at: 15s, fault: service-off alpha web, expect: { within: 8s, holder: { web: beta } } }`;
  expect(await failuresOf(`{ tcp: 80, nodes: [alpha], required: ${required} }`, steps)).toEqual([]);
});
