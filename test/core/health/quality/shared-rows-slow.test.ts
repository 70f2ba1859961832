/** Tests networks with more than nine interfaces, on which heartbeats share the measurements. */

import { describe, expect, test } from 'vitest';
import type { SimulatorLab, SimulatorOptions } from '../../../../drivers/simulator/lab.js';
import { verdictWithoutProblems } from '../../../../src/cli/output/verdict-text.js';
import { MONITOR_TIMING } from '../../../../src/cli/setup/pause-tolerance.js';
import { connectivityView } from '../../../../src/companion/console/view/connectivity.js';
import type { DaemonStatus } from '../../../../src/core/reporting/daemon-status.js';
import { diagnose } from '../../../../src/render/diagnosis/diagnose.js';
import { noColors } from '../../../../src/render/text/colors.js';
import { connectivityByNetwork, hasFault } from '../../../../src/render/text/connectivity.js';
import { connectivityMatrixText, connectivityText } from '../../../../src/render/text/matrix-text.js';
import { generatedMonitor, startRacks } from './racks.js';

type Site = Awaited<ReturnType<typeof startRacks>>;
type StepObserver = NonNullable<SimulatorOptions['stepped']>;

const RELEASE = { tags: 'release', timeout: 1_800_000 };
const twoSwitches = (hostsOnEach: number): string => 'a'.repeat(hostsOnEach) + 'b'.repeat(hostsOnEach);

function alarmEvents(lab: SimulatorLab, event: 'alarm-raised' | 'alarm-cleared'): { node: string; cause: string }[] {
  return lab.journal().flatMap((it) => (it.event === event ? { node: it.node, cause: it.cause } : []));
}

/** Has every interface poll, as `baton links --matrix` does. */
async function matrixOn({ lab, wait, status }: Site, host: string) {
  lab.network.daemons.get(host)!.ask({ ask: 'poll-now' }, () => undefined);
  await wait(0.4);
  const seen = await status(host);
  const matrices = connectivityByNetwork({ status: seen } as DaemonStatus);
  return { matrices, text: connectivityText(seen, matrices, noColors).join('\n') };
}

/** Waits for up to a minute until every host has located the loss. */
async function expectEveryHostToName(
  { lab, names, wait, quality }: Site,
  fault: { kind: string } & Record<string, unknown>,
): Promise<void> {
  const until = lab.now() + 60_000;
  for (const host of names) {
    while (lab.now() < until && (await quality(host)).faults[0]?.kind !== fault.kind) await wait(1);
  }
  await wait(2);
  for (const host of names) expect((await quality(host)).faults, host).toMatchObject([{ state: 'lossy', ...fault }]);
}

async function startWithLossyCable(hosts: number): Promise<Site> {
  const site = await startRacks({ ...generatedMonitor(''), nodes: ['aa', ...'a'.repeat(hosts - 1)] });
  await site.inject('loss 10% h10.eth0 out');
  await expectEveryHostToName(site, { kind: 'interface', nic: 'h10/eth0', direction: 'sends' });
  expect(alarmEvents(site.lab, 'alarm-raised')).toEqual([{ node: 'h10', cause: 'link-degraded' }]);
  return site;
}

test('every host names a lossy cable, even if one has a standby', async () => {
  const [matrix] = (await matrixOn(await startWithLossyCable(11), 'h4')).matrices;
  expect(hasFault(matrix!)).toBe(true);

  const textWith = (moreNics: number): string => {
    const nics = [...matrix!.nics, ...Array.from({ length: moreNics }, (_, i) => `off${i}/eth0`)];
    return connectivityMatrixText({ ...matrix!, nics }, noColors).join('\n');
  };
  expect(textWith(4)).toContain('sender ↓');
  const rows = textWith(5);
  expect(rows.match(/^\w+\/eth\d {2}/gm)).toHaveLength(17);
  expect(rows).toMatch(/^h10\/eth0 +[\d.]+% on 8 of 8 paths +0% /m);
  expect(rows).toMatch(/^h11\/eth0 +0% +[\d.]+% on 1 of 8 paths /m);
  expect(rows).toMatch(/^off0\/eth0 +\. +\. /m);
});

test('the farthest of 18 hosts notices the repair of a cable', RELEASE, async () => {
  const { lab, heal, wait, status, quality } = await startWithLossyCable(18);
  await heal('loss 10% h10.eth0 out');
  while (lab.now() < 180_000 && (await quality('h1')).faults.length > 0) await wait(2);
  expect((await quality('h1')).faults).toEqual([]);
  await wait(10);
  expect(verdictWithoutProblems(await status('h1')).isHealthy).toBe(true);
});

test('the status, the matrix and the console do not present an unmeasured pair as clean', async () => {
  const site = await startRacks(generatedMonitor('a'.repeat(12)));
  await site.wait(11);
  const coverage = 'This node has loss and delay figures for 96 of the 132 paths.';
  expect(verdictWithoutProblems(await site.status())).toEqual({
    isHealthy: true,
    text: `All measured paths work. ${coverage}`,
  });
  const { matrices, text } = await matrixOn(site, 'h1');
  expect(text).toContain(coverage);
  expect([text.match(/\bheard\b/g)?.length, text.match(/\bok\b/g)]).toEqual([132 - 96, null]);
  const page = JSON.stringify(connectivityView(matrices));
  expect([page.match(/>○</g)?.length, page.match(/✓/g)]).toEqual([132 - 96, null]);

  // The rows of a host that has gone do not vouch for its paths.
  await site.inject('power-off h7');
  await site.wait(25);
  const ofH7 = (await site.quality()).paths.filter(({ from, to }) => from === 'h7/eth0' || to === 'h7/eth0');
  expect(new Set(ofH7.map(({ state }) => state))).toEqual(new Set(['dead']));
});

