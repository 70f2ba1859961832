/**
 * Checks that a seed produces a byte-identical trace with V8's defaults, which users have, and with the flags under
 * which the other simulations run.
 *
 * In CI, test/simulation/explorer/exploration-slow.test.ts covers this feature.
 * @module-tag release
 */

import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { SIMULATOR_FLAGS } from '../../../src/simulation/simulator-flags.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { MutantBuilder } from '../../mutants/build.js';
import type { SeedResultLine, ExplorerRequest } from '../../mutants/subject.js';
import { repetitions } from '../../repetitions.js';

/** Each is a minute or so of virtual time, twice. All 200: `BATON_REPEAT=10`. */
const SEEDS = repetitions(20);
const HOUR_MS = 3_600_000;

const builder = new MutantBuilder();
const folder = createTempDirectory('determinism');
const explorer = join(folder, 'explorer.mjs');

beforeAll(async () => {
  writeFileSync(explorer, await builder.build(null));
}, 300_000);

afterAll(async () => {
  await builder.end();
  removeDirectory(folder);
});

async function hashesWith(flags: string[]): Promise<string[]> {
  const options = { timeout: HOUR_MS, maxBuffer: 1 << 28 };
  const order: ExplorerRequest = { aim: null, from: 1, to: SEEDS, untilCaught: false };
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, explorer, JSON.stringify(order)], options);
  const lines = stdout.trim().split('\n');
  return lines.map((line) => (JSON.parse(line) as SeedResultLine).traceHash);
}

test("each seed produces the same trace with and without the simulator's flags", { timeout: HOUR_MS }, async () => {
  const hashes = await hashesWith([]);
  expect(hashes).toHaveLength(SEEDS);
  expect(new Set(hashes).size).toBe(SEEDS);
  expect(await hashesWith(SIMULATOR_FLAGS)).toEqual(hashes);
});
