/**
 * Runs the scenario files of every release, as they are in git. The table in docs/operating/upgrading.md lists the only ones
 * that may fail. A scenario that means the same as one of this version, or of a later release, is not run a second time.
 *
 * In CI, test/simulation/earlier-wording-slow.test.ts covers this feature.
 * @module-tag release
 */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { packageRoot } from '../../src/config/version.js';
import { openScenarioBackend } from '../../src/simulation/labs.js';
import { listScenarios, loadScenario, parseScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { RELEASES, shippedScenarios, whyReleasesUnavailable, type Release } from '../release.js';

/** Maps each listed scenario to the last release whose file fails. */
function listedDifferences(): Map<string, Release> {
  const page = readFileSync(new URL('docs/operating/upgrading.md', packageRoot()), 'utf8');
  const section = page.split(/^## /m).find((text) => text.startsWith('Scenario files of earlier versions'))!;
  const rows = [...section.matchAll(/^\| `(.+?)` \| (\S+) \|/gm)];
  return new Map(rows.map(([, name, release]) => [name!, release as Release]));
}

const meaningOf = (scenario: Scenario): string =>
  JSON.stringify(scenario, (key, value: unknown) => (['title', 'why', 'say'].includes(key) ? undefined : value));

function distinctScenarios(): { release: Release; scenario: Scenario }[] {
  const known = new Set(listScenarios().map(loadScenario).map(meaningOf));
  return RELEASES.toReversed().flatMap((release) =>
    Object.entries(shippedScenarios(release)).flatMap(([path, read]) => {
      const scenario = parseScenario(read(), path);
      const meaning = meaningOf(scenario);
      if (known.has(meaning)) return [];
      known.add(meaning);
      return [{ release, scenario }];
    }),
  );
}

async function failuresOf(scenario: Scenario): Promise<string[]> {
  const lab = await openScenarioBackend(scenario.labs.includes('simulator') ? 'simulator' : 'kernel', scenario);
  if (typeof lab === 'string') throw new Error(lab);
  const { failures, broken } = await runScenario(scenario, lab);
  // A listed scenario may miss its expectations, but must run to its end.
  expect(broken).toBeUndefined();
  return failures;
}

const reason = whyReleasesUnavailable();
if (reason !== null) {
  test.skip(`the scenarios of the releases pass ${reason}`);
} else {
  const listed = listedDifferences();
  const scenarios = distinctScenarios();

  test('every listed difference names a scenario of its release', () => {
    const known = scenarios.map(({ scenario, release }) => [scenario.name, release]);
    expect(known).toEqual(expect.arrayContaining([...listed]));
  });

  for (const { release, scenario } of scenarios) {
    const differs = RELEASES.indexOf(release) <= RELEASES.findIndex((it) => it === listed.get(scenario.name));
    test(`${scenario.name} of ${release} ${differs ? 'differs as listed' : 'passes'}`, async () => {
      const failures = await failuresOf(scenario);
      if (differs) expect(failures).not.toEqual([]);
      else expect(failures).toEqual([]);
    });
  }
}
