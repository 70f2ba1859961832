import { describe, expect, test } from 'vitest';
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { LinkHistory, LinkHistoryPoint, LinkHistoryQuery } from '../../../src/client/link-history.js';
import type { ConsoleSnapshot } from '../../../src/companion/console/snapshot.js';
import { connectivityView } from '../../../src/companion/console/view/connectivity.js';
import { liveView } from '../../../src/companion/console/view/live.js';
import { pathChart } from '../../../src/companion/console/view/path-chart.js';
import { pathsView } from '../../../src/companion/console/view/paths.js';
import { topologyView } from '../../../src/companion/console/view/topology.js';
import type { LinkFaultStatus, LinkQualityStatus, PathQualityStatus } from '../../../src/core/reporting/link-status.js';
import { connectivityByNetwork } from '../../../src/render/text/connectivity.js';
import { buildLab } from '../../kit/simulator.js';
import { cleanPaths, daemonWithQuality, LOSSY } from '../../render/text/lossy-status.js';
import { consoleScenario, GATEWAY, MONITOR_HOSTS, monitorScenario, numberedPackageConfig } from './network.js';
import { snapshotOf } from './simulated-page.js';

const DEAD = { state: 'dead', lossRatio: 1 } as const;
const nicsOf = (...hosts: string[]): string[] => hosts.map((host) => `${host}/eth0`);

function attachmentsOf(hosts: Record<string, string[]>): NonNullable<LinkQualityStatus['attachments']> {
  const entries = Object.entries(hosts).flatMap(([name, members]) =>
    members.map((host, i) => [`${host}/eth0`, [{ switch: name, port: `Gi1/0/${i + 9}` }]] as const),
  );
  return Object.fromEntries(entries.map(([nic, attachments]) => [nic, [...attachments]]));
}

async function snapshotWith(scenario: Scenario, quality: Partial<LinkQualityStatus>): Promise<ConsoleSnapshot> {
  const lab = await buildLab(scenario);
  const { status } = daemonWithQuality({ isTesting: false, paths: [], faults: [], ...quality });
  const node = Object.keys(scenario.topology.nodes)[0]!;
  return snapshotOf(lab.clusterOf(node), { ...status, node });
}

/** Lists the marked parts of the port diagram as "switch or NIC: part label". */
function marksIn(html: string): string[] {
  let owner = '';
  return [...html.matchAll(/data-key="([^"]+)"|class="(?:wire )?([\w-]+) marked[^"]*"|"flag-label"[^>]*>([^<]+)/g)]
    .flatMap(([, key, part, label]) => {
      owner = key ?? owner;
      return part === undefined ? (label === undefined ? [] : ` ${label}\n`) : `\n${owner}: ${part}`;
    })
    .join('')
    .split('\n')
    .filter((line) => /: \S+ ./.test(line));
}

