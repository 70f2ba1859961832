/** One real failover for `npm test`. It needs root, iproute2 and nftables; three nodes need no arbiter. */

import { test } from 'vitest';
import { loadScenario } from '../src/simulation/load.js';
import { expectToPassOnKernel } from './kernel-scenario.js';

test('a virtual IP fails over on this kernel when its node loses power', (context) =>
  expectToPassOnKernel(loadScenario('node-off-three'), context));
