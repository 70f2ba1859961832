/** In these scenarios baton leaves an outage to the operator, whose command ends it. The status must name that command. */

import { expect, test } from 'vitest';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';

test.each([
  { name: 'port-blocked-on-two-nodes', command: 'baton package move web --to NODE' },
  { name: 'ipv6-disabled-keeps-programs', command: 'baton package move web' },
])('in $name, both nodes advise $command', async ({ name, command }) => {
  const lab = new SimulatorLab();
  const advice: string[] = [];
  const { failures } = await runScenario(loadScenario(name), lab, {
    onLine: ({ what }) => {
      for (const node of what === 'do' ? ['alpha', 'beta'] : []) {
        const { fix, action } = diagnose(lab.network.daemons.get(node)!.status()!)[0]!;
        advice.push(`${fix?.command} ${action}`);
      }
    },
  });
  expect(failures).toEqual([]);
  expect(advice).toEqual([expect.stringContaining(command), expect.stringContaining(command)]);
});
