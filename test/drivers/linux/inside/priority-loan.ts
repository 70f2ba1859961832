/** Test cases that netlink-worker-kernel.test.ts runs inside a network namespace, about the worker's real-time priority. */

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { NetlinkWorkerConnection } from '../../../../drivers/linux/host-network/netlink-worker-port.js';
import { raiseProcessPriority } from '../../../../drivers/linux/runtime/priority.js';
import type { KernelNetworkChange } from '../../../../src/core/action.js';
import { poll, waitUntil } from '../../../kit/wait.js';
import { address, buildNics, interfaceFailoverSteps, ip, NetlinkWorkerBench, route } from './netlink-worker-bench.js';

/** Returns the scheduling of the worker thread, from the fields `policy` and `nice` of proc(5). */
function workerScheduling(): string {
  const stats = readdirSync('/proc/self/task').map((task) => readFileSync(`/proc/self/task/${task}/stat`, 'utf8'));
  const fields = stats.find((stat) => stat.includes('(baton-hands)'))!.split(' ');
  return fields[40] === '1' ? 'real-time' : `nice ${fields[18]}`;
}

async function startWorker() {
  const bench = new NetlinkWorkerBench(['eth0', 'eth1']);
  await bench.observed('eth0', () => true);
  raiseProcessPriority();
  let lastId = 0;

  /** Posts a change as the engine does, and returns the worker's scheduling before the message arrives and afterwards. */
  async function change(steps: KernelNetworkChange[], undo?: KernelNetworkChange[], delayMs = 500) {
    const id = ++lastId;
    const request = { kind: 'change-host', id, steps, ...(undo && { undo }) } as const;
    new NetlinkWorkerConnection({ on: () => undefined, postMessage: () => undefined }, bench.loan).post(request);
    // A scan that is in progress has to end first.
    await poll(() => workerScheduling() === 'real-time', { withinMs: delayMs, everyMs: 1 });
    const whenSent = workerScheduling();
    bench.post(request);
    bench.post({ kind: 'settle', id });
    const result = await bench.until((said) => said.kind === 'host-changed' && said.id === id && said);
    await bench.until((said) => said.kind === 'settled' && said.id === id);
    return { whenSent, afterwards: workerScheduling(), hasFailed: result.failed !== undefined };
  }
  return { bench, change };
}

export async function kindsOfChange() {
  buildNics();
  const { bench, change } = await startWorker();
  const forth = interfaceFailoverSteps('eth0', 'eth1');
  const back = interfaceFailoverSteps('eth1', 'eth0');
  const missing = interfaceFailoverSteps('eth1', 'eth9');
  const manyRoutes = Array.from({ length: 250 }, (_, i) => route(`10.201.${i}.0/24`, 'eth0', { scope: 253 }));
  const copies = manyRoutes.map((each) => ({ do: 'replace-route', route: each }) as const);
  const removals = manyRoutes.map((each) => ({ do: 'delete-route', route: each }) as const);
  const results = {
    failover: await change(forth.steps, forth.undo),
    failedFailover: await change(missing.steps, missing.undo),
    failoverWithManyRoutes: await change([...back.steps, ...copies], [...back.undo, ...removals]),
    virtualIp: await change([{ do: 'add-address', nic: 'eth0', address: address('10.7.0.100/24') }]),
  };
  await bench.end();
  return results;
}

/** Pulls the cable of eth0 while the worker reads a large routing table, and fails over to eth1. */
export async function failoverDuringScan(routes: number) {
  buildNics();
  const lines = Array.from(
    { length: routes },
    (_, i) => `route add 20.${i >> 16}.${(i >> 8) & 255}.${i & 255}/32 via 10.7.0.254 proto bgp\n`,
  );
  execFileSync('ip', ['-batch', '-'], { input: lines.join('') });
  const { bench, change } = await startWorker();
  // The scans follow each other, so that they outlast the command that pulls the cable.
  for (let i = 0; i < 10; i++) bench.post({ kind: 'observe', nics: ['eth0'] });
  const before = bench.countObservations('eth0');
  await waitUntil('the first scan has ended', () => bench.countObservations('eth0') > before, { everyMs: 1 });
  ip('link set p-eth0 down');
  const { steps, undo } = interfaceFailoverSteps('eth0', 'eth1');
  const changed = change(steps, undo, 0);
  const samples: string[] = [];
  await waitUntil(
    'all scans but the last have ended',
    () => {
      samples.push(workerScheduling());
      return bench.countObservations('eth0') >= before + 9;
    },
    { everyMs: 1 },
  );
  const { afterwards, hasFailed } = await changed;
  await bench.end();
  const realTime = samples.filter((sample) => sample === 'real-time').length;
  return { samples: samples.length, realTime, afterwards, hasFailed, standby: ip('address show eth1') };
}
