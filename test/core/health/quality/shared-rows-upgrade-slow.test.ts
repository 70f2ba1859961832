/**
 * Runs a large link monitor in which half of the hosts have version 0.11.0, which neither sends nor stores shared rows.
 *
 * In CI, test/core/health/quality/shared-rows-slow.test.ts covers this feature.
 * @module-tag release
 */

import { dirname, join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { verdictWithoutProblems } from '../../../../src/cli/output/verdict-text.js';
import type * as NodeFile from '../../../../src/core/node.js';
import { whyReleasesUnavailable } from '../../../release.js';
import { generatedMonitor, startRacks } from './racks.js';

const releasedHosts = vi.hoisted(() => new Set<string>());

vi.mock('../../../../src/core/node.js', async (original) => {
  const current = await original<typeof NodeFile>();
  const { buildRelease, whyReleasesUnavailable: whyUnavailable } = await import('../../../release.js');
  if (whyUnavailable() !== null) return current;
  const released = (await import(join(dirname(buildRelease('0.11.0')), '../dist/src/core/node.js'))) as typeof NodeFile;
  const { withTodaysStageNames } = await import('../../../mutants/released-node.js');
  const ReleasedNode = withTodaysStageNames(released.Node);
  const construct = (_: unknown, args: ConstructorParameters<typeof NodeFile.Node>): NodeFile.Node =>
    new (releasedHosts.has(args[0].node) ? ReleasedNode : current.Node)(...args);
  return { ...current, Node: new Proxy(current.Node, { construct }) };
});

test.skipIf(whyReleasesUnavailable()).each([
  { which: 'every other host', released: [1, 3, 5, 7, 9, 11, 13, 15, 17, 19] },
  { which: 'the first half', released: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10] },
])('a monitor in which $which is not upgraded raises no false alarm', { timeout: 900_000 }, async ({ released }) => {
  releasedHosts.clear();
  for (const number of released) releasedHosts.add(`h${number}`);
  const { lab, names, inject, wait, status, quality } = await startRacks(generatedMonitor('a'.repeat(20)));
  await wait(60);
  for (const host of names) {
    const seen = await status(host);
    expect([verdictWithoutProblems(seen).isHealthy, seen.dropped['heartbeat-malformed']], host).toEqual([
      true,
      undefined,
    ]);
  }
  expect((await quality('h1')).paths).toHaveLength(72);
  expect((await quality('h20')).paths.length).toBeGreaterThan(72);

  await inject('loss 10% h12.eth0 out');
  await wait(25);
  const alarms = lab.journal().filter(({ event }) => event === 'alarm-raised');
  expect(alarms).toMatchObject([{ node: 'h12', cause: 'link-degraded' }]);
  expect((await quality('h20')).faults).toMatchObject([{ kind: 'interface', nic: 'h12/eth0' }]);
});
