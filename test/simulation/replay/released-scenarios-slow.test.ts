/**
 * This version and the last release record the scenarios that they ship. This version must show all recorded events and invent no violation.
 * With a fraction in `BATON_REPEAT`, the seed selects a sample of each version's scenarios.
 *
 * In CI, test/simulation/replay/earlier-releases-slow.test.ts covers this feature.
 * @module-tag release
 */

import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { RecordedInput } from '../../../src/core/io/recording.js';
import { listScenarios, parseScenario, scenarioPath } from '../../../src/simulation/load.js';
import { openRecording } from '../../../src/simulation/replay/recording-file.js';
import { replayRecordings } from '../../../src/simulation/replay/replay.js';
import { SIMULATOR_FLAGS } from '../../../src/simulation/simulator-flags.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import {
  buildLastRelease,
  LAST_RELEASE,
  shippedScenarios,
  whyReleasesUnavailable,
  type Release,
} from '../../release.js';
import { repetitions } from '../../repetitions.js';
import { inSeededOrder } from '../../sample.js';

const RECORDING_TIMEOUT_MS = 3_600_000;

function countEvents(path: string): number {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  return lines.reduce((sum, line) => sum + ((JSON.parse(line) as RecordedInput).journal?.length ?? 0), 0);
}

function sampleOf(scenarios: Record<string, () => string>): (Scenario & { file: string; text: string })[] {
  // With a single scenario, `--record` would create no subdirectory for it.
  const size = Math.max(2, repetitions(Object.keys(scenarios).length));
  const sample = [];
  for (const path of inSeededOrder(Object.keys(scenarios), basename)) {
    const text = scenarios[path]!();
    const scenario = parseScenario(text, path);
    if (scenario.labs.includes('simulator')) sample.push({ ...scenario, file: basename(path), text });
    if (sample.length === size) break;
  }
  return sample;
}

function testScenarios(scenarios: Record<string, () => string>, release: Release | null): void {
  const sample = sampleOf(scenarios);
  let folder: string;

  // One process records the whole sample, because loading and optimizing the simulator takes longer than a scenario.
  beforeAll(async () => {
    folder = createTempDirectory('released');
    for (const { file, text } of sample) writeFileSync(join(folder, file), text);
    const files = sample.map(({ file }) => join(folder, file));
    const baton = release === null ? 'bin/baton.js' : buildLastRelease();
    const words = [baton, 'scenario', 'run', ...files, '--quiet', '--record', folder];
    await promisify(execFile)(process.execPath, [...SIMULATOR_FLAGS, ...words]);
  }, RECORDING_TIMEOUT_MS);
  afterAll(() => removeDirectory(folder));

  for (const { name, always } of sample) {
    test(`${name} replays`, async () => {
      const recordings = join(folder, `${name}-1`);
      const all = readdirSync(recordings).map((it) => join(recordings, it));
      // A scenario may include a node of another cluster, which cannot be replayed with the others.
      const clusters = await Promise.all(all.map(async (it) => (await openRecording(it)).start.cluster.name));
      const paths = all.filter((_, i) => clusters[i] === clusters[0]);
      expect(paths).not.toEqual([]);

      const report = await replayRecordings(paths);
      expect(report.timeline).toHaveLength(paths.reduce((sum, it) => sum + countEvents(it), 0));
      if (!always.excused.includes(report.violation?.invariant ?? '')) {
        expect(report.violation?.invariant, report.violation?.text).toBeUndefined();
      }
      if (release === null) expect(report.recordings.filter(({ differs }) => differs)).toEqual([]);
    });
  }
}

describe('recorded by this version:', () => {
  const paths = listScenarios().map(scenarioPath);
  testScenarios(Object.fromEntries(paths.map((path) => [path, () => readFileSync(path, 'utf8')])), null);
});

const reason = whyReleasesUnavailable();
if (reason !== null) {
  test.skip(`recorded by a release ${reason}`);
} else {
  describe(`recorded by ${LAST_RELEASE}:`, () => testScenarios(shippedScenarios(LAST_RELEASE), LAST_RELEASE));
}
