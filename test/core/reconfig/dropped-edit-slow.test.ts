/** Applies edits on both sides of a split in a simulated pair without a quorum (rule F16). */

import { expect, test } from 'vitest';
import { createChangeFixture, packageConfig } from './fixture.js';

const TWO = ['alpha', 'beta'];
const SPLIT = 'split alpha|beta';
const FILES = Object.fromEntries(
  [71, 72, 73].map((movesMax) => [`max${movesMax}`, { packages: { web: { ...packageConfig(TWO, 100), movesMax } } }]),
);

async function startPair() {
  const it = await createChangeFixture(FILES, { nodes: TWO, cluster: { quorum: 'none' } });
  return {
    ...it,
    async apply(node: string, file: string) {
      expect(await it.do(node, `apply ${file}`)).toMatchObject({ code: 0 });
      await it.pass(3000);
    },
    onDisk: () => TWO.map((node) => /movesMax: (\d+)/.exec(it.lab.network.daemons.get(node)!.files.onDisk)?.[1]),
    async whileSplit(edit: () => Promise<void>) {
      await it.inflict(SPLIT);
      await it.pass(5000);
      await edit();
      await it.heal(SPLIT);
      await it.pass(10_000);
      expect(new Set(it.running()).size).toBe(1);
    },
  };
}

test.each([
  { why: 'both revisions have the same number', alpha: ['max71'], beta: ['max72'], kept: ['71', '72'] },
  { why: 'the winner has a higher number', alpha: ['max73', 'max71'], beta: ['max72'], kept: ['71', '72'] },
  { why: 'the other node wins', alpha: ['max71'], beta: ['max73', 'max72'], kept: ['71', '72'] },
  { why: 'only one side has an edit', alpha: [], beta: ['max72'], kept: ['72', '72'] },
])('F16: no file loses its edit if $why', async ({ alpha, beta, kept }) => {
  const it = await startPair();
  await it.whileSplit(async () => {
    for (const file of alpha) await it.apply('alpha', file);
    for (const file of beta) await it.apply('beta', file);
  });
  expect(it.onDisk()).toEqual(kept);
});

test('F16: an edit that the peer has received is replaced by the next one', async () => {
  const it = await startPair();
  await it.whileSplit(() => it.apply('beta', 'max72'));
  await it.whileSplit(() => it.apply('alpha', 'max71'));
  expect(it.onDisk()).toEqual(['71', '71']);
});
