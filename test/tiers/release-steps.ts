/** Lists the steps of the release tier. A step is the unit of resumption, so each is as small as its test allows. */
import { lagUnavailableReason } from '../../drivers/namespaces/lag.js';
import { listScenarios, loadScenario } from '../../src/simulation/load.js';
import { DEB_PARTS } from '../deb/parts.js';
import { simulatorFlags } from '../other-node.js';
import { isSimulation, KERNEL_PARALLEL, RELEASE_TAG, suiteOf, testFiles } from '../suites.js';
import { VM_CASE_NAMES } from '../vm/cases.js';
import { FLAKY_STEPS, KNOWN_FAILURES } from './exceptions.js';
import type { StepInputs } from './file-digests.js';
import type { Lane, Step } from './step.js';
import { hasReleaseTags, readsManual, usesSeed } from './test-code.js';

const ON_NODE_24 = ['test/tiers/with-node.sh', '24'];
const VITEST = ['node_modules/.bin/vitest', 'run'];
const SCENARIO = ['node', 'bin/baton.js', 'scenario'];
const REBOOT_BENCH = ['moves', '--only', 'reboot', '--programs', 'baton'];
const SEED_STEPS = 4;
const SEEDS_PER_STEP = 500;
const SEEDS_PER_STRATEGY = 100;
const HISTORIES = 100;

/** The files that run on every release, unless `BATON_RELEASES=last` is set. */
const COMPATIBILITY_FILES = [
  'test/daemon/upgrade-kernel.test.ts',
  'test/daemon/startup/released-files-kernel.test.ts',
  'test/simulation/replay/released-scenarios-slow.test.ts',
];
const ALL_RELEASES = 'node-24/all-releases';

/** `paths` are the sources of the tests that a step runs. */
const inputsOf = (...paths: string[]): StepInputs => (paths.some(readsManual) ? 'all' : 'code');

/**
 * Returns which tests of a file the release tier runs. A simulation without a seed has the same result as in CI, on any
 * Node, as the golden traces and determinism-slow.test.ts show.
 */
function selectionIn(path: string): 'all' | 'tagged' | 'none' {
  if (suiteOf(path) !== 'slow' || !isSimulation(path) || usesSeed(path)) return 'all';
  return hasReleaseTags(path) ? 'tagged' : 'none';
}

function laneOf(path: string): Lane {
  // A guest's clock counts instructions, so a guest only computes, as the slow files do.
  if (path.endsWith('-slow.test.ts') || path.startsWith('test/vm/')) return 'background';
  // A test with the release tag may have a deadline, although the other tests of its file have none.
  return KERNEL_PARALLEL.includes(path) && !hasReleaseTags(path) ? 'parallel' : 'serial';
}

