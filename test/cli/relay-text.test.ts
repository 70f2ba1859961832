/** Checks how the status, `baton why` and the metrics show a drain, and a package whose moves are not relayed. */

import { expect, test } from 'vitest';
import type { Cluster } from '../../src/base/cluster.js';
import { statusText } from '../../src/cli/output/status-text.js';
import { PACKAGE_METRICS } from '../../src/companion/metrics/package-metrics.js';
import type { DaemonStatus } from '../../src/core/reporting/daemon-status.js';
import { buildStatusDocument } from '../../src/render/status-document.js';
import { packageDetailText } from '../../src/render/text/cluster-text.js';
import { colorizerFor } from '../../src/render/text/colors.js';
import { moveFallbackNotes } from '../../src/render/text/relay-text.js';
import { makeDrillScenario, NODES, WEB_ADDRESS } from '../companion/drill/network.js';
import { SimulatedCluster } from '../companion/drill/simulated-cluster.js';

const paint = colorizerFor({ isTTY: false });
const gauge = PACKAGE_METRICS.find(({ name }) => name === 'baton_package_draining_connections')!;

async function statusOf({ lab }: SimulatedCluster, node: string): Promise<DaemonStatus> {
  const lateness = { p99Ms: 0, maxMs: 0 };
  return { version: '', pid: 0, uptimeMs: 0, lateness, shadow: false, inputs: 0, status: (await lab.status(node))! };
}

const whyText = ({ status }: DaemonStatus): string => packageDetailText(status.packages[0]!, status, paint).join('\n');

test('every node shows the connections that remain during a drain, and the result after it', async () => {
  const scenario = makeDrillScenario({ drain: '2s' });
  scenario.topology.clients['client']!.sessions = [{ to: WEB_ADDRESS, count: 3, every: 100 }];
  const cluster = await SimulatedCluster.start(scenario);
  await cluster.pass(500, false);
  cluster.lab.startCommand('alpha', 'package move web --to beta'.split(' '));
  await cluster.pass(600, false);
  for (const node of NODES) {
    const daemon = await statusOf(cluster, node);
    expect(statusText(daemon, paint)).toContain('web is draining: 3 connections remain on alpha, for at most 2 s');
    expect(whyText(daemon)).toContain('draining  3 connections remain on alpha');
    expect(buildStatusDocument(daemon, 0)).toMatchObject({
      severity: 'ok',
      packages: [{ node: 'beta', availability: 'up', drain: { node: 'alpha', connections: 3 } }],
    });
    expect(gauge.samples(daemon, {} as Cluster)).toEqual([[{ package: 'web' }, 3]]);
  }
  await cluster.pass(2000, false);
  const daemon = await statusOf(cluster, 'gamma');
  expect(statusText(daemon, paint).join('\n')).not.toContain('draining');
  const result = 'on alpha has ended: 0 connections finished and 3 were reset';
  expect(statusText(daemon, paint)).toContain(`The drain of web ${result}`);
  expect(whyText(daemon)).toContain(result);
  expect(gauge.samples(daemon, {} as Cluster)).toEqual([[{ package: 'web' }, 0]]);
});

test('a kernel that cannot relay is a note in the status, and not an alarm', async () => {
  const scenario = makeDrillScenario();
  scenario.topology.noRelays = ['beta'];
  const daemon = await statusOf(await SimulatedCluster.start(scenario), 'alpha');
  const reason = 'not relayed or drained, because the kernel of beta lacks';
  expect(statusText(daemon, paint).join('\n')).toContain(`Note: planned moves of web are ${reason}`);
  expect(whyText(daemon)).toContain(reason);
  expect(buildStatusDocument(daemon, 0).severity).toBe('ok');
  const many = [...'abcdefg'].map((name) => ({ ...daemon.status.packages[0]!, name }));
  expect(moveFallbackNotes(many)).toEqual([expect.stringContaining('of a, b, c, d, e and 2 more are')]);
});
