/** Tests what the commands and the web console say about the links of a whole cluster, mostly one without packages. */

import { expect, test } from 'vitest';
import { statusText } from '../../src/cli/output/status-text.js';
import { faultList } from '../../src/companion/console/view/connectivity.js';
import { currentConditions } from '../../src/companion/notify/conditions.js';
import type { NodeStatus } from '../../src/core/status.js';
import { buildStatusDocument } from '../../src/render/status-document.js';
import { heartbeatPathTable } from '../../src/render/text/cluster-text.js';
import { ansiColors, noColors } from '../../src/render/text/colors.js';
import { connectivityByNetwork } from '../../src/render/text/connectivity.js';
import { hostTable } from '../../src/render/text/host-table.js';
import { linksText } from '../../src/render/text/links-text.js';
import { connectivityText } from '../../src/render/text/matrix-text.js';
import { networkDetailText } from '../../src/render/text/network-text.js';
import { visibleWidth } from '../../src/render/text/table.js';
import { buildLab, startLab } from '../kit/simulator.js';
import { takeSteps } from '../render/diagnosis/outages.js';
import { daemonOf, monitorLayout, type MonitorLayout } from './monitor-lab.js';

const PAIR = ['alpha', 'beta'];

async function statusesAfter(layout: MonitorLayout, steps: string[]): Promise<Record<string, NodeStatus>> {
  const lab = await startLab(monitorLayout(layout));
  await takeSteps(lab, ['wait 10', ...steps]);
  const statuses: Record<string, NodeStatus> = {};
  for (const host of lab.network.daemons.keys()) {
    const status = await lab.status(host);
    if (status) statuses[host] = structuredClone(status);
  }
  return statuses;
}

/** Returns the rows of the table without the round-trip times, with a bar between the cells. */
function rowsOf(status: NodeStatus): string[] {
  const [, ...rows] = hostTable(status, noColors, Infinity);
  return rows.map((row) => row.replace(/ +[\d.]+ ms/g, '').replace(/ {2,}/g, ' | '));
}

const textOf = (status: NodeStatus): string => statusText(daemonOf(status), noColors).join('\n');
const flat = (lines: readonly string[]): string => lines.join(' ').replace(/ +/g, ' ');
const working = (host: string): string => `${host} | online | eth0 up | eth1 up`;

/** Simulated interfaces have no link details, which is where a peer reports the interface that it uses. */
function reportStandbyInUse({ peers }: NodeStatus): void {
  peers.find(({ node }) => node === 'alpha')!.links = { eth0: {}, spare0: { isActive: true } };
}

test('a healthy monitor shows every host, with the round-trip times to the others', async () => {
  const { gamma } = await statusesAfter({ hosts: ['alpha', 'beta', 'gamma'] }, []);
  expect(textOf(gamma!)).toMatchInlineSnapshot(`
    "HEALTHY   All 12 paths between 3 hosts work.

    HOST   STATE   NET1              NET2
    alpha  online  eth0 up  0.06 ms  eth1 up  0.06 ms
    beta   online  eth0 up  0.06 ms  eth1 up  0.06 ms
    gamma  online  eth0 up           eth1 up"
  `);
  expect(networkDetailText('net2', gamma!, noColors)[0]).toBe('Network net2 is up, with 6 working paths.');
});

interface FaultCase {
  why: string;
  layout?: MonitorLayout;
  steps: string[];
  /** What every running host shows, in the order of the hosts. */
  rows: (string | RegExp)[];
  /** The network with the fault, and the last words of `links --matrix`. */
  net: string;
  verdict: RegExp;
}

test.each<FaultCase>([
  {
    why: 'a pulled cable marks only its own interface',
    steps: ['cut alpha.eth0', 'wait 10'],
    rows: ['alpha | online | eth0 down (no carrier) | eth1 up', ...['beta', 'gamma', 'delta'].map(working)],
    net: 'net1',
    verdict: /On network net1, alpha\/eth0 can neither send nor receive\. Check [^.]*\.$/,
  },
  {
    why: 'a one-way loss is shown at its sender',
    steps: ['loss 10% alpha.eth0 out', 'wait 40'],
    rows: [/^alpha \| online \| eth0 loses [\d.]+% \| eth1 up$/, ...['beta', 'gamma', 'delta'].map(working)],
    net: 'net1',
    verdict: /On network net1, alpha\/eth0 loses [\d.]+% of the frames that it sends\. Check [^.]*\.$/,
  },
  {
    why: 'a dead trunk blames no interface, not even on the side without the router',
    steps: ['trunk a1-b1', 'wait 15'],
    rows: [
      ...['alpha', 'beta'].map((host) => `${host} | online | eth0 split from delta, gamma | eth1 up`),
      ...['gamma', 'delta'].map((host) => `${host} | online | eth0 split from alpha, beta | eth1 up`),
    ],
    net: 'net1',
    verdict: /net1 is split: alpha and beta cannot reach delta and gamma\. Check the trunk between their switches\.$/,
  },
  {
    why: 'the last report of a dead host is not shown',
    steps: ['power-off delta', 'wait 10'],
    rows: [...['alpha', 'beta', 'gamma'].map(working), 'delta | offline | eth0 unknown | eth1 unknown'],
    net: 'net2',
    verdict: /delta is offline\. Check [^.]*\.$/,
  },
  {
    why: 'two hosts without a ping target cannot tell which end loses frames',
    layout: { hosts: PAIR },
    steps: ['loss 10% alpha.eth1 out', 'wait 60'],
    rows: [/^alpha .* eth1 loses [\d.]+% to beta$/, /^beta .* eth1 loses [\d.]+% from alpha$/],
    net: 'net2',
    verdict: /On network net2, [\d.]+% of the frames from alpha\/eth1 to beta\/eth1 are lost\. [^.]*\.$/,
  },
])('$why', async ({ layout = {}, steps, rows, net, verdict }) => {
  const statuses = Object.values(await statusesAfter(layout, steps));
  expect(statuses.length).toBeGreaterThan(1);
  for (const status of statuses) {
    const daemon = daemonOf(status);
    const matrices = connectivityByNetwork(daemon);
    expect(rowsOf(status)).toEqual(
      rows.map((row): unknown => (typeof row === 'string' ? row : expect.stringMatching(row))),
    );
    expect(flat(connectivityText(status, matrices, noColors))).toMatch(verdict);
    const why = networkDetailText(net, status, noColors);
    expect(flat(why.slice(0, why.indexOf('')))).toMatch(verdict);
    const links = [...linksText(daemon, noColors), ...heartbeatPathTable(status.paths, status, noColors)];
    expect(flat(links)).not.toMatch(/cannot exchange heartbeats|down rerouted|sends poll frames/);
    const culprits = faultList(status, matrices).source;
    expect(culprits.match(/class="culprit"/g)).toHaveLength(1);
    const { problems, alarms } = buildStatusDocument(daemon, 0);
    const advice = [...problems, ...alarms, ...currentConditions(status)].flatMap((it): unknown[] => Object.values(it));
    const said = [textOf(status), ...links, culprits, ...advice.filter((it) => typeof it === 'string')];
    expect(textOf(status)).toMatch(/^(WARNING|CRITICAL)/);
    expect(flat(said)).not.toMatch(/client|package|tie-breaker|quorum|Related: alarm/i);
  }
});

