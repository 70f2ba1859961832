/** Tests what a revision that is rolled back leaves behind (rule F6). */

import { expect, test } from 'vitest';
import { addressResource, createChangeFixture, labAddress } from './fixture.js';

const TWO = ['alpha', 'beta'];
const service = { service: { command: ['/lab/program', 'a'] } };
const web = (...programs: object[]) => ({
  packages: { web: { nodes: TWO, exclusive: false, resources: [addressResource(100), ...programs] } },
});

test.each([
  { why: 'none before', failoversBefore: 0 },
  { why: 'an earlier one stays', failoversBefore: 1 },
])('F6: the failovers of a rejected revision are forgotten: $why', async ({ failoversBefore }) => {
  const broken = web(service, { exec: { start: ['/lab/program'], stop: ['/lab/program'] } });
  const fixture = await createChangeFixture({ broken }, { cluster: web(service) });
  const { lab, inflict, heal, pass, status } = fixture;
  const webStatus = async () => (await status('gamma')).packages[0]!;
  if (failoversBefore > 0) {
    await inflict('power-off alpha');
    await pass(2000);
    await heal('power-off alpha');
    await pass(4000);
  }
  const before = (await webStatus()).failovers ?? 0;
  expect(before).toBe(failoversBefore);
  const faults = TWO.map((node) => `program-fail ${node} web start 2`);
  for (const fault of faults) await inflict(fault);
  expect((await fixture.do('gamma', 'apply broken')).code).toBe(0);
  await pass(9000);
  expect((await webStatus()).failovers).toBeGreaterThan(before);
  while ((await status('gamma')).file!.number < 3 && lab.now() < 60_000) await pass(20);
  for (const fault of faults) await heal(fault);
  await pass(1500);
  expect(lab.currentOwner(labAddress(100))).not.toBeNull();
  expect((await webStatus()).failovers ?? 0).toBe(before);
  expect((await webStatus()).barred).toBeUndefined();
});
