/** The cases of netlink-worker-kernel.test.ts in which the netlink worker must skip some entries and report the others. */

import { execFileSync } from 'node:child_process';
import { LinkTable } from '../../../../drivers/linux/host-network/link-table.js';
import { NO_BULK_ROUTES } from '../../../../drivers/linux/netlink/bulk-routes.js';
import { NetlinkMonitor } from '../../../../drivers/linux/netlink/monitor.js';
import { decodeRoute, RTM_DELROUTE, RTM_NEWROUTE } from '../../../../drivers/linux/netlink/route.js';
import { buildNics, ip, NetlinkWorkerBench } from './netlink-worker-bench.js';

/** Each wait fails if the worker misses the change before it. Returns the most routes in any observation. */
export async function routingDaemon() {
  buildNics();
  ip('route delete default');
  const bench = new NetlinkWorkerBench(['eth0']);
  await bench.observed('eth0', () => true);
  const change = async (lines: string[], destination: string, exists: boolean): Promise<void> => {
    const from = bench.said.length;
    execFileSync('ip', ['-batch', '-'], { input: lines.join('\n') });
    await bench.observed('eth0', ({ routes }) => routes.some((it) => it.destination === destination) === exists, from);
  };
  const add = (destination: string): string => `route add ${destination} via 10.7.0.254 proto bgp`;
  const hosts = Array.from({ length: 5000 }, (_, i) => add(`20.0.${i >> 8}.${i & 255}`));
  await change([...hosts, add('30.0.0.0/8')], '30.0.0.0/8', true);
  await change([add('31.0.0.0/8'), add('default')], '0.0.0.0/0', true);
  await change(['route add 20.1.0.1 via 10.7.0.254'], '20.1.0.1/32', true);
  await change(['route delete default'], '0.0.0.0/0', false);
  await bench.end();
  return Math.max(...bench.said.map((it) => (it.kind === 'host-observed' ? (it.nics[0]?.routes.length ?? 0) : 0)));
}

/** Returns the destinations of the route notifications that pass the filter. */
export function filteredRoutes() {
  buildNics();
  const passed: (string | undefined)[] = [];
  const monitor = new NetlinkMonitor({
    heard: ({ type, payload }) => {
      const changed = type === RTM_NEWROUTE || type === RTM_DELROUTE ? decodeRoute(payload, new LinkTable()) : null;
      if (changed?.table === 9) passed.push(changed.destination);
    },
    lost: () => undefined,
    settled: () => undefined,
  });
  monitor.setFilter(NO_BULK_ROUTES);
  for (const line of ['20.0.0.0/8 proto 8', 'fd20::/64 proto 255', 'default proto bird', '21.0.0.0/8 proto 185']) {
    for (const verb of ['add', 'delete']) ip(`route ${verb} ${line} dev eth0 table 9`);
  }
  monitor.drain();
  monitor.close();
  return passed;
}

export async function deletedPermanentNeighbour() {
  buildNics();
  ip('neigh add 10.7.0.11 lladdr 02:00:00:00:00:0b dev eth0 nud permanent');
  const bench = new NetlinkWorkerBench(['eth0']);
  const before = await bench.observed('eth0', () => true);
  ip('neigh delete 10.7.0.11 dev eth0');
  const after = await bench.observed('eth0', ({ neighbours }) => neighbours.length === 0);
  await bench.end();
  return [before, after].map(({ seen }) => seen.neighbours.length);
}
