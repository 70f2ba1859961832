import { expect, test } from 'vitest';
import { suiteOf, testFiles } from '../suites.js';
import { isInDefaultSelection, releaseSteps } from './release-steps.js';

const selected = releaseSteps(1, 'pictures').filter(isInDefaultSelection);
const files = selected.flatMap(({ command }) => command.filter((word) => word.endsWith('.test.ts')));

test('the default selection runs each kernel file and each release file once, and one step of seeds', () => {
  const isRequired = (path: string) => ['kernel', 'release'].includes(suiteOf(path));
  expect(files.filter(isRequired).sort()).toEqual(testFiles().filter(isRequired));
  const others = selected.filter(({ isVitest }) => !isVitest);
  expect(others.map(({ name }) => name)).toEqual(['seeds/1', 'debian-12/life-cycle']);
});

test.each([
  { file: 'core/health/heartbeats/peer', isRepeated: false, why: 'it is a fixed simulation' },
  { file: 'core/health/monitor', isRepeated: true, why: 'it has tests with the release tag' },
  { file: 'core/membership/seeds', isRepeated: true, why: 'it uses the seed' },
  { file: 'core/placement/placement.property', isRepeated: true, why: 'fast-check uses the seed' },
  { file: 'cli/help', isRepeated: true, why: 'it starts processes' },
  { file: 'simulation/golden', isRepeated: true, why: 'it shows that the simulator is the same' },
  { file: 'simulation/explorer/determinism', isRepeated: true, why: 'it shows that the explorer is the same' },
])('whether the release tier runs $file is $isRepeated, because $why', ({ file, isRepeated }) => {
  const path = `test/${file}-slow.test.ts`;
  expect(testFiles()).toContain(path);
  expect(files.includes(path)).toBe(isRepeated);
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
