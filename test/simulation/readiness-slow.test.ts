/** Tests the regular readiness tests in simulated clusters with default settings. */

import { expect, test } from 'vitest';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { reproduceClusterState } from '../../src/simulation/what-if/reproduce-state.js';
import { buildWhatIfScenario } from '../../src/simulation/what-if/simulation-run.js';
import { whatIfInputFromStatus } from '../../src/simulation/what-if/situation.js';
import { buildLab } from '../kit/simulator.js';
import { sampleSituation } from './what-if/sample.js';

const ROUTED = `
cluster: edge
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, routed: true }
  private: { heartbeat: private }
nodes:
  alpha: { public: { primary: eth0, address: 10.0.1.1/24 }, private: { primary: eth1, address: 10.1.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.0.1.2/24 }, private: { primary: eth1, address: 10.1.0.2/24 } }
quorum: { arbiter: { etcd: { endpoints: ['http://10.9.9.9:2379'] } } }
packages:
  web:
    nodes: [alpha, beta]
    resources: [{ address: 192.0.2.100, net: public }]
`;
const ELASTIC_IP = ROUTED.replace(
  /resources: .*/,
  'providerAddresses: [{ address: 203.0.113.10, provider: aws-elastic-ip, ids: { alpha: eni-0a, beta: eni-0b } }]',
);

async function start(situation = sampleSituation(ROUTED)) {
  const lab = await buildLab(buildWhatIfScenario(situation, []).scenario);
  for (const node of ['alpha', 'beta']) await lab.startDaemon(node);
  await reproduceClusterState(lab, situation);
  const status = async (node = 'alpha') => (await lab.status(node))!;
  return {
    status,
    web: async (node?: string) => (await status(node)).packages[0]!,
    run: (node: string, command: string) => lab.runCommand(node, command.split(' ')),
    /** Injects the fault and waits. The result heals it and waits again. */
    async suffer(text: string, forMs: number) {
      const fault = parseFault(text);
      await lab.injectFault(fault);
      await lab.runUntil(lab.now() + forMs);
      return async () => {
        await lab.clearFault(fault);
        await lab.runUntil(lab.now() + forMs);
      };
    },
  };
}

test.each(['disk-read-only', 'disk-slow'])(
  '%s makes a standby unready, and does not disturb an active node',
  async (fault) => {
    const cluster = await start();
    const { epoch, since } = await cluster.web();
    for (const node of ['beta', 'alpha']) {
      await cluster.suffer(`${fault} ${node}${fault === 'disk-slow' ? ' 1000000' : ''}`, 16_000);
      expect((await cluster.status(node)).alarms.map(({ what }) => what)).toEqual(['disk-test-failed']);
      expect(await cluster.web()).toMatchObject({
        node: 'alpha',
        state: 'running',
        epoch,
        since,
        ready: { ok: false },
      });
    }
    expect((await cluster.run('alpha', 'node halt alpha')).stderr).toContain(
      'beta cannot write to its state directory',
    );
  },
);

test(
  'what-if starts from a broken disk, and a repaired disk makes the node ready again',
  { tags: 'release' },
  async () => {
    const cluster = await start();
    const heal = await cluster.suffer('disk-read-only beta', 11_000);
    const simulated = await start(whatIfInputFromStatus(ROUTED, 'cluster.yaml', await cluster.status()));
    expect((await simulated.web()).ready).toEqual({ ...(await cluster.web()).ready, ok: false });
    await heal();
    expect((await cluster.web()).ready).toEqual({ ok: true, blockers: [], why: [] });
  },
);

test('an arbiter that cannot be written counts as no vote', async () => {
  const cluster = await start(sampleSituation(ROUTED.replace(/etcd: \{.*?\}/, 'disk: /dev/sdb')));
  await cluster.suffer('arbiter-read-only', 15_000);
  expect((await cluster.web()).ready).toEqual({
    ok: false,
    blockers: [{ code: 'needed-for-quorum', node: 'alpha' }],
    why: ['the cluster would have no quorum without alpha'],
  });
});

test.each(['alpha', 'beta'])(
  'a move to a node without a default route needs --force, when asked on %s',
  async (node) => {
    const cluster = await start();
    await cluster.suffer('remove-route beta default', 7000);
    expect((await cluster.run(node, 'package move web')).stderr).toContain('default route does not work on beta');
    await cluster.run(node, 'package move web --force');
    expect((await cluster.web()).node).toBe('beta');
  },
);

test("a standby tests the provider's API", async () => {
  const cluster = await start(sampleSituation(ELASTIC_IP));
  const heal = await cluster.suffer('provider-fail', 65_000);
  expect(await cluster.web()).toMatchObject({
    node: 'alpha',
    ready: { why: ["requests to the provider's API fail on beta"] },
  });
  await heal();
  expect([(await cluster.web()).ready, (await cluster.status('beta')).alarms]).toEqual([
    { ok: true, blockers: [], why: [] },
    [],
  ]);
});

test.each([
  ['eth0', 'beta'],
  ['eth1', 'alpha'],
])('with only a provider address and alpha.%s cut, the package runs on %s', async (nic, node) => {
  const cluster = await start(sampleSituation(ELASTIC_IP));
  await cluster.suffer(`cut alpha.${nic}`, 5000);
  expect(await cluster.web()).toMatchObject({ node, state: 'running' });
});
