/** Checks the voting rules exhaustively with Spin, and shows that the model fails without each rule that it is meant to prove. */

import { execFile, spawnSync } from 'node:child_process';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { directoryForTest } from '../kit/scoped-directory.js';

const TWO_WRITERS = /assertion violated .*serves/;
const SHARED_TERM = /assertion violated .*(leads|voters)/;
const TWO_FORCES = ['TWO_FORCES', 'CHANGES=1'];
const CLUSTERS = [
  { cluster: 'three nodes', options: [], tags: ['release'] },
  { cluster: 'two nodes and an arbiter', options: ['ARBITER'], tags: [] },
  { cluster: 'three nodes and two forces', options: [...TWO_FORCES, 'ELECTIONS=3'], tags: ['release'] },
  { cluster: 'two nodes, an arbiter and two forces', options: [...TWO_FORCES, 'ARBITER'], tags: [] },
  { cluster: 'the same and three campaigns', options: [...TWO_FORCES, 'ELECTIONS=3', 'ARBITER'], tags: ['release'] },
];
const hasSpin = spawnSync('spin', ['-V']).status === 0;

/** Returns the verifier's report on a breadth-first search of all states. */
async function verify(options: string[], optimization: string) {
  const cwd = directoryForTest('model');
  const run = (program: string, ...args: string[]) => promisify(execFile)(program, args, { cwd });
  await copyFile('test/model/voters.pml', join(cwd, 'voters.pml'));
  await run('spin', '-a', ...options.map((option) => `-D${option}`), 'voters.pml');
  await run('cc', optimization, '-w', '-DSAFETY', '-DBFS', '-DNOREDUCE', '-DMEMLIM=2048', '-o', 'pan', 'pan.c');
  return (await run('./pan', '-w23')).stdout;
}

describe.skipIf(!hasSpin)(`the Spin model of the voters ${hasSpin ? '' : '(needs spin)'}`, { timeout: 900_000 }, () => {
  for (const { cluster, options, tags } of CLUSTERS) {
    test(`has no violation with ${cluster}`, { tags }, async () => {
      const report = await verify(options, '-O2');
      expect(report).toContain('errors: 0');
      expect(report).not.toContain('Search not completed');
      expect(Number(/(\S+) states, stored/.exec(report)![1])).toBeGreaterThan(100_000);
    });
  }

  test.each([
    { change: 'without the boot rule', option: 'NO_BOOT_RULE' },
    { change: 'without joint consensus', option: 'NO_JOINT_CONSENSUS' },
    { change: 'if an unleased node votes', option: 'VOTES_WHILE_UNLEASED' },
    { change: 'if an operator forces a minority', option: 'FORCED_MINORITY' },
  ])('finds two writers $change', async ({ option }) => {
    expect(await verify(['ARBITER', 'ONLY_SAFETY', option], '-O0')).toMatch(TWO_WRITERS);
  });

  test.each([
    { change: 'if every force adds the same number', options: ['FORCES_SHARE_TERM'] },
    { change: 'if a second quorum elects in the range of one force', options: ['ELECTS_IN_FORCED_RANGE', 'FORCES=1'] },
  ])('finds two histories in one term $change', async ({ options }) => {
    expect(await verify([...TWO_FORCES, ...options], '-O0')).toMatch(SHARED_TERM);
  });

  test(
    'finds two writers if a node that was rolled back ignores the terms of its peers',
    { tags: 'release' },
    async () => {
      expect(await verify(['ONLY_SAFETY', 'NO_ROLLBACK_RULE'], '-O1')).toMatch(TWO_WRITERS);
    },
  );
});
