/** Starts the clusters on which the commands are timed. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { batonExecutablePath } from '../../../drivers/namespaces/daemon-process.js';
import type { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { runIpBatch } from '../../../drivers/namespaces/shell.js';
import { scenarioSchema } from '../../../drivers/scenario/scenario.js';
import { MONITOR_TIMING } from '../../../src/cli/setup/pause-tolerance.js';
import { DAY_MS } from '../../../src/client/link-history.js';
import { UPTIME_FILE_NAME, UPTIME_LOG_FORMAT } from '../../../src/uptime/uptime-file.js';
import { storeFullHistory } from '../../daemon/link-history/stored-history.js';
import { waitUntil } from '../../kit/wait.js';

export interface SiteSize {
  nodes: number;
  packages: number;
  addressesPerPackage: number;
  hasYearOfHistory?: true;
}

export const SITE_SIZES = {
  small: { nodes: 2, packages: 1, addressesPerPackage: 1 },
  tenfold: { nodes: 3, packages: 10, addressesPerPackage: 1 },
  largest: { nodes: 8, packages: 50, addressesPerPackage: 10, hasYearOfHistory: true },
  monitor: { nodes: 24, packages: 0, addressesPerPackage: 0, hasYearOfHistory: true },
} satisfies Record<string, SiteSize>;

export const FIRST_NODE = 'node0';
export const SPARE_HOST = 'spare';
const GATEWAY = '10.77.0.254';
const SECOND_TARGET = '10.77.0.253';
const SPARE_ADDRESS = '10.77.0.200';
const ALIVE_EVERY_MS = 15 * 60_000;

const nodesOf = ({ nodes }: SiteSize): string[] => Array.from({ length: nodes }, (_, i) => `node${i}`);

function clusterOf(size: SiteSize, targets: string[]): object {
  const nodes = nodesOf(size);
  const packageOf = (p: number): object => ({
    nodes,
    resources: Array.from({ length: size.addressesPerPackage }, (_, a) => ({
      address: `10.77.${p + 10}.${a + 1}`,
      net: 'public',
    })),
  });
  // In a monitor, only the first node has a standby, for the commands that need one.
  const standbyOf = (i: number): string[] => (size.packages > 0 || i === 0 ? ['eth1'] : []);
  return {
    cluster: 'shop',
    timing: size.packages > 0 ? 'calm' : MONITOR_TIMING.value,
    console: {},
    ...(nodes.length === 2 && { quorum: 'none' }),
    nets: { public: { heartbeat: 'public', targets } },
    nodes: Object.fromEntries(
      nodes.map((name, i) => [
        name,
        { public: { primary: 'eth0', standby: standbyOf(i), address: `10.77.0.${i + 1}/16` } },
      ]),
    ),
    packages: Object.fromEntries(Array.from({ length: size.packages }, (_, p) => [`p${p}`, packageOf(p)])),
  };
}

async function storeYearOfHistory(stateDir: string, nics: number): Promise<void> {
  mkdirSync(stateDir, { recursive: true, mode: 0o700 });
  await storeFullHistory(stateDir, nics, Date.now());
  const lines = Array.from({ length: (365 * DAY_MS) / ALIVE_EVERY_MS }, (_, i) => {
    const at = i * ALIVE_EVERY_MS;
    const time = new Date(Date.now() - 365 * DAY_MS + at).toISOString();
    return `${JSON.stringify({ format: UPTIME_LOG_FORMAT, time, node: FIRST_NODE, at, event: 'alive' })}\n`;
  });
  writeFileSync(join(stateDir, UPTIME_FILE_NAME), lines.join(''));
}

/** Writes a changed configuration, and an `ssh` that runs its command on the first node. */
function writeScratchFiles(lab: NamespacesLab, size: SiteSize, scratch: string): void {
  const [first, spare] = [FIRST_NODE, SPARE_HOST].map((host) => resolve(lab.pathOf(host, '.')));
  const next = { key: lab.pathOf(FIRST_NODE, 'cluster.key'), ...clusterOf(size, [GATEWAY, SECOND_TARGET]) };
  writeFileSync(join(scratch, 'next.yaml'), stringify(next, { aliasDuplicateObjects: false }));
  const baton = `#!/bin/sh\nexec '${process.execPath}' '${batonExecutablePath()}' "$@"\n`;
  writeFileSync(join(scratch, 'baton'), baton, { mode: 0o755 });
  const ssh = `#!/bin/sh
export PATH=${scratch}:$PATH BATON_RUN_DIR=${first}/run BATON_STATE_DIR=${first}/state SSH_CONNECTION='${SPARE_ADDRESS} 1 10.77.0.1 22'
sed -u 's|${spare}|${first}|g' | ip netns exec ${lab.namespaceOf(FIRST_NODE)} sh -c "$2"
`;
  writeFileSync(join(scratch, 'ssh'), ssh, { mode: 0o755 });
}

export async function startSite(lab: NamespacesLab, size: SiteSize, scratch: string): Promise<void> {
  const nodes = nodesOf(size);
  const scenario = scenarioSchema.parse({
    title: 'commands',
    topology: {
      switches: ['left'],
      nodes: Object.fromEntries([...nodes, SPARE_HOST].map((name) => [name, { eth0: 'left', eth1: 'left' }])),
      clients: { router: { switch: 'left', addresses: [`${GATEWAY}/16`, `${SECOND_TARGET}/16`] } },
    },
    cluster: clusterOf(size, [GATEWAY]),
    steps: [],
    until: '1s',
  });
  await lab.build({ ...scenario, name: 'commands' });
  const spareNetwork = [`address replace ${SPARE_ADDRESS}/16 dev eth0`, `route replace default via ${GATEWAY}`];
  await runIpBatch(lab.namespaceOf(SPARE_HOST), spareNetwork);
  writeScratchFiles(lab, size, scratch);
  if (size.hasYearOfHistory) await storeYearOfHistory(lab.pathOf(FIRST_NODE, 'state'), Math.min(size.nodes * 2, 24));
  for (const node of nodes) await lab.startDaemon(node);
  const isHealthy = async (): Promise<boolean> => {
    const status = await lab.status(FIRST_NODE);
    if (status === null) return false;
    return status.peers.every((it) => it.health === 'alive') && status.packages.every((it) => it.state === 'running');
  };
  await waitUntil('a healthy cluster', isHealthy, { withinMs: 180_000, everyMs: 1000 });
}
