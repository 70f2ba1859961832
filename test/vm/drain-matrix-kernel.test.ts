/**
 * Repeats test/drain/matrix-kernel.test.ts on Debian 12's kernel, with each node on a bond.
 *
 * In CI, test/vm/debian-12-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { beforeAll, it } from 'vitest';
import { compileProber } from '../../drivers/namespaces/prober.js';
import { findFaults } from '../drain/faults.js';
import type { Measurement } from '../drain/measure.js';
import { BOND_MODES, SET_UP_NAMES } from '../drain/set-ups.js';
import { withVmFixture } from './fixture.js';

beforeAll(async () => void (await compileProber()));

it.concurrent.for(BOND_MODES)(
  'on Linux 6.1 and a bond in mode %s, a drain does no harm, keeps the flows that it can, and counts them',
  // The machine's own time limits end a stuck run sooner, and with a better message.
  { timeout: 3 * 3_600_000 },
  (bond, { expect }) =>
    withVmFixture('6.1', async (fixture) => {
      const machine = await fixture.boot('guest');
      for (const name of SET_UP_NAMES) {
        const output = await machine.runOrThrow(`node dist/test/vm/guest/drain.js '${name}' ${bond}`);
        const measurement = JSON.parse(output.trimEnd().split('\n').at(-1)!) as Measurement;
        const faults = findFaults(name, measurement);
        fixture.report(`${bond}: ${faults.length === 0 ? `${name}: no fault` : faults.join('\n')}`);
        expect.soft(faults, faults[0]).toEqual([]);
      }
    }),
);
