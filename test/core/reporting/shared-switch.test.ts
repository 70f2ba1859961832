import { expect, it } from 'vitest';
import type { LinkDetails } from '../../../src/core/reporting/link-status.js';
import { findSharedSwitches } from '../../../src/core/reporting/shared-switch.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { heartbeatTestCluster } from '../health/heartbeat-network.js';

const on = (chassisId: string, port: string): LinkDetails => ({ neighbor: { switch: 'Switch', port, chassisId } });
const bond = (p0: LinkDetails, p1: LinkDetails): LinkDetails => ({ ports: { p0, p1 } });
const STANDBY = 'On beta, eth0 and its standby eth1 are plugged into the same switch (Switch, ports 1, 2)';
const PORTS = 'On beta, all ports of eth0 are plugged into the same switch (Switch, ports 1, 2)';

it.each<[string, LinkDetails, LinkDetails, string[]]>([
  ['one switch', on('a', '1'), on('a', '2'), [STANDBY]],
  ['two switches of the same name', on('a', '1'), on('b', '2'), []],
  ['unknown switches', {}, {}, []],
  ['a bond on one switch', bond(on('a', '1'), on('a', '2')), on('b', '1'), [PORTS]],
  ['a bond on two switches', bond(on('a', '1'), on('b', '2')), on('a', '3'), []],
  ['a bond with an unknown port', bond(on('a', '1'), {}), on('a', '3'), []],
])('a primary and a standby with %s', (_, eth0, eth1, expected) => {
  const cluster = heartbeatTestCluster({ nets: { public: 'public' } });
  cluster.nodes[1]!.nets[0]!.standby = ['eth1'];
  const status = { node: 'alpha', nics: [], peers: [{ node: 'beta', links: { eth0, eth1 } }] } as unknown as NodeStatus;
  expect(findSharedSwitches(cluster, status).map(({ text }) => text.split(', so ')[0])).toEqual(expected);
});
