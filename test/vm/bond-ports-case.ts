/** Runs guest/bond-ports.ts, which tests single ports of active-backup and LACP bonds. */

import type { VmCase } from './case.js';
import { fetchGuestTools, hostProgram } from './kernel.js';

/** The cases take about 20 minutes of one core. */
const RUN_WITHIN_MS = 7_200_000;

export const BOND_PORTS_CASE: VmCase = {
  name: 'bond-ports',
  title: 'a port of a bond fails without losing its carrier',
  extendImage: (image) => {
    image.program('bridge', hostProgram('bridge'), fetchGuestTools());
  },
  run: async (fixture) => {
    const machine = await fixture.boot('guest');
    const output = await machine.runOrThrow('node dist/test/vm/guest/bond-ports.js', RUN_WITHIN_MS);
    for (const line of output.trimEnd().split('\n')) fixture.report(line);
  },
};
