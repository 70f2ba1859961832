import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseScenario } from '../../src/simulation/load.js';
import { compiledPathOf } from '../kit/compiled.js';
import { directoryForTest } from '../kit/scoped-directory.js';
import { fastestNodeCommand } from '../other-node.js';
import { RELEASES, whyReleasesUnavailable } from '../release.js';
import { KNOWN_HARMS } from './known-harms.js';

function run(...args: string[]) {
  const [node, ...flags] = fastestNodeCommand();
  return spawnSync(node, [...flags, compiledPathOf(new URL('run.ts', import.meta.url)), ...args], { encoding: 'utf8' });
}

const withReleases = test.skipIf(whyReleasesUnavailable());

withReleases('a few histories are no worse than with the last release, or than staying put', () => {
  const { status, stdout, stderr } = run('--seeds', '1..4');
  expect(stdout + stderr).toMatch(/^Played 4 histories: /);
  expect(status).toBe(0);
});

withReleases.each([
  { candidate: '0.9.0', against: '0.8.0', seed: 388, kind: 'no-node-serves' },
  { candidate: '0.9.0', against: '0.8.0', seed: 180, kind: 'stayed-on-worse-node' },
  { candidate: 'return-once', against: '0.9.0', seed: 26, kind: 'moved-to-worse-node' },
  { candidate: 'suspended-never-serves', against: '0.9.0', seed: 41, kind: 'stayed-on-worse-node' },
  { candidate: 'one-outage-flaps', against: '0.10.0', seed: 146430285, kind: 'needless-disruption' },
  { candidate: 'failed-trial-repeated', against: '0.10.0', seed: 146430311, kind: 'needless-disruption' },
  { candidate: 'unreachable-waits-longer', against: '0.10.0', seed: 146430305, kind: 'moved-to-worse-node' },
])('the judge finds and saves $kind with $candidate', { tags: 'release' }, ({ candidate, against, seed, kind }) => {
  const out = directoryForTest('histories');
  const { status, stdout } = run('--seeds', String(seed), '--candidate', candidate, '--against', against, '--out', out);
  expect(stdout).toContain(`seed ${seed}: ${kind},`);
  expect(status).toBe(1);
  const file = join(out, `history-${seed}-${against}.yaml`);
  expect(parseScenario(readFileSync(file, 'utf8'), file).steps).not.toEqual([]);
});

withReleases.each(KNOWN_HARMS)(
  'history $seed still has its known harm, and is no worse than with the last release',
  { tags: 'release' },
  ({ seed }) => {
    const { status, stdout } = run('--seeds', String(seed));
    expect(stdout).toContain(`1 no-worse against ${RELEASES.at(-1)}, 1 known-harm against staying-put.`);
    expect(status).toBe(0);
  },
);

test.each([
  { args: ['--seeds', '9..1'], message: 'a rising range' },
  { args: ['--against', '0.0.1'], message: 'is not a version' },
])('$args is a usage error', ({ args, message }) => {
  const { status, stderr } = run(...args);
  expect(stderr).toContain(message);
  expect(status).toBe(2);
});
