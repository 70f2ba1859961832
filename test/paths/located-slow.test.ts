/** Runs the cells in the simulator, which can watch every node at every second. */

import { expect, test } from 'vitest';
import { parseFault } from '../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../drivers/simulator/lab.js';
import { liveView } from '../../src/companion/console/view/live.js';
import type { LinkFaultStatus } from '../../src/core/reporting/link-status.js';
import { PathSampler, SAMPLE_EACH_MS } from '../../src/daemon/link-history/sampler.js';
import { diagnose } from '../../src/render/diagnosis/diagnose.js';
import { eventSentence } from '../../src/render/events/sentence.js';
import { snapshotOf } from '../companion/console/simulated-page.js';
import { startLabAtOnce } from '../kit/simulator.js';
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
  const switches = Object.entries(HOSTS_BY_SWITCH).map(
    ([name, hosts]) => [name, hosts.map((host) => `${host}.eth0`)] as const,
  );
  const lab = await startLabAtOnce(monitorScenario({ switches: Object.fromEntries(switches) }), { seed: 1 });
  await lab.runUntil(8000);
  lab.begin();
  return lab;
}

const faultsOn = async (lab: SimulatorLab, host: string): Promise<LinkFaultStatus[]> =>
  (await lab.status(host))!.nets[0]!.quality.faults;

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
      for (const parts of partsNamed(faults)) {
        if (parts !== null) expect(parts, `${host} at ${lab.now()} ms: ${JSON.stringify(faults)}`).toContain(cell.part);
      }
    }
  }
  const seen = { faults: await faultsOn(lab, OBSERVER), problems: await problemsOn(lab, OBSERVER) };
  expect(await isReported(), JSON.stringify(seen)).toBe(true);
  const { regions } = liveView(snapshotOf(lab.clusterOf(OBSERVER), (await lab.status(OBSERVER))!), false, []);
  expect(/class="culprit".*/s.exec(regions.drawing)?.[0]).toMatch(cell.culprit);
}

for (const cell of CELLS) {
  test(
    `S26: ${cell.title} is named within 30 s, and no node blames another part`,
    { ...(cell.state === 'lossy' && { tags: 'release' }) },
    () => checkCell(cell),
  );
}

test.each([
  [1, ['delay 40ms middle-right']],
  [2, ['delay 40ms h1.eth0', 'delay 40ms middle-right']],
])('the alarms of all nodes are one problem only if one place is slow (%i: %j)', async (places, faults) => {
  const lab = await startMonitor();
  for (const fault of faults) await lab.injectFault(parseFault(fault));
  await lab.runUntil(NAMED_WITHIN_MS);
  const [own, ...others] = await Promise.all(HOSTS.map(async (host) => (await lab.status(host))!));
  const problems = diagnose(own!, others);
  expect(problems.flatMap((it) => [it, ...it.related])).toHaveLength(HOSTS.length + places - 1);
  expect(problems.length > 1).toBe(places > 1);
});

test('a router that limits pings raises no alarm', async () => {
  const lab = await startMonitor();
  await lab.injectFault(parseFault('limit-pings router 10'));
  await lab.runUntil(NAMED_WITHIN_MS);
  expect(lab.journal().filter(({ cause }) => cause === 'target-missed')).not.toEqual([]);
  expect(lab.journal().filter(({ event }) => event === 'alarm-raised')).toEqual([]);
  for (const host of HOSTS) expect(await faultsOn(lab, host)).toEqual([]);
});

test('the event log and the history of every node keep a cut trunk after its repair', async () => {
  const lab = await startMonitor();
  const samplers = new Map(HOSTS.map((host) => [host, new PathSampler()]));
  const lossy = new Set<string>();
  const sampleFor = async (ms: number): Promise<void> => {
    for (const end = lab.now() + ms; lab.now() < end;) {
      await lab.runUntil(lab.now() + SAMPLE_EACH_MS);
      for (const [host, sampler] of samplers) {
        for (const { from, to, point } of sampler.sample((await lab.status(host))!, lab.now())) {
          if (point.lossRatio > 0) lossy.add(`${host}: ${from} ${to}`);
        }
      }
    }
  };
  await sampleFor(SAMPLE_EACH_MS);
  const trunk = parseFault('trunk middle-right');
  await lab.injectFault(trunk);
  await sampleFor(40_000);
  await lab.clearFault(trunk);
  await sampleFor(15_000);

  const isRight = (end: string): boolean => HOSTS_BY_SWITCH.right.includes(end.split('/')[0]!);
  const crossesTrunk = (path: string): boolean => new Set(path.split(' ').slice(1).map(isRight)).size === 2;
  expect([...lossy].filter((path) => !crossesTrunk(path))).toEqual([]);
  expect(lossy).toContain('h1: h5/eth0 h1/eth0');
  const logged = lab.journal().filter(({ event }) => event === 'paths-dead');
  expect(logged.map(({ node }) => node).sort()).toEqual(HOSTS);
  for (const entry of logged) expect(eventSentence(entry)).toMatch(/trunk between.*right|right.*trunk/);
});

test('a node that loses power is not logged as a dead part of the network', async () => {
  const lab = await startMonitor();
  await lab.injectFault(parseFault('power-off h3'));
  await lab.runUntil(NAMED_WITHIN_MS);
  expect(await faultsOn(lab, OBSERVER)).toMatchObject([{ state: 'dead' }]);
  expect(lab.journal().filter(({ event }) => event === 'paths-dead')).toEqual([]);
});
