/** Simulates pauses and power losses, at each phase of the heartbeat, with the timing that is generated on a virtual machine. */
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { toleratePauses } from '../../../src/cli/setup/pause-tolerance.js';
import { ConfigEditor } from '../../../src/config/editor.js';
import { start, VIP, type Kind } from '../../core/membership/simulated-cluster.js';

const PHASES_MS = [0, 25, 50, 75, 100, 125, 150, 175];

async function startAtPhase(kind: Kind, phaseMs: number) {
  const file = new ConfigEditor('cluster: shop\n');
  toleratePauses(file, 'virtual-machine');
  const { timing } = parse(file.text()) as { timing: Record<string, string> };
  const cluster = await start(kind, {}, { timing });
  await cluster.wait(5 + phaseMs / 1000);
  return cluster;
}

describe.each<Kind>(['quorum: none', 'etcd'])('a pair with %s', (kind) => {
  test.each([[['alpha']], [['beta']], [['alpha', 'beta']]])('keeps serving while %j pause for 2.5 s', async (nodes) => {
    const { lab, inject, wait, outages } = await startAtPhase(kind, 0);
    for (const phaseMs of PHASES_MS) {
      for (const node of nodes) await inject(`freeze-for ${node} 2500ms`);
      await wait(4 + phaseMs / 1000);
      expect(lab.currentOwner(VIP)).toBe('beta');
    }
    expect(outages()).toEqual([]);
  });

  test('fails over within 3.3 s of a power loss', async () => {
    for (const phaseMs of PHASES_MS) {
      const { lab, inject, wait } = await startAtPhase(kind, phaseMs);
      await inject('power-off beta');
      await wait(3.3);
      expect(lab.currentOwner(VIP)).toBe('alpha');
    }
  });
});
