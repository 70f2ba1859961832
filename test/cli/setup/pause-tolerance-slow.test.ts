/** Simulates pauses and power losses, at each phase of the heartbeat, with the timing that is generated on a virtual machine. */

import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { pauseTolerantTiming, setTimingIfMissing } from '../../../src/cli/setup/pause-tolerance.js';
import { ConfigEditor } from '../../../src/config/editor.js';
import { start, VIP, type Kind } from '../../core/membership/simulated-cluster.js';

const PHASES_MS = Array.from({ length: 16 }, (_, i) => 25 * i);

async function startAtPhase(kind: Kind, isFrugal: boolean, phaseMs: number) {
  const file = new ConfigEditor('cluster: shop\n');
  setTimingIfMissing(file, pauseTolerantTiming('virtual-machine', isFrugal));
  const { timing } = parse(file.text()) as { timing: Record<string, string> };
  const cluster = await start(kind, {}, { timing });
  await cluster.wait(5 + phaseMs / 1000);
  return cluster;
}

describe.each<[Kind, boolean]>([
  ['quorum: none', false],
  ['quorum: none', true],
  ['etcd', false],
  ['etcd', true],
])('a pair with %s (frugal timing: %s)', (kind, isFrugal) => {
  test.each([[['alpha']], [['beta']], [['alpha', 'beta']]])('keeps serving while %j pause for 2.5 s', async (nodes) => {
    const { lab, inject, wait, outages } = await startAtPhase(kind, isFrugal, 0);
    for (const phaseMs of PHASES_MS) {
      for (const node of nodes) await inject(`freeze-for ${node} 2500ms`);
      await wait(4 + phaseMs / 1000);
      expect(lab.currentOwner(VIP)).toBe('beta');
    }
    expect(outages()).toEqual([]);
  });

  test('fails over within 3.3 s of a power loss', async () => {
    for (const phaseMs of PHASES_MS) {
      const { lab, inject, wait } = await startAtPhase(kind, isFrugal, phaseMs);
      await inject('power-off beta');
      await wait(3.3);
      expect(lab.currentOwner(VIP)).toBe('alpha');
    }
  });
});