test('nine interfaces share no rows, because they all probe each other', async () => {
  let hasSharedRows = false;
  const stepped: StepObserver = (_name, _input, _actions, { state }) => {
    hasSharedRows ||= state.health.quality?.nets['public']?.sharedRows !== undefined;
  };
  const { wait, status } = await startRacks(generatedMonitor('a'.repeat(9)), { stepped });
  await wait(11);
  expect(verdictWithoutProblems(await status()).text).toBe('All 72 paths between 9 hosts work.');
  expect(hasSharedRows).toBe(false);
});

test(
  'a distant lossy trunk does not hide a cable, and the cable clears no alarm about the trunk',
  RELEASE,
  async () => {
    const { lab, inject, wait, status } = await startRacks({ ...generatedMonitor(twoSwitches(10)), hasTarget: false });
    await inject('loss 5% a-b');
    await wait(12);
    await inject('loss 5% h5.eth0 out');
    await wait(22);
    expect(diagnose(await status('h4')).map(({ title }) => title)).toContain('Interface eth0 on h5 loses frames');
    expect(alarmEvents(lab, 'alarm-raised').map(({ cause }) => cause)).toContain('path-degraded');
    expect(alarmEvents(lab, 'alarm-cleared').map(({ cause }) => cause)).not.toContain('path-degraded');
  },
);

describe('a cluster with packages and standbys acts in the same way without shared rows', () => {
  const hosts = ['h1', 'h2', 'h3', 'h4', 'h5', 'h6', 'h7'];
  const packages = { web: { nodes: hosts, resources: [{ address: '10.77.0.100', net: 'public' }] } };
  /** No row is ever due for a peer that seems to have received it in the far future. */
  const withholdRows: StepObserver = (_name, _input, _actions, { state }) => {
    for (const peer of Object.values(state.health.peers)) peer.rowsSentAt ??= { eth0: 1e12, eth1: 1e12 };
  };

  async function play(faults: readonly string[], options: SimulatorOptions) {
    const racks = {
      nodes: hosts.map((_, i) => (i < 4 ? 'ab' : 'ba')),
      settings: { packages, timing: MONITOR_TIMING.value },
    };
    const { lab, inject, wait, quality } = await startRacks(racks, options);
    await wait(5);
    const measured = (await quality()).paths.length;
    for (const fault of faults) {
      await inject(fault);
      await wait(15);
    }
    const failovers = lab.journal().filter(({ event }) => event === 'switch-done').length;
    const lines = lab.trace().split('\n');
    return { measured, failovers, trace: lines.filter((line) => !/ alarm-(raised|cleared)\b/.test(line)) };
  }

  async function compare(faults: readonly string[]): Promise<void> {
    const shared = await play(faults, {});
    const withheld = await play(faults, { stepped: withholdRows });
    expect(shared.measured).toBeGreaterThan(withheld.measured);
    expect(shared.trace).toEqual(withheld.trace);
    expect(shared.failovers).toBeGreaterThan(0);
  }

  test('if the active cable loses frames', () => compare(['loss 10% h1.eth0 out']));

  test.each([
    [['loss 5% a-b', 'loss 10% h1.eth0 out', 'power-off h1']],
    [['loss 10% h4.eth1', 'cut h1.eth0', 'loss 10% h1.eth1 in']],
    [['small-frames h1.eth0', 'delay 40ms a-b', 'trunk a-b']],
  ])('after %j', RELEASE, compare);
});

test('each of 48 hosts names a cable that loses 5%', RELEASE, async () => {
  const site = await startRacks(generatedMonitor('a'.repeat(48)));
  await site.inject('loss 5% h25.eth0 out');
  await expectEveryHostToName(site, { kind: 'interface', nic: 'h25/eth0' });
});

test('each of 24 hosts names a lossy trunk, and only those that probe across it raise an alarm', RELEASE, async () => {
  const site = await startRacks(generatedMonitor(twoSwitches(12)));
  await site.inject('loss 5% a-b');
  await site.wait(30);
  const nics = site.names.map((host) => `${host}/eth0`);
  await expectEveryHostToName(site, { kind: 'trunk', sides: [nics.slice(0, 12).sort(), nics.slice(12).sort()] });
  const alarmed = new Set(alarmEvents(site.lab, 'alarm-raised').map(({ node }) => node));
  const farFromTrunk = ['h5', 'h6', 'h7', 'h8', 'h17', 'h18', 'h19', 'h20'];
  expect(site.names.filter((host) => !alarmed.has(host))).toEqual(farFromTrunk);
});

test('24 hosts raise no alarm in ten quiet minutes', RELEASE, async () => {
  const { lab, wait, names, status } = await startRacks(generatedMonitor(twoSwitches(12)));
  await wait(600);
  expect(alarmEvents(lab, 'alarm-raised')).toEqual([]);
  for (const host of names) expect(verdictWithoutProblems(await status(host)).text).toContain('192 of the 552');
});
