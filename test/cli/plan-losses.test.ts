/** Tests which changes of the configuration make `baton apply` ask first. */

import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { describeLosses } from '../../src/cli/plan-losses.js';
import type { DaemonStatus } from '../../src/core/reporting/daemon-status.js';
import { whatIfInputFromConfig } from '../../src/simulation/what-if/situation.js';

const node = (n: number) => ({ public: { primary: 'eth0', address: `10.77.0.${n}/24` } });
const web = (last: number[], more: object = {}) => ({
  packages: {
    web: {
      nodes: ['alpha', 'beta'],
      resources: last.map((n) => ({ address: `10.77.0.${n}`, net: 'public' })),
      ...more,
    },
  },
});
const ACTIVE = {
  cluster: 'shop',
  key: '/etc/baton/cluster.key',
  nets: { public: { heartbeat: 'public' } },
  nodes: { alpha: node(1), beta: node(2) },
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } },
  notify: [{ exec: ['/bin/true'] }],
  ...web([100, 101], { failback: 'automatic' }),
};
const file = (change: object) => whatIfInputFromConfig(stringify({ ...ACTIVE, ...change }), 'cluster.yaml');
const AUTOMATIC = { failback: 'automatic' };

test.each([
  { why: 'an address is added', change: web([100, 101, 102], AUTOMATIC), loses: [] },
  { why: 'a served address is removed', change: web([100], AUTOMATIC), loses: [/web \(10.77.0.101\)/] },
  { why: 'an address that is down is removed', change: web([100], AUTOMATIC), state: 'halted', loses: [] },
  { why: 'the package is renamed', change: { packages: { www: ACTIVE.packages.web } }, loses: [] },
  {
    why: 'only a halted node is left',
    change: web([100, 101], { ...AUTOMATIC, nodes: ['beta'] }),
    loses: [/\.100, .*\.101/, /web will have no standby/],
  },
  {
    why: 'a node is removed',
    change: { ...web([100, 101], { ...AUTOMATIC, nodes: ['alpha'] }), nodes: { alpha: node(1) } },
    loses: [/beta will be removed/, /web will have no standby/],
  },
  {
    why: 'a new node replaces the standby',
    change: {
      ...web([100, 101], { ...AUTOMATIC, nodes: ['alpha', 'gamma'] }),
      nodes: { alpha: node(1), gamma: node(3) },
    },
    loses: [/beta will be removed/],
  },
  { why: 'an edited old copy', change: { ...web([100, 101]), timing: 'calm' }, loses: [/undoes revision 2/] },
  {
    why: 'an edit that began before a revision',
    change: { timing: 'calm' },
    isOfOlder: true,
    loses: [/undoes revision 2/],
  },
  { why: 'the quorum is removed', change: { quorum: 'none' }, loses: [/quorum/] },
  { why: 'the receiver is replaced', change: { notify: [{ exec: ['/bin/false'] }] }, loses: [] },
  { why: 'the last receiver is removed', change: { notify: undefined }, loses: [/last receiver/] },
])('the losses if $why', ({ change, state = 'running', isOfOlder, loses }) => {
  const packages = [{ name: 'web', state, addresses: ['10.77.0.100', '10.77.0.101'] }];
  const status = {
    node: 'alpha',
    peers: [{ node: 'beta', health: 'alive' }],
    halted: ['beta'],
    packages,
    file: { number: 2 },
  };
  const daemon = { status, diskFile: { isOfOlder } } as unknown as DaemonStatus;
  const files = { active: file({}), next: file(change), earlier: [file(web([100, 101]))] };
  expect(describeLosses(daemon, files, true)).toEqual(loses.map((it) => expect.stringMatching(it) as string));
});
