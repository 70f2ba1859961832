/** An alarm about a delay must name a `nodeTimeout` under which the same delay costs the client nothing. */

import { expect, test } from 'vitest';
import { start } from '../../membership/simulated-cluster.js';

type Cluster = Awaited<ReturnType<typeof start>>;

const DELAYS = {
  async 'gate-slow'({ inject, heal, wait }: Cluster) {
    await inject('kernel-slow beta 1200ms');
    await wait(0.5);
    await heal('kernel-slow beta 1200ms');
    await wait(3);
  },
  async 'node-slow'({ inject, wait }: Cluster) {
    for (let times = 0; times < 4; times++) {
      await inject('freeze-for beta 1200ms');
      await wait(3);
    }
  },
};

const alarmsOf = async ({ lab }: Cluster) => (await lab.status('beta'))!.alarms;

test.each(Object.entries(DELAYS))('the advice of %s ends the outages', async (code, delay) => {
  const strict = await start('three nodes');
  await delay(strict);
  expect(strict.outages()).not.toEqual([]);
  const { text } = (await alarmsOf(strict)).find(({ what }) => what === code)!;
  await strict.wait(61);
  expect(await alarmsOf(strict)).toEqual([]);

  const tolerant = await start('three nodes', {}, { timing: { nodeTimeout: /nodeTimeout of (\w+)/.exec(text)![1]! } });
  await delay(tolerant);
  expect([tolerant.outages(), await alarmsOf(tolerant)]).toEqual([[], []]);
});
