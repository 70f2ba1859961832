/** Builds link monitors in the simulator, with the configuration that `baton init --monitor` and `baton join` write. */

import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import type { DaemonStatus } from '../../src/core/reporting/daemon-status.js';
import type { NodeStatus } from '../../src/core/status.js';

export const FOUR_HOSTS = ['alpha', 'beta', 'gamma', 'delta'];

export interface MonitorLayout {
  hosts?: readonly string[];
  networks?: number;
  /** The interface names are this prefix and a number. */
  nicPrefix?: string;
  /** The host that is not on the last network. */
  lacksLast?: string;
  /** The host that has the standby interface `spare0` on net1. */
  hasStandby?: string;
  packages?: object;
}

/** Network N has the switches aN and bN. The first half of the hosts is on aN, and so is the router of net1. */
export function monitorLayout(layout: MonitorLayout = {}): Scenario {
  const { hosts = FOUR_HOSTS, networks = 2, nicPrefix = 'eth', lacksLast, hasStandby, packages } = layout;
  const all = Array.from({ length: networks }, (_, i) => i + 1);
  const netsOf = (host: string): number[] => (host === lacksLast ? all.slice(0, -1) : all);
  const eachHost = (of: (host: string, i: number) => [string, unknown][]): object =>
    Object.fromEntries(hosts.map((host, i) => [host, Object.fromEntries(of(host, i))]));
  const parsed = scenarioSchema.parse({
    title: 'a link monitor',
    topology: {
      switches: all.flatMap((n) => [`a${n}`, `b${n}`]),
      trunks: all.map((n) => `a${n}-b${n}`),
      nodes: eachHost((host, i) => {
        const side = i < hosts.length / 2 ? 'a' : 'b';
        const nics = netsOf(host).map((n): [string, string] => [`${nicPrefix}${n - 1}`, `${side}${n}`]);
        return host === hasStandby ? [...nics, ['spare0', `${side}1`]] : nics;
      }),
      clients: { router: { switch: 'a1', addresses: ['10.71.0.254/24'] } },
    },
    cluster: {
      cluster: 'rack7',
      timing: { nodeTimeout: '3100ms', heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' },
      nets: Object.fromEntries(
        all.map((n) => [`net${n}`, { heartbeat: 'public', ...(n === 1 && { targets: ['10.71.0.254'] }) }]),
      ),
      nodes: eachHost((host, i) =>
        netsOf(host).map((n) => {
          const standby = n === 1 && host === hasStandby ? ['spare0'] : [];
          return [`net${n}`, { primary: `${nicPrefix}${n - 1}`, standby, address: `10.7${n}.0.${i + 1}/24` }];
        }),
      ),
      ...(packages && { packages }),
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'monitor' };
}

export function daemonOf(status: NodeStatus): DaemonStatus {
  const lateness = { p99Ms: 0, maxMs: 0 };
  return { version: '0.12.0', pid: 1, uptimeMs: 0, lateness, shadow: false, inputs: 0, status };
}