test('a host that lacks a network shows what the others report about it, and claims no path there', async () => {
  const { alpha, beta } = await statusesAfter({ lacksLast: 'alpha' }, []);
  const rows = ['alpha | online | eth0 up | -', ...['beta', 'gamma', 'delta'].map(working)];
  expect([rowsOf(alpha!), rowsOf(beta!)]).toEqual([rows, rows]);
  expect(textOf(alpha!)).toMatch(/^HEALTHY +All 12 paths between 4 hosts work\. alpha is not on net2/);
});

test('nothing is claimed about a host that has never been heard', async () => {
  const lab = await buildLab(monitorLayout());
  for (const host of ['alpha', 'beta', 'gamma']) await lab.startDaemon(host);
  lab.begin();
  await takeSteps(lab, ['wait 15']);
  const status = (await lab.status('alpha'))!;
  expect(rowsOf(status).at(-1)).toMatch(/^delta \| (unknown|offline) \| eth0 unknown \| eth1 unknown$/);
  expect(connectivityText(status, connectivityByNetwork(daemonOf(status)), noColors).at(-1)).toContain('delta');
});

test('a standby interface in use shares the cell with the primary that it replaces', async () => {
  const { alpha, beta } = await statusesAfter({ hasStandby: 'alpha' }, ['cut alpha.eth0', 'wait 10']);
  reportStandbyInUse(beta!);
  const row = 'alpha | online | spare0 in use, eth0 down (no carrier) | eth1 up';
  expect([rowsOf(alpha!)[0], rowsOf(beta!)[0]]).toEqual([row, row]);
});

test('with packages, the status names the interface that an online peer uses, and says whose tables it shows', async () => {
  const packages = { web: { nodes: PAIR, resources: [{ address: '10.71.0.100', net: 'net1' }] } };
  const { alpha, beta } = await statusesAfter({ hasStandby: 'alpha', packages }, ['cut alpha.eth0', 'wait 10']);
  const sentence = 'alpha now uses its standby interface spare0 on network net1.';
  reportStandbyInUse(beta!);
  expect(textOf(beta!)).toContain(`Interface eth0 on alpha is down (no carrier). ${sentence}`);
  expect(textOf(beta!)).toMatch(/^Interfaces of beta \(this node\):\n.*^Networks of beta \(this node\):\n/ms);
  expect(textOf(alpha!)).toMatch(/spare0 +standby +up .* in use/);
  const peer = beta!.peers.find(({ node }) => node === 'alpha')!;
  peer.nicHealth!['eth0'] = { health: 'up' };
  expect(textOf(beta!).split('\n')).toContain(sentence);
  peer.health = 'lost';
  expect(textOf(beta!)).not.toContain('spare0');
});

test.each<{ why: string; layout: MonitorLayout; tables: number }>([
  { why: 'four networks', layout: { networks: 4 }, tables: 1 },
  { why: 'four networks with usual names', layout: { networks: 4, nicPrefix: 'enp1s0f' }, tables: 1 },
  { why: 'six networks with long names', layout: { networks: 6, nicPrefix: 'enp129s0f0np' }, tables: 2 },
])('the status of $why fits 100 columns, with a fault', async ({ layout, tables }) => {
  const nic = `${layout.nicPrefix ?? 'eth'}0`;
  const { beta } = await statusesAfter(layout, [`cut alpha.${nic}`, 'wait 8']);
  const lines = statusText(daemonOf(beta!), ansiColors);
  expect(Math.max(...lines.map(visibleWidth))).toBeLessThanOrEqual(100);
  expect(lines.filter((line) => line.includes('HOST'))).toHaveLength(tables);
  expect(textOf(beta!)).toContain(`${nic} down (no carrier)`);
  expect(textOf(beta!)).toContain(`NET${layout.networks}`);
  expect(Math.max(...hostTable(beta!, ansiColors, 40).map(visibleWidth))).toBeLessThanOrEqual(40);
});
