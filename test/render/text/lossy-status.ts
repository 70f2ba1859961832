/** The status of a two-node cluster in which alpha/eth0 loses 5% of the frames that it sends. */

import type { DaemonStatus } from '../../../src/core/reporting/daemon-status.js';
import type { LinkDetails, LinkQualityStatus, PathQualityStatus } from '../../../src/core/reporting/link-status.js';
import type { NicStatus } from '../../../src/core/status.js';
import { emptyNodeStatus } from '../../cli/bare-status.js';

export const NICS = ['alpha/eth0', 'alpha/eth1', 'beta/eth0', 'beta/eth1'];

export function cleanPaths(nics = NICS): PathQualityStatus[] {
  const clean = { state: 'clean', sent: 100, lost: 0, lossRatio: 0, roundTripMs: 0.21, jitterMs: 0.03 } as const;
  return nics.flatMap((from) => nics.filter((to) => to !== from).map((to) => ({ from, to, ...clean })));
}

export const LOSSY: LinkQualityStatus = {
  isTesting: false,
  paths: cleanPaths().map((path) =>
    path.from === 'alpha/eth0' ? { ...path, state: 'lossy', lost: 5, lossRatio: 0.05 } : path,
  ),
  faults: [
    {
      kind: 'interface',
      nic: 'alpha/eth0',
      direction: 'sends',
      lossRatio: 0.05,
      attachments: [{ switch: 'sw-a', port: 'Gi1/0/7' }],
    },
  ],
};

export function pluggedInto(name: string, port: string): LinkDetails {
  return { speedMbps: 10_000, duplex: 'full', neighbor: { switch: name, port, chassisId: `id-${name}` } };
}

export function daemonWithQuality(quality: LinkQualityStatus): DaemonStatus {
  const errors = { rx: 1200, tx: 0, rxCrc: 1200, rxDropped: 0, txDropped: 0 };
  const nic = (name: string, role: NicStatus['role'], link: LinkDetails): NicStatus => ({
    name,
    net: 'public',
    role,
    health: 'up',
    since: 0,
    carrying: [],
    poller: false,
    link,
    rxPackets: 0,
    txPackets: 0,
    hears: {},
    polls: { heard: 0, lost: 0 },
    heardBy: {},
    targets: {},
  });
  const slow = { ...pluggedInto('sw-b', 'Gi1/0/7'), speedMbps: 100, duplex: 'half', errors } as const;
  const hearing = quality.paths.map(({ from, to }) => ({ from, to, agoMs: 777 }));
  const links = { eth0: pluggedInto('sw-a', 'Gi1/0/8'), eth1: pluggedInto('sw-b', 'Gi1/0/8') };
  return {
    version: '1.2.3',
    pid: 1,
    uptimeMs: 0,
    lateness: { p99Ms: 0, maxMs: 0 },
    shadow: false,
    inputs: 0,
    status: {
      ...emptyNodeStatus,
      nics: [
        { ...nic('eth0', 'primary', { ...pluggedInto('sw-a', 'Gi1/0/7'), errors }), heldUntil: 300_000 },
        nic('eth1', 'standby', { ports: { ens1: slow, ens2: pluggedInto('sw-c', '1') } }),
      ],
      avoided: [
        { cause: 'nic-recently-lossy', node: 'alpha', nic: 'eth0', ends: 'time', remainingMs: 300_000, times: 1 },
      ],
      nets: [{ name: 'public', polling: 'full', carrier: 'eth1', switching: false, switches: 1, hearing, quality }],
      peers: [{ node: 'beta', health: 'alive', since: 0, links }],
    },
  };
}
