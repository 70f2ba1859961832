import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { suiteOf, testFiles } from '../suites.js';
import { isInDefaultSelection, releaseSteps } from './release-steps.js';

const selected = releaseSteps(1, 'pictures').filter(isInDefaultSelection);
const files = selected.flatMap(({ command }) => command.filter((word) => word.endsWith('.test.ts')));

test('the default selection runs each kernel file and each release file once, and one step of seeds', () => {
  const isRequired = (path: string) => ['kernel', 'release'].includes(suiteOf(path));
  expect(files.filter(isRequired).sort()).toEqual(testFiles().filter(isRequired));
  const others = selected.filter(({ isVitest }) => !isVitest);
  expect(others.map(({ name }) => name)).toEqual(['seeds/1', 'histories', 'debian-12/life-cycle']);
});

function testsRunIn(path: string) {
  const step = selected.find(({ command }) => command.includes(path));
  if (step === undefined) return 'no';
  return step.command.includes('--tagsFilter') ? 'the tagged' : 'all';
}

test.each([
  { file: 'core/health/heartbeats/peer', tests: 'no', why: 'it is a simulation without a seed' },
  { file: 'core/health/monitor', tests: 'the tagged', why: 'its other tests are simulations without a seed' },
  { file: 'simulation/scenarios', tests: 'the tagged', why: 'it computes the tags of its simulations' },
  { file: 'core/membership/seeds', tests: 'all', why: 'it uses the seed' },
  { file: 'core/placement/placement.property', tests: 'all', why: 'fast-check uses the seed' },
  { file: 'cli/help', tests: 'all', why: 'it starts processes' },
  { file: 'simulation/golden', tests: 'all', why: 'it shows that the simulator is the same on each Node' },
  { file: 'simulation/explorer/determinism', tests: 'all', why: 'it shows that the explorer is the same on each Node' },
])('the release tier runs $tests tests of $file, because $why', ({ file, tests }) => {
  const path = `test/${file}-slow.test.ts`;
  expect(testFiles()).toContain(path);
  expect(testsRunIn(path)).toBe(tests);
});

test('every file that names the release tag has a step', () => {
  const namesTag = (path: string) => /\btags\b.*(?:'release'|RELEASE_TAG)/.test(readFileSync(path, 'utf8'));
  const tagged = testFiles().filter((path) => suiteOf(path) === 'slow' && namesTag(path));
  expect(tagged).not.toEqual([]);
  expect(tagged.filter((path) => !files.includes(path))).toEqual([]);
});

test.each([
  { name: 'node-24/daemon/control/roles-kernel', inputs: 'all', why: 'it reads a page' },
  { name: 'node-24/recipes/kubernetes-api-kernel', inputs: 'all', why: 'a module that it imports reads a page' },
  { name: 'packaging/rpm-kernel', inputs: 'all', why: 'a program that it starts packages the manual' },
  { name: 'node-24/bin/install-slow', inputs: 'all', why: 'it clones the repository' },
  { name: 'debian-12/life-cycle', inputs: 'all', why: 'it declares nothing' },
  { name: 'node-24/daemon/upgrade-kernel', inputs: 'code', why: 'it reads only the manuals of released commits' },
  { name: 'seeds/1', inputs: 'code', why: 'the product does not read its manual' },
])('the inputs of $name are $inputs, because $why', ({ name, inputs }) => {
  const step = selected.find((it) => it.name === name)!;
  expect(step.inputs ?? 'all').toBe(inputs);
});
