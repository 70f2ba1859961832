import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseScenario } from '../../src/simulation/load.js';
import { SIMULATOR_FLAGS } from '../../src/simulation/simulator-flags.js';
import { compiledPathOf } from '../kit/compiled.js';
import { directoryForTest } from '../kit/scoped-directory.js';
import { LAST_RELEASE, whyReleasesUnavailable } from '../release.js';
import { KNOWN_HARMS } from './known-harms.js';

function run(...args: string[]) {
  return spawnSync(
    process.execPath,
    [...SIMULATOR_FLAGS, compiledPathOf(new URL('run.ts', import.meta.url)), ...args],
    { encoding: 'utf8' },
  );
}

const withReleases = test.skipIf(whyReleasesUnavailable());

withReleases('a few histories of each family are no worse than with the last release, or than staying put', () => {
  const { status, stdout, stderr } = run('--seeds', '1..4');
  expect(stdout + stderr).toMatch(/^Played 16 histories: /);
  expect(status).toBe(0);
});

test('the judge finds the outage of a node that counts on a locked interface', () => {
  const versions = ['--candidate', 'locked-standby-counts', '--against', 'staying-put'];
  const { status, stdout } = run('--family', 'locks', '--seeds', '1', ...versions);
  expect(stdout).toContain('locks, seed 1: stayed-on-worse-node,');
  expect(status).toBe(1);
});

withReleases.each([
  { candidate: 'return-once', seed: 26, kind: 'moved-to-worse-node' },
  { candidate: 'suspended-never-serves', seed: 41, kind: 'stayed-on-worse-node' },
  { candidate: 'one-outage-flaps', seed: 146430285, kind: 'needless-disruption' },
  { candidate: 'failed-trial-repeated', seed: 146430311, kind: 'needless-disruption' },
  { candidate: 'unreachable-waits-longer', seed: 146430305, kind: 'moved-to-worse-node' },
])('the judge finds and saves $kind with $candidate', { tags: 'release' }, ({ candidate, seed, kind }) => {
  const out = directoryForTest('histories');
  const versions = ['--candidate', candidate, '--against', LAST_RELEASE];
  const { status, stdout } = run('--family', 'faults', '--seeds', String(seed), ...versions, '--out', out);
  expect(stdout).toContain(`seed ${seed}: ${kind},`);
  expect(status).toBe(1);
  const file = join(out, `faults-${seed}-${LAST_RELEASE}.yaml`);
  expect(parseScenario(readFileSync(file, 'utf8'), file).steps).not.toEqual([]);
});

withReleases.each(KNOWN_HARMS)(
  'history $seed still has its known harm, and is no worse than with the last release',
  { tags: 'release' },
  ({ seed }) => {
    const { status, stdout } = run('--family', 'faults', '--seeds', String(seed));
    expect(stdout).toContain(`1 no-worse against ${LAST_RELEASE}, 1 known-harm against staying-put.`);
    expect(status).toBe(0);
  },
);

test.each([
  { args: ['--seeds', '9..1'], message: 'a rising range' },
  { args: ['--family', 'pull'], message: 'is not a family' },
  { args: ['--against', '0.0.1'], message: 'is not a version' },
])('$args is a usage error', ({ args, message }) => {
  const { status, stderr } = run(...args);
  expect(stderr).toContain(message);
  expect(status).toBe(2);
});
