/** Tests when the hold on an address that moves to another package ends. */

import { expect, test } from 'vitest';
import { createChangeFixture, labAddress, packageConfig, THREE_NODES } from './fixture.js';

/** Begins to move an address from a package on a follower to a package on the coordinator. */
async function reassignAddress() {
  const before = { web: packageConfig(THREE_NODES, 100, 101), mail: packageConfig(THREE_NODES, 102) };
  const after = { web: packageConfig(THREE_NODES, 101), mail: packageConfig(THREE_NODES, 100, 102) };
  const fixture = await createChangeFixture({ second: { packages: after } }, { cluster: { packages: before } });
  const coordinator = await fixture.coordinator();
  const [holder, third] = THREE_NODES.filter((node) => node !== coordinator) as [string, string];
  await fixture.do(coordinator, `package move web --to ${holder}`);
  await fixture.do(coordinator, `package move mail --to ${coordinator}`);
  await fixture.pass(2000);
  await fixture.do(coordinator, 'plan second');
  fixture.ask(coordinator, 'apply second');
  await fixture.pass(1);
  return { ...fixture, coordinator, holder, third };
}

test('F5: the hold ends without waiting for any lease once all nodes have left the old configuration', async () => {
  const { lab, pass, coordinator } = await reassignAddress();
  await pass(400);
  expect(lab.currentOwner(labAddress(100))).toBe(coordinator);
});

test('F5: the hold lasts until the lease of a node that does not report has expired', async () => {
  const { lab, pass, inflict, running, coordinator, holder, third } = await reassignAddress();
  await inflict(`split ${holder}|${coordinator},${third}`);
  await pass(400);
  expect(running([coordinator, holder])).toEqual(['second', 'first']);
  expect(lab.currentOwner(labAddress(100))).toBe(holder);
  await pass(2000);
  expect(lab.currentOwner(labAddress(100))).toBe(coordinator);
  expect(lab.overlaps()).toEqual([]);
});
