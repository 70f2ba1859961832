/** Compares a drain with a plain move on each host set-up, for each kind of client and both address families. */
import { beforeAll, describe, expect, it } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { compileProber } from '../../drivers/namespaces/prober.js';
import { findFaults } from './faults.js';
import { measureMove, type Measurement } from './measure.js';
import { SET_UP_NAMES, type SetUpName } from './set-ups.js';

const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`a drain between real daemons ${reason ?? ''}`, () => {
  const measurements = new Map<SetUpName, Promise<Measurement>>();

  // The labs spend most of their time waiting, so they run side by side.
  beforeAll(async () => {
    await compileProber();
    for (const name of SET_UP_NAMES) measurements.set(name, measureMove(name));
    await Promise.allSettled(measurements.values());
  }, 240_000);

  it.each(SET_UP_NAMES)('%s: it does no harm, keeps the flows that it can, and counts them', async (name) => {
    expect(findFaults(name, await measurements.get(name)!)).toEqual([]);
  });
});
