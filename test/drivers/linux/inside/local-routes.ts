/** Test cases that netlink-worker-kernel.test.ts runs inside a network namespace, about when a new IPv6 address becomes usable. */

import { readFileSync } from 'node:fs';
import { NetlinkWorker } from '../../../../drivers/linux/host-network/netlink-worker.js';
import { enableRealTimeScheduling } from '../../../../drivers/linux/runtime/priority.js';
import { createTempDirectory, removeDirectory } from '../../../kit/directory.js';
import { address, buildNics, ip } from './netlink-worker-bench.js';

/** The worker stops waiting after this time, which another program can cause by holding the kernel's rtnl lock. */
const WAIT_MAX_MS = 100;

/** Adds one address in each round, and counts the worker's reports, and those that come before the local route. */
export function countReports(prefix: string, rounds: number, ...setUp: string[]) {
  buildNics();
  for (const command of setUp) ip(command);
  const runDir = createTempDirectory('netlink');
  const counts = { reports: 0, early: 0 };
  let startedAt = 0;
  const worker = new NetlinkWorker({ nics: ['eth0', 'eth1'], peers: [], settings: [], runDir }, (said) => {
    if (said.kind !== 'host-changed' || said.failed) return;
    const localRoute = new RegExp(`^${prefix}0+${said.id} 80 `, 'm');
    const isUsable = localRoute.test(readFileSync('/proc/net/ipv6_route', 'utf8'));
    counts.reports++;
    if (!isUsable && performance.now() - startedAt < WAIT_MAX_MS) counts.early++;
  });
  // Like a busy host, this thread keeps the kernel's work queue from its processor.
  enableRealTimeScheduling();
  for (let id = 1; id <= rounds; id++) {
    const step = { do: 'add-address', nic: 'eth1', address: address(`${prefix}::${id}/64`) } as const;
    startedAt = performance.now();
    worker.handleInput({ kind: 'change-host', id, steps: [step] });
  }
  removeDirectory(runDir);
  return counts;
}
