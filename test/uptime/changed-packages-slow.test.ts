/** Tests that the uptime watcher examines only the packages that may have changed, and misses nothing by doing so. */

import { expect, test } from 'vitest';
import { parseFault } from '../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../drivers/simulator/lab.js';
import { memoizeByObject } from '../../src/base/computed-once.js';
import type { Action } from '../../src/core/action.js';
import type { Node } from '../../src/core/node.js';
import { ChangedPackageTracker } from '../../src/uptime/changed-packages.js';
import type { AvailabilityChangeEntry } from '../../src/uptime/service.js';
import { PackageAvailabilityLogger } from '../../src/uptime/watch.js';
import { makeDrillScenario, NODES, PACKAGE_WITH_PROGRAM } from '../companion/drill/network.js';
import { buildLab } from '../kit/simulator.js';

/** An event that makes the watcher examine every package. */
const GENERAL_EVENT: Action = { kind: 'journal', entry: { at: 0, event: 'alarm-raised', cause: 'node-lost' } };

test('the watcher skips unchanged packages, and logs the same entries as when it examines all of them', async () => {
  const observers = memoizeByObject((node: Node) => ({
    selective: new PackageAvailabilityLogger(node),
    exhaustive: new PackageAvailabilityLogger(node),
    tracker: new ChangedPackageTracker(node),
  }));
  const actual: AvailabilityChangeEntry[] = [];
  const expected: AvailabilityChangeEntry[] = [];
  const afterChecks: (string[] | 'all')[] = [];
  const lab: SimulatorLab = await buildLab(
    makeDrillScenario({ ...PACKAGE_WITH_PROGRAM, checks: [{ file: '/lab/ready', every: '500ms' }] }),
    {
      stepped: (name, input, actions, node) => {
        const now = lab.network.daemons.get(name)!.now();
        const { selective, exhaustive, tracker } = observers(node);
        actual.push(...selective.observeStep(now, input, actions));
        expected.push(...exhaustive.observeStep(now, input, [...actions, GENERAL_EVENT]));
        tracker.read(actions);
        const changed = tracker.take(now, input, false);
        if (input.kind === 'check-answered' && actions.length === 0) afterChecks.push(changed);
      },
    },
  );
  for (const node of NODES) await lab.startDaemon(node);
  for (const fault of ['cut alpha.eth0', 'service-off alpha web', 'power-off beta', 'power-off alpha']) {
    await lab.runUntil(lab.now() + 3000);
    await lab.injectFault(parseFault(fault));
  }
  await lab.runUntil(lab.now() + 9000);
  expect(expected.map(({ cause }) => cause)).toEqual(
    expect.arrayContaining(['local-switch', 'check-failed', 'no-quorum']),
  );
  expect(actual).toEqual(expected);
  expect(afterChecks.length).toBeGreaterThan(0);
  expect(afterChecks.flat()).toEqual([]);
});
