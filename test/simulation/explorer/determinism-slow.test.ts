/**
 * Checks that a seed produces a byte-identical trace under another major version of Node. If that version cannot be
 * downloaded, the test is skipped. The release tier relies on this test when it leaves the fixed simulations to CI.
 *
 * In CI, test/simulation/explorer/exploration-slow.test.ts covers this feature.
 * @module-tag release
 */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { MutantBuilder } from '../../mutants/build.js';
import type { SeedResultLine, ExplorerRequest } from '../../mutants/subject.js';
import { downloadOtherNode, OTHER_NODE_VERSION, OTHER_NODE_BINARY } from '../../other-node.js';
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

async function hashesBy(node: string): Promise<string[]> {
  const options = { timeout: HOUR_MS, maxBuffer: 1 << 28 };
  const order: ExplorerRequest = { aim: null, from: 1, to: SEEDS, untilCaught: false };
  const { stdout } = await promisify(execFile)(node, [explorer, JSON.stringify(order)], options);
  const lines = stdout.trim().split('\n');
  return lines.map((line) => (JSON.parse(line) as SeedResultLine).traceHash);
}

test(
  `each seed produces the same trace on Node ${process.versions.node} and ${OTHER_NODE_VERSION}`,
  { timeout: HOUR_MS },
  async (context) => {
    const failure = downloadOtherNode();
    if (failure !== null) return context.skip(failure);
    const here = await hashesBy(process.execPath);
    expect(here).toHaveLength(SEEDS);
    expect(new Set(here).size).toBe(SEEDS);
    expect(await hashesBy(OTHER_NODE_BINARY)).toEqual(here);
  },
);
