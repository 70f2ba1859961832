/** Runs the cells in the simulator, which can watch every node at every second. */
import { expect, onTestFinished, test } from 'vitest';
import { parseFault } from '../../drivers/scenario/fault.js';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { liveView } from '../../src/companion/console/view/live.js';
import type { LinkFaultStatus } from '../../src/core/link-status.js';
import { diagnose } from '../../src/render/diagnosis/diagnose.js';
import { snapshotOf } from '../companion/console/simulated-page.js';
import {
  CELLS,
  HOSTS,
  HOSTS_BY_SWITCH,
  isNamed,
  monitorScenario,
  NAMED_WITHIN_MS,
  OBSERVER,
  partsNamed,
  type Cell,
} from './cells.js';

async function startMonitor(): Promise<SimulatorLab> {
  const lab = new SimulatorLab({ seed: 1 });
  onTestFinished(() => lab.destroy());
  const switches = Object.entries(HOSTS_BY_SWITCH).map(
    ([name, hosts]) => [name, hosts.map((host) => `${host}.eth0`)] as const,
  );
  await lab.build(monitorScenario({ switches: Object.fromEntries(switches) }));
  for (const daemon of lab.network.daemons.values()) daemon.start();
  lab.begin();
  await lab.runUntil(8000);
  lab.begin();
  return lab;
}

const faultsOn = async (lab: SimulatorLab, host: string): Promise<LinkFaultStatus[]> =>
  (await lab.status(host))!.nets[0]!.quality!.faults;

const problemsOn = async (lab: SimulatorLab, host: string): Promise<string> =>
  diagnose((await lab.status(host))!)
    .map(({ text, action }) => `${text} ${action}`)
    .join('\n');

async function checkCell(cell: Cell): Promise<void> {
  const lab = await startMonitor();
  for (const fault of cell.faults) await lab.injectFault(parseFault(fault));
  const isReported = async (): Promise<boolean> =>
    isNamed(cell, await faultsOn(lab, OBSERVER)) && cell.mention.test(await problemsOn(lab, OBSERVER));
  while (lab.now() < NAMED_WITHIN_MS && !(await isReported())) {
    await lab.runUntil(lab.now() + 1000);
    for (const host of HOSTS) {
      const faults = await faultsOn(lab, host);
      for (const parts of partsNamed(faults))
        if (parts !== null) expect(parts, `${host} at ${lab.now()} ms: ${JSON.stringify(faults)}`).toContain(cell.part);
    }
  }
  const seen = { faults: await faultsOn(lab, OBSERVER), problems: await problemsOn(lab, OBSERVER) };
  expect(await isReported(), JSON.stringify(seen)).toBe(true);
  const { regions } = liveView(snapshotOf(lab.clusterOf(OBSERVER), (await lab.status(OBSERVER))!), false, []);
  expect(/class="culprit".*/s.exec(regions.drawing)?.[0]).toMatch(cell.mention);
}

for (const cell of CELLS)
  test(
    `S26: ${cell.title} is named within 30 s, and no node blames another part`,
    { timeout: 300_000, ...(cell.state === 'lossy' && { tags: 'release' }) },
    () => checkCell(cell),
  );

test.each([
  [1, ['delay 40ms middle-right']],
  [2, ['delay 40ms h1.eth0', 'delay 40ms middle-right']],
])('the alarms of all nodes are one problem only if one place is slow (%i: %j)', async (places, faults) => {
  const lab = await startMonitor();
  for (const fault of faults) await lab.injectFault(parseFault(fault));
  await lab.runUntil(NAMED_WITHIN_MS);
  const [own, ...others] = await Promise.all(HOSTS.map(async (host) => (await lab.status(host))!));
  const problems = diagnose(own!, others);
  expect(problems.flatMap((it) => [it, ...it.related])).toHaveLength(HOSTS.length);
  expect(problems.length > 1).toBe(places > 1);
});

test('a router that limits pings raises no alarm', { timeout: 120_000 }, async () => {
  const lab = await startMonitor();
  await lab.injectFault(parseFault('limit-pings router 10'));
  await lab.runUntil(NAMED_WITHIN_MS);
  expect(lab.journal().filter(({ cause }) => cause === 'target-missed')).not.toEqual([]);
  expect(lab.journal().filter(({ event }) => event === 'alarm-raised')).toEqual([]);
  for (const host of HOSTS) expect(await faultsOn(lab, host)).toEqual([]);
});
