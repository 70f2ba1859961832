/** Every version records each scenario that it shipped. This version must show all recorded events and invent no violation. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { RecordedInput } from '../../../src/core/recording.js';
import { listScenarios, parseScenario, scenarioPath } from '../../../src/simulation/load.js';
import { openRecording } from '../../../src/simulation/replay/recording-file.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { buildRelease, RELEASES, shippedScenarios, whyReleasesUnavailable } from '../../release.js';

const TIMEOUT_MS = 600_000;

function countEvents(path: string): number {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  return lines.reduce((sum, line) => sum + ((JSON.parse(line) as RecordedInput).journal?.length ?? 0), 0);
}

function testScenario(path: string, text: string, release: (typeof RELEASES)[number] | null): void {
  const { name, labs, always } = parseScenario(text, path);
  if (!labs.includes('simulator')) return;
  test(`${name} replays`, { timeout: TIMEOUT_MS }, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'baton-released-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [file, recordings] = [join(folder, basename(path)), join(folder, 'recordings')];
    writeFileSync(file, text);
    const baton = release === null ? 'bin/baton.js' : buildRelease(release);
    await promisify(execFile)(process.execPath, [baton, 'scenario', 'run', file, '--quiet', '--record', recordings]);
    const all = readdirSync(recordings).map((it) => join(recordings, it));
    // A scenario may include a node of another cluster, which cannot be replayed with the others.
    const clusters = await Promise.all(all.map(async (it) => (await openRecording(it)).start.cluster.name));
    const paths = all.filter((_, i) => clusters[i] === clusters[0]);
    expect(paths).not.toEqual([]);

    const report = await replayRecordings(paths);
    expect(report.timeline).toHaveLength(paths.reduce((sum, it) => sum + countEvents(it), 0));
    if (!always.excused.includes(report.violation?.invariant ?? '')) expect(report.violation).toBeUndefined();
    if (release === null) expect(report.recordings.filter(({ differs }) => differs)).toEqual([]);
  });
}

describe('recorded by this version:', () => {
  for (const path of listScenarios().map(scenarioPath)) testScenario(path, readFileSync(path, 'utf8'), null);
});

const reason = whyReleasesUnavailable();
if (reason !== null) test.skip(`recorded by a release ${reason}`);
else
  for (const release of RELEASES)
    describe(`recorded by ${release}:`, () => {
      for (const [path, read] of Object.entries(shippedScenarios(release))) testScenario(path, read(), release);
    });