describe('the diagram of ports', () => {
  const [near, far] = [nicsOf('h1', 'h2', 'h3', 'h4'), nicsOf('h5', 'h6')];

  test.each<[string, LinkFaultStatus, string[]]>([
    [
      'a lossy cable, with its direction',
      { kind: 'interface', nic: 'h3/eth0', direction: 'sends', state: 'lossy', lossRatio: 0.05 },
      ['h3/eth0: patch ← 5%'],
    ],
    [
      'a slow trunk',
      { kind: 'trunk', sides: [near, far], state: 'slow', lossRatio: 0, roundTripMs: 80 },
      ['sw-c: uplink 80 ms'],
    ],
    ['a one-way trunk', { kind: 'trunk', sides: [far, near], failsFrom: 0, ...DEAD }, ['sw-c: uplink one-way']],
    [
      'both places if the evidence fits two',
      { kind: 'trunk', sides: [near, far], ...DEAD, alternatives: [{ kind: 'switch', switch: 'sw-c', nics: far }] },
      ['sw-c: uplink dead?', 'sw-c: switch-name dead?'],
    ],
    ['a ping target', { kind: 'target', target: GATEWAY, state: 'lossy', lossRatio: 0.2 }, [`${GATEWAY}: target 20%`]],
    ['nothing for a fault that is not located', { kind: 'path', from: 'h1/eth0', to: 'h5/eth0', ...DEAD }, []],
  ])('marks %s', async (_, fault, marks) => {
    const quality = { faults: [fault], attachments: attachmentsOf(MONITOR_HOSTS) };
    const html = topologyView(await snapshotWith(monitorScenario({}), quality)).source;
    expect(marksIn(html)).toEqual(marks);
    expect(html).toMatch(/data-key="sw-c".*Gi1\/0\/9.*h5.*Gi1\/0\/10.*h6/s);
  });

  test('puts the switches of each side of a trunk next to each other', async () => {
    const hosts = { 'sw-a': ['h1'], 'sw-b': ['h2'], 'sw-c': ['h3'], 'sw-d': ['h4'] };
    const faults: LinkFaultStatus[] = [{ kind: 'trunk', sides: [nicsOf('h1', 'h3'), nicsOf('h2', 'h4')], ...DEAD }];
    const snapshot = await snapshotWith(monitorScenario({}, hosts), { faults, attachments: attachmentsOf(hosts) });
    const html = topologyView(snapshot).source;
    expect(html.match(/(?<=data-key=")sw-./g)).toEqual(['sw-a', 'sw-c', 'sw-b', 'sw-d']);
    expect(marksIn(html)).toEqual(['sw-c: onward dead']);
  });

  test('draws two unknown switches only while a trunk between them is faulty', async () => {
    const draw = async (faults: LinkFaultStatus[]): Promise<string> =>
      topologyView(await snapshotWith(monitorScenario({}), { faults })).source;
    expect((await draw([])).match(/unknown switch/g)).toHaveLength(1);
    const split = await draw([{ kind: 'trunk', sides: [near, far], ...DEAD }]);
    expect(split.match(/unknown switch/g)).toHaveLength(2);
    expect(marksIn(split)).toEqual(['public1: onward dead']);
  });

  test('the text from LLDP is never markup', async () => {
    const attachments = { 'h1/eth0': [{ switch: '<img src=x>', port: '"><img>' }] };
    const { regions } = liveView(await snapshotWith(monitorScenario({}), { attachments }), false, []);
    expect(regions.drawing).toContain('&lt;img src=x&gt;');
    expect(Object.values(regions).join('')).not.toContain('<img');
  });
});

test('the diagram of a cluster with packages marks the cable, the trunk and the target, and names the ports', async () => {
  const packages = { web: numberedPackageConfig(['alpha', 'beta'], 0) };
  const attachments = {
    'alpha/eth0': [{ switch: 'sw-a', port: 'Gi1/0/7' }],
    'beta/eth0': [{ switch: 'sw-a', port: 'Gi1/0/8' }],
    'alpha/eth1': [{ switch: 'sw-b' }],
    'beta/eth1': [{ switch: 'sw-b' }],
  };
  const faults: LinkFaultStatus[] = [
    { kind: 'trunk', sides: [nicsOf('alpha', 'beta'), ['alpha/eth1', 'beta/eth1']], ...DEAD },
    ...LOSSY.faults,
    { kind: 'target', target: GATEWAY, lossRatio: 0.2 },
  ];
  const snapshot = await snapshotWith(consoleScenario(['alpha', 'beta'], { packages, quorum: 'none' }), {
    attachments,
    faults,
  });
  const svg = topologyView(snapshot).source;
  expect(svg).toContain('cable from alpha.eth0 to switch sw-a: alpha/eth0 loses 5%');
  expect(svg).toMatch(/"trunk broken"[^>]*><title>trunk sw-a-sw-b/);
  expect(svg).toContain('class="guest repaired"');
  expect(svg).toContain('switch port Gi1/0/7');
});

describe('the matrix', () => {
  const matrixOf = (quality: LinkQualityStatus): string =>
    connectivityView(connectivityByNetwork(daemonWithQuality(quality))).source;

  test('colors the lossy paths, and blames only the row of an interface that loses what it sends', () => {
    const html = matrixOf(LOSSY);
    expect(html.match(/<td class="lossy" title="alpha\/eth0 /g)).toHaveLength(3);
    expect(html.match(/<td class="clean"/g)).toHaveLength(9);
    expect(html.match(/scope="\w+" class="accused"/g)).toEqual(['scope="row" class="accused"']);
  });

  test('tells dead, slow and unknown paths apart, and has a column for each ping target', () => {
    const [first, second, , ...rest] = cleanPaths();
    const paths: PathQualityStatus[] = [
      { ...first!, ...DEAD },
      { ...second!, state: 'slow', roundTripMs: 80 },
      ...rest,
    ];
    const html = matrixOf({ isTesting: false, paths, targetPaths: [{ ...first!, to: GATEWAY }], faults: [] });
    const row = /<th scope="row"[^>]*>alpha\/eth0.*?<\/tr>/.exec(html)![0];
    expect(row.match(/(?<=<td class=")\w+/g)).toEqual(['dead', 'slow', 'unknown', 'clean']);
    expect(row).toContain(`data-path="alpha/eth0 ${GATEWAY}"`);
  });
});

describe('the charts', () => {
  const REQUEST = { path: '', isAll: false, spanMs: 600_000, widthPx: 656, zoneMs: 0 };
  const minute = (number: number, lossRatio: number): LinkHistoryPoint => ({
    at: number * 60_000,
    spanMs: 60_000,
    lossRatio,
    peakLossRatio: lossRatio,
    ...(lossRatio < 1 && { roundTripMs: 2, spreadMs: [1, 1.5, 2, 3, 4] }),
  });
  const historyOf = (paths: LinkHistory['paths'], asked: LinkHistoryQuery[] = []) => ({
    linkHistory: (query: LinkHistoryQuery = {}): Promise<LinkHistory> => {
      asked.push(query);
      return Promise.resolve({
        until: 600_000,
        paths: paths.filter(({ from }) => from === (query.from ?? from)),
        spanMs: 86_400_000,
      });
    },
  });

  test('show the spread of the round trip, color its median by loss, and leave unmeasured times empty', () => {
    const range = { until: 600_000, spanMs: 600_000, stepMs: 60_000, zoneMs: 0 };
    const svg = pathChart([minute(1, 0), minute(2, 0.05), minute(3, 1), minute(9, 0)], range, 656).source;
    expect(svg).toContain('class="smoke" d="M54 98V8H114V98ZM114 98V8H174V98ZM534 98V8H594V98Z"');
    expect(svg).toContain('class="smoke dense" d="M54 83V38H114V83Z');
    expect(svg).toContain('class="median loss-none" d="M54 68H114M534 68H594"');
    expect(svg).toContain('class="median loss-medium" d="M114 68H174"');
    expect(svg).toContain('class="shade dead" d="M174 128V8H234V128Z"');
  });

  const slow = cleanPaths().map((path, i): PathQualityStatus => (i === 4 ? { ...path, state: 'slow' } : path));
  test.each([
    ['the selected path', LOSSY, 'beta/eth0 beta/eth1', 'beta/eth0 → beta/eth1'],
    ['a path that is lossy now', LOSSY, '', 'alpha/eth0 → alpha/eth1'],
    ['a path that is slow now', { ...LOSSY, paths: slow }, '', 'alpha/eth1 → beta/eth0'],
    ['the path that lost the most', { ...LOSSY, paths: cleanPaths() }, '', 'beta/eth1 → alpha/eth0'],
  ])('open on %s', async (_, quality, path, shown) => {
    const history = historyOf([
      { from: 'alpha/eth0', to: 'beta/eth0', points: [minute(1, 0)] },
      { from: 'beta/eth1', to: 'alpha/eth0', points: [minute(1, 0.1)] },
    ]);
    const { html } = await pathsView(history, daemonWithQuality(quality).status, { ...REQUEST, path });
    expect(html).toContain(`<p class="path-head"><b>${shown}</b>`);
  });

  test('list the worst paths first, and all of them on request', async () => {
    const paths = cleanPaths(nicsOf('h1', 'h2', 'h3', 'h4', 'h5', 'h6'));
    Object.assign(paths[29]!, DEAD);
    Object.assign(paths[3]!, { state: 'slow' });
    Object.assign(paths[17]!, { state: 'lossy' });
    const { status } = daemonWithQuality({ ...LOSSY, paths });
    const states = async (isAll: boolean): Promise<string[]> =>
      (await pathsView(historyOf([]), status, { ...REQUEST, isAll })).html.match(/\w+(?=" data-key)/g)!;
    expect(await states(false)).toEqual(['dead', 'lossy', 'slow', ...Array<string>(15).fill('clean')]);
    expect(await states(true)).toHaveLength(30);
  });

  test('combine several samples in each point, because a single one has no spread', async () => {
    const asked: LinkHistoryQuery[] = [];
    const history = historyOf([{ from: 'alpha/eth0', to: 'alpha/eth1', points: [minute(1, 0)] }], asked);
    await pathsView(history, daemonWithQuality(LOSSY).status, { ...REQUEST, widthPx: 1400 });
    expect(asked.map(({ stepMs }) => stepMs)).toEqual([20_000, 20_000]);
  });

  test('are stretched while the history is much shorter than the time range', async () => {
    const asked: LinkHistoryQuery[] = [];
    const history = historyOf([{ from: 'alpha/eth0', to: 'alpha/eth1', points: [minute(10, 0)] }], asked);
    await pathsView(history, daemonWithQuality(LOSSY).status, { ...REQUEST, spanMs: 86_400_000 });
    expect(asked.at(-1)).toEqual({ from: 'alpha/eth0', to: 'alpha/eth1', spanMs: 120_000, stepMs: 5000 });
  });
});
