/** What the page makes of status and journal: the verdict, the past of other nodes, the lanes. */
import { beforeAll, describe, expect, test } from 'vitest';
import { eventText } from '../../src/cli/output/events-text.js';
import { colour } from '../../src/cli/output/paint.js';
import type { JournalLine } from '../../src/client/document.js';
import type { Cluster } from '../../src/config/cluster.js';
import { parseCluster } from '../../src/config/parse.js';
import { pageAddresses } from '../../src/console/address.js';
import { Past } from '../../src/console/past.js';
import type { Sight } from '../../src/console/sight.js';
import { groupsOf } from '../../src/console/view/lanes.js';
import { sentenceOf } from '../../src/console/view/sentence.js';
import { verdictOf } from '../../src/console/view/verdict.js';
import { parseFault } from '../../src/drill/fault.js';
import { wiringOf } from '../../src/drill/foresight/wiring.js';
import { clockAxis } from '../../src/drill/picture/time-axis.js';
import type { NodeStatus } from '../../src/status.js';
import { bareStatus } from '../cli/bare-status.js';
import { networkOf, packageOf } from './network.js';
import { simulated } from './simulated-page.js';

const NODES = ['alpha', 'beta', 'gamma'];

function sightOf(cluster: Cluster, status: NodeStatus): Sight {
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
  return { cluster, daemon, wallMs: 0, wiring: wiringOf(cluster), matrices: [], accounts };
}

describe('a story that gamma only watches', () => {
  const BLOWS = ['', 'drop in beta.eth1', 'power-off alpha', 'power-off beta'];
  const sights: Sight[] = [];
  const past = new Past();

  beforeAll(async () => {
    const lab = await simulated(networkOf(NODES, { packages: { web: packageOf(NODES, 0) } }));
    let told = 0;
    for (const blow of BLOWS) {
      if (blow !== '') await lab.inflict(parseFault(blow));
      await lab.runUntil(lab.now() + 4000);
      const status = (await lab.status('gamma'))!;
      const journal = lab.journal().filter(({ node }) => node === 'gamma');
      for (const line of journal.slice(told))
        past.takeLine({ ...line, at: line.at + status.now - lab.now(), time: '2030-01-01T00:00:00Z' });
      told = journal.length;
      past.takeStatus(status);
      sights.push(sightOf(lab.clusterOf('gamma'), status));
    }
  });

  test('the verdict names the worst', () => {
    expect(sights.map(verdictOf).map(({ tone, text }) => `${tone}: ${text}`)).toEqual([
      'good: All is well',
      'warn: eth1 of beta is down',
      'bad: alpha is lost',
      'bad: gamma has no quorum',
    ]);
  });

  test('it does not say that all is well before the others have, and names what is halted', () => {
    const [well] = sights as [Sight];
    expect(verdictOf({ ...well, accounts: new Map() })).toMatchObject({
      tone: 'quiet',
      calm: 'No word yet from alpha, beta.',
    });
    const { status } = well.daemon;
    const packages = status.packages.map((one) => ({ ...one, state: 'halted' as const, enabled: false }));
    expect(verdictOf(sightOf(well.cluster, { ...status, packages })).calm).toBe(
      'No alarm, nothing is locked. Halted on purpose: web.',
    );
  });

  test('its lanes have the packages and NICs of the others, and nothing of a node that is lost', () => {
    const groups = groupsOf(sights.at(-1)!, past.all);
    const lane = (title: string, label: string) =>
      groups.find((one) => one.title === title)!.lanes.find((one) => one.label === label)!.segments;
    expect(
      lane('Packages', 'web')
        .map(({ text }) => text)
        .join(),
    ).toMatch(/^alpha,(not known,)*beta(,not known)+$/);
    expect(lane('beta', 'eth1, standby').map(({ text }) => text)).toEqual(['up, waits', 'down deaf']);
    expect(lane('beta', 'eth0, primary').at(-1)!.toMs).toBe(lane('beta', 'heartbeats').at(-1)!.fromMs);
  });
});

describe('the journal', () => {
  const line = (at: number, second: number, more: Partial<JournalLine> = {}): JournalLine => ({
    ...{ at, node: 'alpha', event: 'output', cause: 'start', time: new Date(second * 1000).toISOString() },
    ...more,
  });

  test('lines from before a boot are placed by the wall clock, and later ones are not moved by it', () => {
    const past = new Past();
    for (const one of [line(900_000, 100), line(5000, 160, { event: 'node-started' }), line(6000, 20)])
      past.takeLine(one);
    expect(past.all.map(({ at }) => at)).toEqual([-55_000, 5000, 6000]);
  });

  test('a node’s own word on its NIC takes the place of what its heartbeats showed', () => {
    const past = new Past();
    const down = { node: 'beta', event: 'nic-health', nic: 'eth0', to: 'down carrier' } as const;
    const peer = { node: 'beta', health: 'alive', since: 0, nics: { eth0: down.to } } as const;
    past.takeStatus({ ...bareStatus, now: 9000, peers: [peer] });
    past.takeNews('beta', [line(1000, 0, down)], true);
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
  ] as const)('%s, %s, to "%s" is red on the page and in baton events: %s', (event, cause, to, isRed) => {
    const one = line(0, 0, { event, cause, to });
    const { tone, isMinor } = sentenceOf(one);
    expect([tone === 'bad' && !isMinor, eventText(one, colour).includes('[31m')]).toEqual([isRed, isRed]);
  });

  test('a flood of lines is bounded, and leaves the last word on each subject', () => {
    const past = new Past();
    for (const to of ['up', 'down carrier']) past.takeLine(line(0, 0, { event: 'nic-health', nic: 'eth0', to }));
    for (let i = 1; i < 20_000; i++) past.takeLine(line(i, 0));
    expect(past.all.length).toBeLessThan(6100);
    expect(past.all.filter(({ nic }) => nic === 'eth0').map(({ to }) => to)).toEqual(['down carrier']);
  });
});

test('the axis has round times of the reader’s day', () => {
  const { ticks } = clockAxis(0, 3_600_000, 500, Date.parse('2030-01-01T23:37:00Z'));
  expect(ticks.map(({ text }) => text)).toEqual(['23:45', '00:00', '00:15', '00:30']);
});

describe('console in the cluster file', () => {
  const clusterWith = (page: string): Cluster =>
    parseCluster(`{ cluster: shop, key: /k, nets: { public: {} }, console: ${page},
      nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } } }`);

  test.each([
    ['{}', 'http://127.0.0.1:7780/'],
    ['{ listen: "[::1]:81" }', 'http://[::1]:81/'],
    ['{ listen: "0.0.0.0:7780", cert: /c.pem, key: /k.pem }', 'https://10.77.0.1:7780/'],
  ])('%s is at %s', (page, address) => {
    const cluster = clusterWith(page);
    expect(pageAddresses(cluster, cluster.console!)).toEqual([address]);
  });

  test.each([
    ['{ listen: "127.0.0.1:70000" }', 'a port from 1 to 65535'],
    ['{ cert: /c.pem }', 'both cert and key'],
  ])('%s is refused', (page, words) => {
    expect(() => clusterWith(page)).toThrow(words);
  });
});
