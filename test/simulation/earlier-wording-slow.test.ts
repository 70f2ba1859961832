/** Released scenario files that expect the text of a message must keep passing. Today's scenarios expect codes. */

import { describe, expect, test } from 'vitest';
import { beginsWithExpectedText } from '../../src/simulation/earlier-wording.js';
import { listScenarios, loadScenario, parseScenario } from '../../src/simulation/load.js';
import { shippedScenarios, whyReleasesUnavailable } from '../release.js';
import { expectToPassInSimulator } from './shipped-scenarios.js';

const reason = whyReleasesUnavailable();

describe.skipIf(reason !== null)(`the scenarios of 0.2.0 ${reason ?? ''}`, () => {
  test.each(['cables-swapped', 'disks-lost', 'machine-copied', 'set-up-again', 'voters-keep', 'voters-three'])(
    '%s passes',
    async (name) => {
      const path = `scenarios/${name}.yaml`;
      await expectToPassInSimulator(parseScenario(shippedScenarios('0.2.0')[path]!(), path));
    },
  );
});

test('an earlier wording does not match a message about other nodes', () => {
  expect(beginsWithExpectedText('waiting for alpha', 'waits for beta')).toBe(false);
});

test('the included scenarios expect the codes of alarms and of reasons for waiting', () => {
  const expected = listScenarios()
    .flatMap((name) => loadScenario(name).steps)
    .flatMap((step) => [
      ...Object.values(step.expect?.alarms ?? {}).flat(),
      ...Object.values(step.expect?.waiting ?? {}),
    ]);
  expect(expected).toContain('voters');
  expect(expected.filter((word) => word.includes(' '))).toEqual([]);
});
