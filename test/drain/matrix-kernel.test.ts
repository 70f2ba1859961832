/**
 * Compares a drain with a plain move on each host set-up, for each kind of client and both address families.
 *
 * In CI, test/daemon/relayed-move-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { describe, expect, it } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { findFaults } from './faults.js';
import { measureMove } from './measure.js';
import { SET_UP_NAMES } from './set-ups.js';

const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`a drain between real daemons ${reason ?? ''}`, { timeout: 180_000 }, () => {
  // The labs run one at a time. Each has nine Node processes, and together they would starve each other on two cores.
  it.each(SET_UP_NAMES)('%s: it does no harm, keeps the flows that it can, and counts them', async (name) => {
    expect(findFaults(name, await measureMove(name))).toEqual([]);
  });
});
