/** Measures the CPU and memory of two clusters at the same time, one with `resetConnections` off and one with it on. */

import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { addressPackage, connectionsNetwork, Endpoint, VIRTUAL_IPS } from '../daemon/connections/site.js';
import { waitUntil } from '../kit/wait.js';
import { PATIENCE } from './connections-wake-up.js';
import { cpuSeconds, daemonIn, rssMb } from './idle.js';
import { activeLabs, destroyLab } from './outage.js';

const NODES = { active: 'alpha', standby: 'beta' } as const;
const MANY = 10_000;
/** The first load waits until V8 has compiled the daemon's hot code. Replaced connections make every listing necessary. */
const LOADS = [
  { load: 'none', connections: 0, family: 4, replacedPerSecond: 0, settleMs: 42_000, forMs: 25_000 },
  { load: '10,000 IPv4, idle', connections: MANY, family: 4, replacedPerSecond: 0, settleMs: 4000, forMs: 10_000 },
  {
    load: '10,000 IPv4, 200 new/s',
    connections: MANY,
    family: 4,
    replacedPerSecond: 200,
    settleMs: 4000,
    forMs: 15_000,
  },
  {
    load: '10,000 IPv6, 200 new/s',
    connections: MANY,
    family: 6,
    replacedPerSecond: 200,
    settleMs: 4000,
    forMs: 15_000,
  },
] as const;

interface Usage {
  cpuPercent: number;
  rssMb: number;
}

export interface ListCost {
  load: string;
  connections: number;
  node: keyof typeof NODES;
  off: Usage;
  on: Usage;
}

async function startCluster(lab: NamespacesLab, settings: object): Promise<void> {
  const nodes = Object.values(NODES);
  lab.watchOnly([]);
  await lab.build(connectionsNetwork(nodes, { web: addressPackage(nodes, Object.values(VIRTUAL_IPS), settings) }));
  await Promise.all(nodes.map((node) => lab.startDaemon(node)));
  await waitUntil(
    'the package runs',
    () => lab.journal().some((it) => it.event === 'package' && it.to === 'running'),
    PATIENCE,
  );
}

async function measureUsage(lab: NamespacesLab, node: string, forMs: number): Promise<Usage> {
  const pid = daemonIn(lab.namespaceOf(node));
  const before = { cpu: cpuSeconds(pid), at: performance.now() };
  await sleep(forMs);
  return { cpuPercent: (1e5 * (cpuSeconds(pid) - before.cpu)) / (performance.now() - before.at), rssMb: rssMb(pid) };
}

export async function measureListCosts(log: (line: string) => void): Promise<ListCost[]> {
  const labs = [new NamespacesLab(), new NamespacesLab()] as const;
  const endpoints: Endpoint[] = [];
  const stopEndpoints = async (): Promise<void> => {
    while (endpoints.length > 0) await endpoints.pop()!.stop();
  };
  const costs: ListCost[] = [];
  for (const lab of labs) activeLabs.add(lab);
  try {
    await Promise.all([startCluster(labs[0], { resetConnections: false }), startCluster(labs[1], {})]);
    for (const { load, connections, family, replacedPerSecond, settleMs, forMs } of LOADS) {
      log(`cost with connections: ${load}`);
      for (const lab of connections > 0 ? labs : []) {
        endpoints.push(await Endpoint.serve(lab, NODES.active));
        endpoints.push(await Endpoint.read(lab, 'client', VIRTUAL_IPS[family], connections, replacedPerSecond));
      }
      await sleep(settleMs);
      const measured = (['active', 'standby'] as const).map(async (node): Promise<ListCost> => {
        const [off, on] = await Promise.all(labs.map((lab) => measureUsage(lab, NODES[node], forMs)));
        return { load, connections, node, off: off!, on: on! };
      });
      costs.push(...(await Promise.all(measured)));
      await stopEndpoints();
    }
    return costs;
  } finally {
    await stopEndpoints();
    for (const lab of labs) await destroyLab(lab);
  }
}
