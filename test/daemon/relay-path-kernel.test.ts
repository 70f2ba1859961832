/** Tests the path of a relayed move between two real daemons. */

import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { Control } from '../../src/client/control.js';
import { parseScenario } from '../../src/simulation/load.js';

const NODES = ['alpha', 'beta'];
const PATIENTLY = { timeout: 20_000 };

const scenario = parseScenario(
  `
title: relay path
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24, 'fd77::fe/64'] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] } }
    beta: { public: { primary: eth0, address: [10.77.0.2/24, 'fd77::2/64'] } }
  packages:
    web:
      nodes: [alpha, beta]
      drain: 4s
      resources: [{ address: 10.77.0.100, net: public }, { address: 'fd77::100', net: public }]
steps: []
until: 1s
`,
  'relay-path.yaml',
);

const reason = kernelLabUnavailableReason(scenario);

describe.skipIf(reason !== null)(`the path test between real daemons ${reason ?? ''}`, { timeout: 60_000 }, () => {
  const lab = new NamespacesLab();
  let control: Control;

  const inside = (node: string, ...words: string[]): string =>
    execFileSync('ip', ['netns', 'exec', lab.namespaceOf(node), ...words], { encoding: 'utf8' });
  const move = async (to: string): Promise<string> => {
    const answer = await control.ask({ ask: 'package-move', package: 'web', to });
    expect(answer).toMatchObject({ ok: true });
    return answer.text;
  };
  const ipv4Taps = (node: string): string[] => inside(node, 'cat', '/proc/net/packet').match(/ 0800 /g) ?? [];

  beforeAll(async () => {
    lab.watchOnly([]);
    await lab.build(scenario);
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    control = await Control.connect(lab.pathOf('alpha', 'run'));
    await vi.waitUntil(() => inside('alpha', 'nft', 'list set inet baton held6').includes('fd77::100'), PATIENTLY);
  }, 60_000);
  afterAll(async () => {
    control?.close();
    await lab.destroy();
  });

  it('passes behind host firewalls and strict reverse path filters', async () => {
    const rules = 'ip saddr != 10.77.0.0/24 counter drop; ip6 saddr 100::/64 counter drop';
    for (const node of NODES) {
      inside(node, 'sysctl', '-qw', 'net/ipv4/conf/all/rp_filter=1');
      inside(node, 'nft', `table inet host { chain pre { type filter hook prerouting priority -300; ${rules}; }; }`);
    }
    expect(await move('beta')).not.toContain('not relayed');
    for (const node of NODES) expect(inside(node, 'nft', 'list table inet host')).not.toContain('packets 0');
  });

  it('fails if only the IPv6 packets on the way back are filtered', async () => {
    const rule = 'ip6 saddr != { fd77::/64, fe80::/10, :: } drop';
    inside(
      'beta',
      'nft',
      `table netdev guard { chain in { type filter hook ingress device eth0 priority 0; ${rule}; }; }`,
    );
    expect(await move('alpha')).toContain('IPv6 test packets with a foreign source address from alpha did not reach');
    inside('beta', 'nft', 'delete table netdev guard');
  });

  it('fails if the destination node has a smaller MTU, and leaves no socket behind', async () => {
    inside('beta', 'ip', 'link', 'set', 'eth0', 'mtu', '1400');
    await vi.waitUntil(async () => (await lab.status('alpha'))?.packages[0]?.state === 'running', PATIENTLY);
    expect(await move('beta')).toContain('the MTU on network public is 1500 on alpha, but 1400 on beta');
    await expect.poll(() => NODES.flatMap(ipv4Taps), PATIENTLY).toEqual([]);
  });
});