/** The first two tiers cover Node 20 and the fixed seed. */
function vitestSteps(seed: number, pictures: string): Step[] {
  const env = { BATON_COMPILED: '1', BATON_SEED: String(seed), BATON_PICTURES: pictures, BATON_RELEASES: 'last' };
  const step = (name: string, command: string[]): Step => ({ name, command, env, isVitest: true });
  const fileStep = (path: string): Step => {
    const name = path.slice('test/'.length, -'.test.ts'.length);
    const isTaggedOnly = selectionIn(path) === 'tagged';
    const command = [...VITEST, path, ...(isTaggedOnly ? ['--tagsFilter', RELEASE_TAG] : [])];
    const options = { lane: laneOf(path), inputs: inputsOf(path), isTaggedOnly };
    // Guests, packages and the gateway's servers contain a copy of Node, which conda-forge's build does not support.
    if (/^(?:vm|packaging|recipes\/gateway)\//.test(name)) return { ...step(name, command), ...options };
    return { ...step(`node-24/${name}`, [...ON_NODE_24, ...command]), ...options };
  };
  // The longest files come first, so that no core is idle while the last step runs.
  const others = ['release', 'slow', 'kernel'].flatMap((suite) =>
    testFiles().filter((path) => suiteOf(path) === suite && selectionIn(path) !== 'none'),
  );
  const onAllReleases = step(ALL_RELEASES, [...ON_NODE_24, ...VITEST, ...COMPATIBILITY_FILES]);
  return [
    step('node-24/fast', [...ON_NODE_24, ...VITEST, '--project', 'fast:*']),
    ...others.map(fileStep),
    { ...onAllReleases, env: { ...env, BATON_RELEASES: 'all' }, inputs: inputsOf(...COMPATIBILITY_FILES) },
  ];
}

function explorerSteps(seed: number): Step[] {
  const explore = (name: string, ...args: (number | string)[]): Step => ({
    name: `seeds/${name}`,
    command: [...ON_NODE_24, 'node', ...simulatorFlags(24), 'dist/test/tiers/seeds.js', ...args.map(String)],
    inputs: inputsOf('test/tiers/seeds.ts'),
    lane: 'background',
  });
  return [
    ...Array.from({ length: SEED_STEPS }, (_, i) => explore(String(i + 1), seed + i * SEEDS_PER_STEP, SEEDS_PER_STEP)),
    ...['faulty-paths', 'no-targets'].map((aim) => explore(aim, seed, SEEDS_PER_STRATEGY, aim)),
  ];
}

function historiesStep(seed: number): Step {
  const seeds = `${seed}..${seed + HISTORIES - 1}`;
  return {
    name: 'histories',
    command: [...ON_NODE_24, 'node', ...simulatorFlags(24), 'dist/test/histories/run.js', '--seeds', seeds],
    inputs: inputsOf('test/histories/run.ts'),
    lane: 'background',
  };
}

/** If the host lacks bonds or teams, their scenarios are left out, and only `vm/bond` and `vm/team` test them. */
function scenarioSteps(): Step[] {
  return listScenarios()
    .map(loadScenario)
    .filter(({ labs, topology }) => labs.includes('kernel') && lagUnavailableReason(topology) === null)
    .map(({ name }) => ({
      name: `scenario/${name}`,
      command: [...SCENARIO, 'run', name, '--on', 'kernel'],
      inputs: 'code',
    }));
}

function guestStep(name: string): Step {
  const step: Step = {
    name: `vm/${name}`,
    command: ['node', 'dist/test/vm/run.js', name],
    inputs: inputsOf('test/vm/run.ts'),
  };
  // In full, these two take up to 35 minutes, and their later rounds only repeat the first.
  return ['nfs', 'postgresql'].includes(name) ? { ...step, env: { BATON_REPEAT: '0.35' } } : step;
}

function debianSteps(release: string, suite: string, parts: string[]): Step[] {
  return parts.map((part) => ({
    name: `${release}/${part}`,
    command: ['node', 'dist/test/deb/run.js', part],
    env: { BATON_DEB_SUITE: suite },
  }));
}

/** Without `--all`, the test files run once, with one step of seeds, the histories and the upgrade of the Debian package. */
export function isInDefaultSelection({ name, isVitest }: Step): boolean {
  return (
    (isVitest === true && name !== ALL_RELEASES) || ['seeds/1', 'histories', 'debian-12/life-cycle'].includes(name)
  );
}

/** The commands run in the root of the repository. `pictures` is the directory for the browser tests' screenshots. */
export function releaseSteps(seed: number, pictures: string): Step[] {
  const steps: Step[] = [
    ...explorerSteps(seed),
    historiesStep(seed),
    ...vitestSteps(seed, pictures),
    ...scenarioSteps(),
    ...VM_CASE_NAMES.map(guestStep),
    ...debianSteps('debian-12', 'bookworm', Object.keys(DEB_PARTS)),
    ...debianSteps('debian-13', 'trixie', ['quick-start', 'life-cycle']),
    { name: 'sanitizers', command: ['test/sanitizers.sh'], inputs: 'code' },
    { name: 'keepalived', command: ['node', 'dist/test/bench/run.js', 'keepalived-import'] },
    { name: 'rolling-reboot', command: ['node', 'dist/test/bench/run.js', ...REBOOT_BENCH] },
    { name: 'soak', command: ['node', 'dist/test/soak/run.js', '--seed', String(seed)] },
  ];
  return steps.map((step) => ({ ...step, knownFailure: KNOWN_FAILURES[step.name], flaky: FLAKY_STEPS[step.name] }));
}
