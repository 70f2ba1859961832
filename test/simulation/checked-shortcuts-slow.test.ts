/** Cases in which a stage must not skip its evaluation. The explorer found them, and their timing depends on the seed. */

import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { test } from 'vitest';
import { loadScenario } from '../../src/simulation/load.js';
import { expectToPassInSimulator } from './shipped-scenarios.js';

const folder = fileURLToPath(new URL('shortcuts/', import.meta.url));

for (const scenario of readdirSync(folder).map((name) => loadScenario(folder + name))) {
  test(`S23: ${scenario.title}`, async () => {
    await expectToPassInSimulator(scenario);
  });
}
