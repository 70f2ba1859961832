/** Checks that the link history and the event log report the faults of a new cluster, and nothing else. */

import { expect, test } from 'vitest';
import { parseFault } from '../../drivers/scenario/fault.js';
import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../drivers/simulator/lab.js';
import { PEER_START_MS } from '../../src/core/health/quality/starting-peers.js';
import { PathSampler } from '../../src/daemon/link-history/sampler.js';
import { eventSentence } from '../../src/render/events/sentence.js';
import { buildLab, startLab } from '../kit/simulator.js';

const HOSTS = ['alpha', 'beta', 'gamma'];
const FRUGAL = { nodeTimeout: '3100ms', heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' };

const nodes = (count: number): object =>
  Object.fromEntries(
    HOSTS.slice(0, count).map((host, i) => [
      host,
      {
        front: { primary: 'eth0', address: `10.77.0.${i + 1}/24` },
        back: { primary: 'eth1', address: `10.88.0.${i + 1}/24` },
      },
    ]),
  );

const withPackage = (count: number): object => ({
  ...(count < 3 && { quorum: 'none' }),
  packages: { vip: { nodes: HOSTS.slice(0, count), resources: [{ address: '10.77.0.100', net: 'front' }] } },
});

function scenario(count: number, cluster: object, more: object = {}): Scenario {
  const parsed = scenarioSchema.parse({
    title: 'a new cluster',
    topology: {
      switches: ['front', 'back'],
      nodes: Object.fromEntries(HOSTS.slice(0, count).map((host) => [host, { eth0: 'front', eth1: 'back' }])),
      clients: { router: { switch: 'front', addresses: ['10.77.0.254/24'] } },
    },
    cluster: {
      nets: { front: { heartbeat: 'public', targets: ['10.77.0.254'] }, back: { heartbeat: 'public' } },
      nodes: nodes(count),
      ...cluster,
    },
    ...more,
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'first-report' };
}

/** Returns the paths with loss in any node's history. It samples much more often than batond, so that no instant escapes. */
async function recordedLosses(lab: SimulatorLab, forMs: number): Promise<string[]> {
  const samplers = [...lab.network.daemons].map(([host, daemon]) => ({ host, daemon, sampler: new PathSampler() }));
  const lossy = new Set<string>();
  let samples = 0;
  for (const end = lab.now() + forMs; lab.now() < end;) {
    await lab.runUntil(lab.now() + 100);
    for (const { host, daemon, sampler } of samplers) {
      const table = daemon.pathTable();
      for (const { from, to, point } of table === null ? [] : sampler.sample(table, lab.now())) {
        samples++;
        if (point.lossRatio > 0) lossy.add(`${host}: ${from} ${to}`);
      }
    }
  }
  expect(samples).toBeGreaterThan(0);
  return [...lossy];
}

/** Starts all hosts but the last, whose file already lists it. */
async function startOthers(count: number, cluster: (count: number) => object): Promise<SimulatorLab> {
  const [before, joined] = [count - 1, count].map((it) => ({ ...cluster(it), nodes: nodes(it) }));
  const lab = await buildLab(scenario(count, before!, { differs: { [HOSTS[count - 1]!]: joined }, files: { joined } }));
  for (const host of HOSTS.slice(0, count - 1)) await lab.startDaemon(host);
  lab.begin();
  await lab.runUntil(8000);
  return lab;
}

/** Also applies the configuration that adds the last host, as `baton join` does. */
async function beginJoin(count: number, cluster: (count: number) => object): Promise<SimulatorLab> {
  const lab = await startOthers(count, cluster);
  expect(await lab.runCommand('alpha', ['apply', 'joined'])).toMatchObject({ code: 0 });
  return lab;
}

const sentences = (lab: SimulatorLab, cause: string): string[] =>
  lab.journal().flatMap((entry) => (entry.cause === cause ? eventSentence(entry) : []));

test.each([
  { why: 'the quick start', count: 2, cluster: withPackage },
  { why: 'the second host of a monitor', count: 2, cluster: () => ({ timing: FRUGAL }) },
  { why: 'the third host of a monitor', count: 3, cluster: () => ({ timing: FRUGAL }) },
])('a node that starts 30 s after it was added leaves no fault behind: $why', async ({ count, cluster }) => {
  const lab = await beginJoin(count, cluster);
  expect(await recordedLosses(lab, 30_000)).toEqual([]);
  lab.network.daemons.get(HOSTS[count - 1]!)!.start();
  expect(await recordedLosses(lab, 15_000)).toEqual([]);
  expect((await lab.status('alpha'))!.peers.map(({ health }) => health)).toEqual(Array(count - 1).fill('alive'));
  const all = lab.journal().map(eventSentence);
  expect(all.filter((text) => /no quorum|may also have|is down|offline/.test(text))).toEqual([]);
});

test.each([2, 3])('host %i of a monitor records no loss while it waits to be added', async (count) => {
  const lab = await startOthers(count, () => ({}));
  await lab.startDaemon(HOSTS[count - 1]!);
  expect(await recordedLosses(lab, 30_000)).toEqual([]);
  lab.startCommand('alpha', ['apply', 'joined']);
  expect(await recordedLosses(lab, 10_000)).toEqual([]);
  expect((await lab.status('alpha'))!.peers.map(({ health }) => health)).toEqual(Array(count - 1).fill('alive'));
});

test('a node that was added and never starts is recorded in the end', async () => {
  const lab = await beginJoin(2, () => ({}));
  await lab.runUntil(lab.now() + PEER_START_MS);
  expect(await recordedLosses(lab, 2000)).toContain('alpha: beta/eth0 alpha/eth0');
});

test('the restarts that turn a monitor into a cluster leave no loss behind', async () => {
  const lab = await startLab(scenario(3, {}, { files: { serving: withPackage(3) } }));
  await lab.runUntil(8000);
  lab.startCommand('alpha', ['apply', 'serving']);
  expect(await recordedLosses(lab, 20_000)).toEqual([]);
  expect(lab.journal().filter(({ event }) => event === 'node-started')).toHaveLength(6);
});

test.each([
  { why: 'the own cable', faults: ['cut alpha.eth1'], path: 'beta/eth1 alpha/eth1' },
  { why: 'one cable of the peer', faults: ['cut beta.eth1'], path: 'beta/eth1 alpha/eth1' },
  { why: 'every cable of the peer', faults: ['cut beta.eth0', 'cut beta.eth1'], path: 'beta/eth0 alpha/eth0' },
])('a cable that is dead when batond starts is recorded: $why', async ({ faults, path }) => {
  const lab = await buildLab(scenario(2, {}));
  for (const fault of faults) await lab.injectFault(parseFault(fault));
  for (const daemon of lab.network.daemons.values()) daemon.start();
  lab.begin();
  expect(await recordedLosses(lab, 12_000)).toContain(`alpha: ${path}`);
});

test('a dead cable of a joining node is recorded as soon as that node runs', async () => {
  const lab = await beginJoin(2, () => ({}));
  await lab.injectFault(parseFault('cut beta.eth1'));
  await lab.startDaemon('beta');
  expect(await recordedLosses(lab, 5000)).toContain('alpha: beta/eth1 alpha/eth1');
});

test('the announcement after a join is called a precaution, and that after a partition is not', async () => {
  const lab = await beginJoin(2, withPackage);
  await lab.runUntil(lab.now() + 5000);
  await lab.startDaemon('beta');
  await lab.runUntil(lab.now() + 10_000);
  const afterJoin = sentences(lab, 'rival');
  expect(afterJoin).not.toEqual([]);
  for (const text of afterJoin) expect(text).toContain('as a precaution');

  const split = ['drop both beta.eth0', 'drop both beta.eth1'].map((text) => parseFault(text));
  for (const fault of split) await lab.injectFault(fault);
  await lab.runUntil(lab.now() + 10_000);
  for (const fault of split) await lab.clearFault(fault);
  await lab.runUntil(lab.now() + 10_000);
  const afterSplit = sentences(lab, 'rival').slice(afterJoin.length);
  expect(afterSplit).not.toEqual([]);
  for (const text of afterSplit) expect(text).toContain('another node may also have answered');
});

test('a resolved alarm repeats the statement with which it was raised', async () => {
  const lab = await startLab(scenario(2, {}));
  const fault = parseFault('drop both beta.eth1');
  for (let i = 0; i < 8; i++) {
    await lab.runUntil(lab.now() + 3000 + 37 * i);
    await lab.injectFault(fault);
    await lab.runUntil(lab.now() + 6000);
    expect((await lab.status('alpha'))!.alarms.filter((alarm) => 'raisedAs' in alarm)).toEqual([]);
    await lab.clearFault(fault);
  }
  await lab.runUntil(lab.now() + 5000);
  const statements = (code: string): unknown[] =>
    lab
      .journal()
      .filter(({ event, node, cause }) => event === code && node === 'alpha' && cause === 'path-down')
      .map(({ evidence }) => evidence!['statement'] ?? evidence!['text']);
  expect(statements('alarm-raised')).toHaveLength(8);
  expect(statements('alarm-cleared')).toEqual(statements('alarm-raised'));
  const resolved = lab.journal().filter(({ event }) => event === 'alarm-cleared');
  for (const entry of resolved) expect(eventSentence(entry)).not.toMatch(/firewall|Check/);
});
