/**
 * Tests what the web console derives from the status and the event log: the health banner, the history of other nodes
 * and the timeline.
 */

import { beforeAll, describe, expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import type { Cluster } from '../../../src/base/cluster.js';
import { consoleUrls } from '../../../src/companion/console/address.js';
import { EventHistory } from '../../../src/companion/console/event-history.js';
import { lastFailover, type ConsoleSnapshot } from '../../../src/companion/console/snapshot.js';
import { computeHealthBanner } from '../../../src/companion/console/view/banner.js';
import { summarizeEvent } from '../../../src/companion/console/view/event-summary.js';
import { liveView } from '../../../src/companion/console/view/live.js';
import { buildTimelineLaneGroups } from '../../../src/companion/console/view/timeline.js';
import { parseCluster } from '../../../src/config/parse.js';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { timeOfDayAxis } from '../../../src/render/charts/time-axis.js';
import { ansiColors } from '../../../src/render/text/colors.js';
import { eventText } from '../../../src/render/text/events-text.js';
import { inferWiring } from '../../../src/simulation/what-if/wiring.js';
import type { PackagePeriod } from '../../../src/uptime/recent.js';
import { emptyNodeStatus } from '../../cli/bare-status.js';
import { startLab } from '../../kit/simulator.js';
import { consoleScenario, numberedPackageConfig } from './network.js';

const NODES = ['alpha', 'beta', 'gamma'];

function consoleSnapshot(cluster: Cluster, status: NodeStatus): ConsoleSnapshot {
  const daemon = {
    version: '',
    pid: 0,
    uptimeMs: 0,
    lateness: { p99Ms: 0, maxMs: 0 },
    shadow: false,
    inputs: 0,
    status,
  };
  const calm = { ...status, alarms: [], nics: [], nets: [] };
  const accounts = new Map(status.peers.map(({ node }) => [node, { status: { ...calm, node } }]));
  return {
    cluster,
    daemon,
    wallMs: 0,
    wiring: inferWiring(cluster),
    matrices: [],
    accounts,
    attachments: new Map(),
    periods: new Map(),
    failover: null,
  };
}

describe('a series of faults observed from gamma', () => {
  const FAULTS = ['', 'drop in beta.eth1', 'power-off alpha', 'power-off beta'];
  const snapshots: ConsoleSnapshot[] = [];
  const past = new EventHistory();

  beforeAll(async () => {
    const lab = await startLab(consoleScenario(NODES, { packages: { web: numberedPackageConfig(NODES, 0) } }));
    let processed = 0;
    for (const fault of FAULTS) {
      if (fault !== '') await lab.injectFault(parseFault(fault));
      await lab.runUntil(lab.now() + 4000);
      const status = (await lab.status('gamma'))!;
      const journal = lab.journal().filter(({ node }) => node === 'gamma');
      for (const line of journal.slice(processed)) {
        past.addLogLine({ ...line, at: line.at + status.now - lab.now(), time: '2030-01-01T00:00:00Z' });
      }
      processed = journal.length;
      past.addStatusChanges(status);
      snapshots.push(consoleSnapshot(lab.clusterOf('gamma'), status));
    }
  });

  test('the health banner names the most severe problem', () => {
    expect(snapshots.map((one) => computeHealthBanner(one)).map(({ tone, text }) => `${tone}: ${text}`)).toEqual([
      'good: Healthy',
      'warn: Interface eth1 on beta is down',
      'warn: Node alpha is offline',
      'bad: Node gamma has no quorum',
    ]);
  });

  test('the health banner waits for all peers before reporting healthy, and lists stopped packages', () => {
    const [well] = snapshots as [ConsoleSnapshot];
    expect(computeHealthBanner({ ...well, accounts: new Map() })).toMatchObject({
      tone: 'quiet',
      summary: 'Waiting for details from alpha, beta.',
    });
    const { status } = well.daemon;
    const packages = status.packages.map((pkg) => ({ ...pkg, state: 'halted' as const, enabled: false }));
    expect(computeHealthBanner(consoleSnapshot(well.cluster, { ...status, packages })).summary).toBe(
      'There are no alarms or locks. Stopped by an operator: web.',
    );
  });

  test('the health banner for a fault that clients do not notice says which node serves them and what to do', () => {
    const { summary, problems } = computeHealthBanner(snapshots[2]!);
    expect(summary).toMatch(/^Clients are not affected\. web \(10\.77\.0\.100\) is being served by beta\.$/);
    expect(problems.filter(({ alarm }) => alarm?.code === 'node-lost')).toMatchObject([
      {
        severity: 'warning',
        text: expect.stringContaining('alpha') as string,
        action: expect.stringMatching(/\w/) as string,
      },
    ]);
  });

  test('a package that runs but fails its health check is critical in the banner, the tile and its card', () => {
    const { cluster, daemon } = snapshots[0]!;
    const checks = { alpha: { passes: false, fails: 'tcp 80' } };
    const packages = daemon.status.packages.map((pkg) => ({ ...pkg, checks }));
    const { title, regions } = liveView(consoleSnapshot(cluster, { ...daemon.status, packages }), false, []);
    expect(title).toBe('Package web is down · shop');
    expect(regions.verdict).toMatch(
      /banner bad.*Clients cannot reach web.*Critical.*is DOWN.*tcp 80.*<code>baton why web<\/code>/,
    );
    expect(regions.facts).toMatch(/Services up.*?sign bad.*?0 of 1.*?down: web/);
    expect(regions.packages).toContain('is-bad');
  });

  test('a program that has failed on the active node is critical in the console of another node', () => {
    const [well] = snapshots as [ConsoleSnapshot];
    const { status } = well.daemon;
    const programs = [{ name: 'httpd', kind: 'service', state: 'failed', restarts: 0 } as const];
    const packages = status.packages.map((pkg) => ({ ...pkg, programs }));
    const accounts = new Map(well.accounts).set('alpha', { status: { ...status, node: 'alpha', packages } });
    expect(computeHealthBanner({ ...well, accounts })).toMatchObject({ tone: 'bad', text: 'Package web is down' });
  });

  test("the timeline shows the packages and NICs of other nodes, and ends a node's rows when it goes offline", () => {
    const groups = buildTimelineLaneGroups(snapshots.at(-1)!, past.all);
    const lane = (title: string, label: string) =>
      groups.find((one) => one.title === title)!.lanes.find((one) => one.label === label)!.segments;
    expect(
      lane('Packages', 'web')
        .map(({ text }) => text)
        .join(),
    ).toMatch(/^alpha,(unknown,)*beta(,unknown)+$/);
    expect(lane('beta', 'eth1, standby').map(({ text }) => text)).toEqual(['up, standby', 'down (cannot receive)']);
    expect(lane('beta', 'eth0, primary').at(-1)!.toMs).toBe(lane('beta', 'heartbeats').at(-1)!.fromMs);
  });
});

describe('the event history', () => {
  const line = (at: number, second: number, more: Partial<JournalLine> = {}): JournalLine => ({
    at,
    node: 'alpha',
    event: 'output',
    cause: 'start',
    time: new Date(second * 1000).toISOString(),
    ...more,
  });

  test('events from before a reboot are positioned by wall-clock time, and later events ignore clock changes', () => {
    const past = new EventHistory();
    for (const one of [line(900_000, 100), line(5000, 160, { event: 'node-started' }), line(6000, 20)]) {
      past.addLogLine(one);
    }
    expect(past.all.map(({ at }) => at)).toEqual([-55_000, 5000, 6000]);
  });

  test("a node's own NIC event replaces the event inferred from its heartbeats", () => {
    const past = new EventHistory();
    const down = { node: 'beta', event: 'nic-health', nic: 'eth0', to: 'down carrier' } as const;
    const peer = { node: 'beta', health: 'alive', since: 0, nics: { eth0: down.to } } as const;
    past.addStatusChanges({ ...emptyNodeStatus, now: 9000, peers: [peer] });
    past.addPeerEvents('beta', [line(1000, 0, down)], true);
    expect(past.all.filter(({ node }) => node === 'beta').map(({ at }) => at)).toEqual([1000]);
  });

  test.each([
    ['drill', 'failed', 'beta', true],
    ['drill', 'passed', 'beta', false],
    ['copy', 'failed', '', true],
    ['copy', 'refused', '', true],
    ['copy', 'drift', '', true],
    ['copy', 'done', '', false],
    ['notify', 'rejected', '', true],
    ['notify', 'begun-anew', '', true],
    ['notify', 'sent', '', false],
    ['service', 'node-lost', 'down', true],
    ['service', 'placed', 'served', false],
    ['program', 'failed', 'failed', true],
  ] as const)(
    'the console and `baton events` agree on whether to show an event in red (event %s, cause %s, new state "%s", red: %s)',
    (event, cause, to, isRed) => {
      const one = line(0, 0, { event, cause, to });
      const { tone, isMinor } = summarizeEvent(one);
      expect([tone === 'bad' && !isMinor, eventText(one, ansiColors).includes('[31m')]).toEqual([isRed, isRed]);
    },
  );

  test('the console shows the newest move caused by a fault as the last failover, and ignores planned or unobserved moves', () => {
    const period = (from: number, kind: PackagePeriod['kind'], node?: string, cause = ''): PackagePeriod => ({
      kind,
      from,
      to: from + 1,
      node,
      cause,
      observer: 'beta',
    });
    const switched = (at: number, cause: string): JournalLine =>
      line(at, 0, { event: 'switch-done', from: 'eth0', to: 'eth1', cause });
    const web = [
      period(1, 'served', 'alpha', 'first-placement'),
      period(2, 'served', 'beta', 'node-lost'),
      period(3, 'served', 'alpha', 'operator'),
      period(4, 'unknown'),
      period(5, 'served', 'beta', 'node-lost'),
    ];
    const periods = new Map([['web', web]]);
    expect(lastFailover([], new Map([['web', web.slice(0, 1)]]))).toBeNull();
    expect(lastFailover([switched(6, 'operator')], periods)).toEqual({ at: 2, text: 'web: alpha → beta' });
    expect(lastFailover([switched(6, 'carrier')], periods)).toEqual({ at: 6, text: 'alpha: eth0 → eth1' });
  });

  test('the event history stays bounded under a flood and keeps the latest event for each subject', () => {
    const past = new EventHistory();
    for (const to of ['up', 'down carrier']) past.addLogLine(line(0, 0, { event: 'nic-health', nic: 'eth0', to }));
    for (let i = 1; i < 20_000; i++) past.addLogLine(line(i, 0));
    expect(past.all.length).toBeLessThan(6100);
    expect(past.all.filter(({ nic }) => nic === 'eth0').map(({ to }) => to)).toEqual(['down carrier']);
  });
});

test("the time axis has ticks at round times of the viewer's day", () => {
  const { ticks } = timeOfDayAxis(0, 3_600_000, 500, Date.parse('2030-01-01T23:37:00Z'));
  expect(ticks.map(({ text }) => text)).toEqual(['23:45', '00:00', '00:15', '00:30']);
});

describe('the console key of the configuration file', () => {
  const clusterWith = (page: string): Cluster =>
    parseCluster(`{ cluster: shop, key: /k, nets: { public: {} }, console: ${page},
      nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } } }`);

  test.each([
    ['{}', 'http://127.0.0.1:7780/'],
    ['{ listen: "[::1]:81" }', 'http://[::1]:81/'],
    ['{ listen: "0.0.0.0:7780", cert: /c.pem, key: /k.pem }', 'https://10.77.0.1:7780/'],
  ])('the console setting %s gives the URL %s', (page, address) => {
    const cluster = clusterWith(page);
    expect(consoleUrls(cluster, cluster.console!)).toEqual([address]);
  });

  test.each([
    ['{ listen: "127.0.0.1:70000" }', 'a port from 1 to 65535'],
    ['{ cert: /c.pem }', 'both cert and key'],
  ])('the invalid console setting %s is rejected', (page, words) => {
    expect(() => clusterWith(page)).toThrow(words);
  });
});
