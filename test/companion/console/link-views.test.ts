import { expect, test } from 'vitest';
import type { LinkHistory, LinkHistoryPoint, LinkHistoryQuery } from '../../../src/client/link-history.js';
import { observedSwitches, SwitchMap } from '../../../src/companion/console/switch-map.js';
import { connectivityView } from '../../../src/companion/console/view/connectivity.js';
import { pathChart } from '../../../src/companion/console/view/path-chart.js';
import { pathView } from '../../../src/companion/console/view/paths.js';
import { topologyView } from '../../../src/companion/console/view/topology.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { DaemonStatus } from '../../../src/client/document.js';
import { connectivityByNetwork } from '../../../src/render/text/connectivity.js';
import { inferWiring } from '../../../src/simulation/what-if/wiring.js';
import { cleanPaths, daemonWithQuality, LOSSY, pluggedInto } from '../../render/text/lossy-status.js';
import { consoleScenario } from './network.js';

const REQUEST = { path: '', spanMs: 600_000, widthPx: 656, zoneMs: 0 };

function minute(number: number, lossRatio: number): LinkHistoryPoint {
  return { at: number * 60_000, spanMs: 60_000, lossRatio, peakLossRatio: lossRatio, roundTripMs: 0.3, jitterMs: 0 };
}

async function diagram(daemon: DaemonStatus): Promise<string> {
  const lab = new SimulatorLab();
  await lab.build(consoleScenario(['alpha', 'beta'], {}));
  const cluster = lab.clusterOf('alpha');
  const cables = new SwitchMap().update(daemon.status);
  const wiring = inferWiring({ ...cluster, switches: observedSwitches(cluster, cables) });
  const matrices = connectivityByNetwork(daemon);
  return topologyView({ cluster, daemon, wallMs: 0, wiring, cables, matrices, accounts: new Map(), failover: null })
    .source;
}

test('the heat map colors the lossy paths, and blames only the row of an interface that loses what it sends', () => {
  const html = connectivityView(connectivityByNetwork(daemonWithQuality(LOSSY))).source;
  expect(html.match(/measured bad"><button[^>]*data-path="alpha\/eth0 /g)).toHaveLength(3);
  expect(html.match(/measured good/g)).toHaveLength(9);
  expect(html.match(/scope="\w+" class="accused"/g)).toEqual(['scope="row" class="accused"']);
  expect(html).not.toContain('fully connected');
});

test('the diagram shows the switches from LLDP, the cable of each bond port, the active interface and the loss', async () => {
  const svg = await diagram(daemonWithQuality(LOSSY));
  expect(svg).toContain('cable from alpha.eth0 to switch sw-a: alpha/eth0 loses 5%');
  expect(svg).toContain('cable from alpha.ens2 to switch sw-c: carries the traffic');
  expect(svg).toContain('cable from beta.eth1 to switch sw-b<');
  expect(svg).toContain('● active');
});

test('the diagram marks a lossy trunk', async () => {
  const sides: [string[], string[]] = [['alpha/eth0', 'beta/eth0'], ['beta/eth1']];
  const svg = await diagram(daemonWithQuality({ ...LOSSY, faults: [{ kind: 'trunk', sides, lossRatio: 0.2 }] }));
  expect(svg).toContain('trunk sw-a-sw-b: 20% of the frames');
});

test.each(['<img src=x>', 'constructor', '__proto__'])('a switch named %s is shown as text', async (name) => {
  const daemon = daemonWithQuality(LOSSY);
  daemon.status.nics[0]!.link = pluggedInto(name, '"><img>');
  const html = (await diagram(daemon)) + connectivityView(connectivityByNetwork(daemon)).source;
  expect(html).toContain(`to switch ${name.replace('<', '&lt;').replace('>', '&gt;')}`);
  expect(html).not.toContain('<img');
});

test('two switches with one name stay apart, and an interface keeps its switch when LLDP falls silent', () => {
  const { status } = daemonWithQuality(LOSSY);
  status.nics[0]!.link!.neighbor!.chassisId = 'other';
  const switches = new SwitchMap();
  switches.update(status);
  status.nics[0]!.link = {};
  const cables = switches.update(status);
  expect(['alpha.eth0', 'beta.eth0'].map((nic) => cables.get(nic)?.[0]?.switch)).toEqual([
    'sw-a (other)',
    'sw-a (id-sw-a)',
  ]);
});

test('the chart leaves a gap where nothing was measured, and has a bar for each minute with loss', () => {
  const svg = pathChart([minute(-5, 1), minute(1, 0), minute(2, 0.2), minute(9, 0)], 600_000, REQUEST).source;
  expect(svg).toContain('class="latency" d="M54 62H114V62H174M534 62H594"');
  expect(svg).toContain('class="loss" d="M114 194V134H174V194Z"');
  expect(svg).toContain('Average loss 6.7%, and 20% in the worst minute');
});

test.each([
  ['the selected path', LOSSY, 'beta/eth0 beta/eth1', 'beta/eth0 → beta/eth1'],
  ['a path that is lossy now', LOSSY, '', 'alpha/eth0 → alpha/eth1'],
  ['the path that lost the most', { ...LOSSY, paths: cleanPaths() }, '', 'beta/eth1 → alpha/eth0'],
])('the panel shows %s', async (_, quality, path, shown) => {
  const paths = [
    { from: 'alpha/eth0', to: 'beta/eth0', points: [minute(9, 0)] },
    { from: 'beta/eth1', to: 'alpha/eth0', points: [minute(9, 0.1)] },
  ];
  const linkHistory = ({ from }: LinkHistoryQuery = {}): Promise<LinkHistory> =>
    Promise.resolve({ until: 600_000, paths: paths.filter((one) => one.from === (from ?? one.from)) });
  const html = await pathView({ linkHistory }, daemonWithQuality(quality).status, { ...REQUEST, path });
  expect(html.source).toContain(shown);
});
