/** Short scenarios from different areas, run to their end with real daemons. The release tier runs all scenarios. */

import { test } from 'vitest';
import { loadScenario } from '../../src/simulation/load.js';
import { expectToPassOnKernel } from '../kernel-scenario.js';

const SCENARIOS = {
  'NIC failover': ['cable-pulled-dual'],
  'node failover': ['mac-node-off'],
  'daemon failure': ['holder-killed'],
  quorum: ['arbiter-restarted'],
  'changes on a running host': ['file-moves-address', 'nic-renamed'],
};

for (const [area, names] of Object.entries(SCENARIOS)) {
  for (const name of names) {
    test(`${area}: the scenario ${name} passes with real daemons`, (context) =>
      expectToPassOnKernel(loadScenario(name), context));
  }
}
