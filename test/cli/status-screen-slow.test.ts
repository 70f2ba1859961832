/** Tests the status of four nodes and eight packages on a terminal. */

import { beforeAll, expect, test } from 'vitest';
import { statusText } from '../../src/cli/output/status-text.js';
import type { DaemonStatus } from '../../src/core/reporting/daemon-status.js';
import { ansiColors, noColors } from '../../src/render/text/colors.js';
import { visibleWidth } from '../../src/render/text/table.js';
import { wrapProse } from '../../src/render/text/wrap.js';
import { consoleScenario, numberedPackageConfig } from '../companion/console/network.js';
import { startLab } from '../kit/simulator.js';
import { takeSteps } from '../render/diagnosis/outages.js';

const NODES = ['alpha', 'beta', 'gamma', 'delta'];
const PACKAGES = ['web', 'api', 'database', 'mail', 'dns', 'cache', 'queue', 'files'];
const SCREEN = { width: 80, height: 24 };
let healthy: DaemonStatus;
let degraded: DaemonStatus;

beforeAll(async () => {
  const packages = PACKAGES.map((name, i): [string, object] => {
    const nodes = NODES.map((_, step) => NODES[(i + step) % NODES.length]!);
    const more = [120, 130, 140].map((host) => ({ address: `10.77.0.${host + i}`, net: 'public' }));
    return [name, numberedPackageConfig(nodes, i, ...more)];
  });
  const lab = await startLab(consoleScenario(NODES, { packages: Object.fromEntries(packages) }));
  const daemonAfter = async (steps: string[]): Promise<DaemonStatus> => {
    await takeSteps(lab, steps);
    const status = structuredClone((await lab.status('alpha'))!);
    return { version: '1', pid: 1, uptimeMs: 0, lateness: { p99Ms: 0, maxMs: 0 }, shadow: false, inputs: 0, status };
  };
  healthy = await daemonAfter(['wait 8']);
  degraded = await daemonAfter(['cut alpha.eth1', 'wait 6']);
  for (const { status } of [healthy, degraded]) for (const peer of status.peers) peer.version = '1';
}, 60_000);

const headings = (lines: readonly string[]): string[] => lines.flatMap((line) => /^[A-Z]{4,}\b/.exec(line) ?? []);

test.each([noColors, ansiColors])('the healthy status fits 80 by 24, with every package and node (%#)', (paint) => {
  const lines = statusText(healthy, paint, SCREEN);
  expect(lines.length).toBeLessThan(SCREEN.height);
  expect(Math.max(...lines.map(visibleWidth))).toBeLessThanOrEqual(SCREEN.width);
  for (const name of [...PACKAGES, ...NODES, '--verbose']) expect(lines.join('\n')).toContain(name);
});

test.each([
  { why: 'a small terminal lacks the interfaces', options: SCREEN, shown: 'HEALTHY PACKAGE NODE' },
  { why: 'a tall one has them', options: { width: 80, height: 60 }, shown: 'HEALTHY PACKAGE NODE NETWORK NETWORK' },
  {
    why: 'so has --verbose',
    options: { ...SCREEN, isVerbose: true },
    shown: 'HEALTHY PACKAGE NODE NETWORK NETWORK HEALTHY',
  },
  { why: 'a pipe keeps its order', options: {}, shown: 'HEALTHY NODE PACKAGE NETWORK NETWORK' },
])('the parts of the status: $why', ({ options, shown }) => {
  expect(headings(statusText(healthy, noColors, options)).join(' ')).toBe(shown);
});

test('a failed interface is shown although it does not fit, and the problem is repeated at the end', () => {
  const lines = statusText(degraded, noColors, SCREEN);
  expect(headings(lines)).toEqual(['WARNING', 'PACKAGE', 'NODE', 'NETWORK', 'WARNING']);
  expect(lines).toContainEqual(expect.stringMatching(/eth1 +standby +down/));
});

test('wrapping keeps a command on one line', () => {
  expect(wrapProse('> ', 'See `baton why eth0`. Then run on alpha: baton link unlock eth1', 20)).toEqual([
    '> See',
    '  `baton why eth0`.',
    '  Then run on alpha:',
    '  baton link unlock eth1',
  ]);
});

test.each([
  { why: 'two addresses', carrying: ['192.168.100.101', '192.168.100.200'], isVerbose: false },
  { why: 'a long IPv6 address', carrying: ['2001:db8:1111:2222:3333:4444:5555:6666'], isVerbose: false },
  { why: 'all virtual IPs', carrying: ['10.77.0.1'], isVerbose: true },
])('a terminal of 80 columns breaks no line with $why', ({ carrying, isVerbose }) => {
  const daemon = structuredClone(healthy);
  daemon.status.nics[0]!.carrying = carrying;
  const lines = statusText(daemon, ansiColors, { width: 80, height: 60, isVerbose });
  expect(lines.filter((line) => visibleWidth(line) > 80)).toEqual([]);
  for (const address of carrying) expect(lines.join('\n')).toContain(address);
});
