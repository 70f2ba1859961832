/** Starts this version on the state directories that each release has left behind. `write.ts` made the archives. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import type { RecordedInput } from '../../src/core/io/recording.js';
import { replayRecordings } from '../../src/simulation/replay/replay.js';
import { waitUntil } from '../kit/wait.js';
import { RELEASES, type Release } from '../release.js';
import { ADDRESS, archiveOf, buildSite, destroySite, NODES } from './site.js';

/** These releases have the oldest form of most files. */
const TESTED_IN_CI: Release[] = ['0.1.0', '0.2.0'];

function readLines<Line>(path: string): Line[] {
  const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Line);
}

async function expectStoredDataToOpen(release: Release): Promise<void> {
  const lab = new NamespacesLab();
  onTestFinished(() => destroySite(lab));
  execFileSync('tar', ['-xzf', archiveOf(release), '-C', await buildSite(lab)]);
  const read = async (command: string): Promise<unknown> =>
    JSON.parse((await lab.runCommand('beta', [...command.split(' '), '--json'])).stdout) as unknown;

  const recording = lab.pathOf('beta', 'state/recording-000001.jsonl');
  const recorded = readLines<RecordedInput>(recording).flatMap(({ journal = [] }) => journal.map(({ event }) => event));
  const { timeline } = await replayRecordings([recording]);
  expect(recorded).toContain('package');
  expect(timeline.map(({ entry }) => entry.event)).toEqual(recorded);

  const logged = readLines<{ event: string }>(lab.pathOf('beta', 'state/journal.jsonl')).map(({ event }) => event);
  expect(logged).toContain('package');
  await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  lab.begin();
  // Without the stored cluster state, the package would start on alpha, which is its first node.
  await waitUntil('beta answers', () => lab.currentOwner(ADDRESS) === 'beta');
  expect((await lab.status('beta'))!.halted).toEqual(['alpha']);

  const events = ((await read('events')) as { event: string }[]).map(({ event }) => event);
  expect(events.slice(0, logged.length)).toEqual(logged);
  expect(events.slice(logged.length)).not.toContain('state-lost');
  // The first release had neither revisions nor an uptime log.
  if (release === '0.1.0') return;
  expect(((await read('file log')) as { revisions: object[] }).revisions).toHaveLength(2);
  const report = (await read('report')) as { unreadLines: number; packages: [{ moves: object[] }] };
  expect(report.unreadLines).toBe(0);
  expect(report.packages[0].moves[0]).toMatchObject({ from: 'alpha', to: 'beta', cause: 'operator' });
}

for (const release of RELEASES) {
  const options = {
    skip: kernelLabUnavailableReason() !== null,
    tags: TESTED_IN_CI.includes(release) ? [] : ['release'],
  };
  test(`the stored data of ${release} opens whole (needs root)`, options, () => expectStoredDataToOpen(release));
}
