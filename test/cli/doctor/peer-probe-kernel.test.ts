/** Tests on a real kernel which nodes answer, with alpha and four other nodes on one bridge. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import type { DaemonStatus } from '../../../src/core/reporting/daemon-status.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';
import { emptyNodeStatus } from '../bare-status.js';

const MODULE = new URL('../../../src/cli/doctor/peer-probe.ts', import.meta.url);

const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  delta: { public: { primary: eth0, address: 10.77.0.4/24 } }
  epsilon: { public: { primary: eth0, address: 10.77.0.5/24 } }
`);
const peers = ['beta', 'gamma', 'delta', 'epsilon'].map((node) => ({ node, health: 'lost' as const, since: 0 }));
const daemon = { status: { ...emptyNodeStatus, peers } } as unknown as DaemonStatus;

describe.skipIf(!asRoot)('signs of life (needs root)', () => {
  const all: Namespace[] = [];

  beforeAll(() => {
    const [alpha, lan] = ['a', 's'].map((which) => new Namespace('life', which)) as [Namespace, Namespace];
    all.push(alpha, lan);
    lan.ip('link add br0 type bridge');
    lan.ip('link set br0 up');
    const others = ['b', 'c', 'd', 'e'].map((which) => new Namespace('life', which));
    all.push(...others);
    for (const [i, ns] of [alpha, ...others].entries()) {
      ns.ip(`link add eth0 type veth peer name port${i} netns ${lan.name}`);
      ns.ip('link set eth0 up');
      lan.ip(`link set port${i} master br0 up`);
      ns.ip(`address add 10.77.0.${i + 1}/24 dev eth0`);
    }
    const gamma = others[1]!;
    gamma.run('nft', 'add table inet fw');
    gamma.run('nft', 'add chain inet fw input { type filter hook input priority 0; policy drop; }');
    // Only broadcasts are answered for this node, as a switch with ARP suppression does for a dead host.
    others[3]!.run('nft', 'add table netdev fw');
    others[3]!.run('nft', 'add chain netdev fw in { type filter hook ingress device eth0 priority 0; policy drop; }');
    others[3]!.run('nft', 'add rule netdev fw in ether daddr ff:ff:ff:ff:ff:ff accept');
    // This node answered a moment ago, so alpha's kernel still has a valid neighbor entry for it.
    alpha.run('ping', '-c1', '-W5', '10.77.0.4');
    others[2]!.ip('link set eth0 down');
  }, 60_000);
  afterAll(() => {
    for (const ns of all) ns.remove();
  });

  test('a live node is detected by ping, a firewalled node by ARP, and a dead node is not, even if a switch answers for it', async () => {
    const signs = await all[0]!.call(MODULE, 'probeSilentPeers', cluster, daemon);
    expect(signs).toEqual({ beta: '10.77.0.2 answers ping', gamma: '10.77.0.3 answers ARP or neighbor discovery' });
  }, 120_000);
});
