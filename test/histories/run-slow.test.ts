import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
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
  { candidate: '0.9.0', against: '0.8.0', seed: 388, kind: 'no-node-serves' },
  { candidate: '0.9.0', against: '0.8.0', seed: 180, kind: 'stayed-on-worse-node' },
  { candidate: 'return-once', against: '0.9.0', seed: 26, kind: 'moved-to-worse-node' },
  { candidate: 'suspended-never-serves', against: '0.9.0', seed: 41, kind: 'stayed-on-worse-node' },
  { candidate: 'one-outage-flaps', against: '0.10.0', seed: 146430285, kind: 'needless-disruption' },
  { candidate: 'failed-trial-repeated', against: '0.10.0', seed: 146430311, kind: 'needless-disruption' },
  { candidate: 'unreachable-waits-longer', against: '0.10.0', seed: 146430305, kind: 'moved-to-worse-node' },
])('the judge finds and saves $kind with $candidate', { tags: 'release' }, ({ candidate, against, seed, kind }) => {
  const out = directoryForTest('histories');
  const versions = ['--candidate', candidate, '--against', against];
  const { status, stdout } = run('--family', 'faults', '--seeds', String(seed), ...versions, '--out', out);
  expect(stdout).toContain(`seed ${seed}: ${kind},`);
  expect(status).toBe(1);
  const file = join(out, `faults-${seed}-${against}.yaml`);
  expect(parseScenario(readFileSync(file, 'utf8'), file).steps).not.toEqual([]);
});

withReleases.each([
  {
    what: "the restarts of a chain's database",
    family: 'groups',
    seed: 1,
    against: '0.10.0',
    kind: 'database-restarts',
  },
  {
    what: "a chain's restarts in a long history",
    family: 'groups',
    seed: 21,
    against: '0.10.0',
    kind: 'database-restarts',
  },
  {
    what: 'the restart after a pull of 1.8 s',
    family: 'pulls',
    seed: 13,
    against: 'staying-put',
    kind: 'no-node-serves',
  },
  {
    what: 'the restart after a short outage of the switch',
    family: 'pulls',
    seed: 1,
    against: 'staying-put',
    kind: 'no-node-serves',
  },
])(
  'the judge finds $what with 0.11.0, but not with this version',
  { tags: 'release' },
  ({ family, seed, against, kind }) => {
    const history = ['--family', family, '--seeds', String(seed), '--against', against];
    const out = directoryForTest('histories');
    const released = run(...history, '--candidate', '0.11.0', '--out', out);
    expect(released.stdout).toContain(`${family}, seed ${seed}: ${kind},`);
    expect(released.status).toBe(1);
    expect(readdirSync(out)).toHaveLength(1);
    expect(run(...history).status).toBe(0);
  },
);

withReleases.each(KNOWN_HARMS)(
  'history $seed still has its known harm, and is no worse than with the last release',
  { tags: 'release' },
  ({ seed }) => {
    const { status, stdout } = run('--family', 'faults', '--seeds', String(seed));
    expect(stdout).toContain(`1 no-worse against ${RELEASES.at(-1)}, 1 known-harm against staying-put.`);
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
