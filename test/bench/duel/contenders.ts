/** Starts the contenders of the duel. Each checks HAProxy, and declares a silent node failed after 1 s. */

import { mkdir, writeFile } from 'node:fs/promises';
import { DaemonProcess } from '../../../drivers/namespaces/daemon-process.js';
import { LabKeyFiles } from '../../../drivers/namespaces/keys.js';
import { parseCheckFlag } from '../../../src/cli/setup/check-flag.js';
import { addNodeToConfig, addNodeToPackages, setTieBreakerInConfig } from '../../../src/cli/setup/draft.js';
import { draftFirstPackage, PACKAGE_NAME } from '../../../src/cli/setup/init-draft.js';
import type { DiscoveredNet } from '../../../src/cli/setup/survey.js';
import { readClusterKeys } from '../../../src/config/key.js';
import { parseCluster } from '../../../src/config/parse.js';
import { deriveTransportKey, serializeCredentials } from '../../../src/config/tie-breaker-credentials.js';
import { TIMING_PROFILES } from '../../../src/config/timing.js';
import { advertIntervalSeconds, Keepalived } from '../keepalived.js';
import { GATEWAY, PREFIX_LENGTH } from '../network.js';
import { NODES, VIRTUAL_IP } from '../outage-site.js';
import { LabTieBreaker, TIE_BREAKER } from '../tie-breaker.js';
import type { DuelSite } from './site.js';

export const BATON_CONTENDERS = ['baton', 'baton-tie-breaker'] as const;
export const KEEPALIVED_CONTENDERS = ['keepalived', 'keepalived-refresh'] as const;
export const CONTENDERS = [...BATON_CONTENDERS, ...KEEPALIVED_CONTENDERS];
export type Contender = (typeof CONTENDERS)[number];

/** Returns whether a pair that already serves is ready for the first fault, which expects the address on alpha. */
export type Preparation = (isOnAlpha: boolean) => Promise<boolean>;

const CLUSTER = 'duel';

export function startContender(contender: Contender, site: DuelSite): Promise<Preparation> {
  switch (contender) {
    case 'baton':
      return startBaton(site, false);
    case 'baton-tie-breaker':
      return startBaton(site, true);
    case 'keepalived':
      return startKeepalived(site, '');
    case 'keepalived-refresh':
      return startKeepalived(site, 'garp_master_refresh 5');
  }
}

/** Returns the file that `baton init` and `baton join` write on physical servers. */
function generatedConfig(key: string): string {
  const netOf = (address: string): DiscoveredNet => ({
    primary: 'eth0',
    standby: [],
    addresses: [{ family: 4, address, prefixLength: PREFIX_LENGTH }],
    gateway: GATEWAY,
    notes: [],
  });
  const net = netOf('10.77.0.1');
  const single = draftFirstPackage({ cluster: CLUSTER, key, node: 'alpha', pauseCause: null }, [net], {
    addresses: [{ address: VIRTUAL_IP, net }],
    checks: [parseCheckFlag('http://127.0.0.1/')],
  });
  const cluster = parseCluster(single);
  const { text } = addNodeToConfig(single, cluster, 'beta', { nets: [netOf('10.77.0.2')], notes: [] })!;
  return addNodeToPackages(text, cluster.packages, 'beta', null);
}

async function startBaton(site: DuelSite, hasTieBreaker: boolean): Promise<Preparation> {
  const key = await new LabKeyFiles(site.folder).install('alpha', false);
  const text = generatedConfig(key);
  const daemons = new Map<string, DaemonProcess>();
  for (const node of NODES) {
    const config = site.pathOf(node, 'cluster.yaml');
    await writeFile(config, hasTieBreaker ? setTieBreakerInConfig(text, TIE_BREAKER.address) : text);
    const daemon = new DaemonProcess({
      node,
      namespace: site.namespaceOf(node),
      folder: site.pathOf(node, ''),
      config,
    });
    daemons.set(node, daemon);
    site.daemons.set(node, daemon);
  }
  if (hasTieBreaker) await startTieBreaker(site, key, daemons);
  await Promise.all([...daemons.values()].map((daemon) => daemon.start()));
  return async (isOnAlpha) => {
    const alpha = daemons.get('alpha')!;
    if (!isOnAlpha) {
      await alpha.runCommand(['package', 'move', PACKAGE_NAME, '--to', 'alpha']);
      return false;
    }
    const membership = (await alpha.status())?.membership;
    return membership?.coordinator === 'alpha' && (!hasTieBreaker || membership.voters.length === 3);
  };
}

/** Writes the credentials itself, because the two commands of `LabTieBreaker.join` would double the cost of a start. */
async function startTieBreaker(site: DuelSite, key: string, daemons: Map<string, DaemonProcess>): Promise<void> {
  const { host, address, port } = TIE_BREAKER;
  const keys = readClusterKeys(key).map((it) => deriveTransportKey(it).toString('hex'));
  const credentials = serializeCredentials({ cluster: CLUSTER, host: address, port, keys });
  await mkdir(site.pathOf(host, ''), { mode: 0o700 });
  await writeFile(site.pathOf(host, 'key'), credentials, { mode: 0o600 });
  await new LabTieBreaker({
    namespaceOf: site.namespaceOf,
    pathOf: (node, name) => site.pathOf(node, name),
    runCommand: (node, command) => daemons.get(node)!.runCommand(command),
  }).start();
}

async function startKeepalived(site: DuelSite, settings: string): Promise<Preparation> {
  const intervalS = advertIntervalSeconds(TIMING_PROFILES.default.nodeTimeoutMs);
  for (const [rank, node] of NODES.entries()) {
    const script = site.pathOf(node, 'connect.sh');
    await writeFile(script, ': < /dev/tcp/127.0.0.1/80\n');
    const tracking = {
      definition: `vrrp_script haproxy {\n  script "/bin/bash ${script}"\n  user root\n  interval 1\n  fall 2\n}`,
      reference: 'track_script {\n    haproxy\n  }',
    };
    const place = { node, namespace: site.namespaceOf(node), folder: site.pathOf(node, ''), rank, tracking, settings };
    const daemon = new Keepalived(place, intervalS, [VIRTUAL_IP]);
    site.daemons.set(node, daemon);
    daemon.start();
  }
  return (isOnAlpha) => Promise.resolve(isOnAlpha);
}
