import { expect, test } from 'vitest';
import { suiteOf, testFiles } from '../suites.js';
import { isInDefaultSelection, releaseSteps } from './release-steps.js';

test('the default selection runs every test file outside the fast suite once, and one step of seeds', () => {
  const selected = releaseSteps(1, 'pictures').filter(isInDefaultSelection);
  const files = selected.flatMap(({ command }) => command.filter((word) => word.endsWith('.test.ts')));
  expect(files.sort()).toEqual(testFiles().filter((path) => !['fast', 'guest'].includes(suiteOf(path))));
  const others = selected.filter(({ isVitest }) => !isVitest);
  expect(others.map(({ name }) => name)).toEqual(['seeds/1', 'debian-12/life-cycle']);
});
