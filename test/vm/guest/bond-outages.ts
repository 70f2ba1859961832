/** Usage, in the guest: `bond-outages.js CONTENDER RUNS`. It prints what the client experiences in each fault, as one line of JSON. */

import { advertIntervalSeconds, Keepalived } from '../../bench/keepalived.js';
import {
  ACTIVE_BACKUP,
  activeNodes,
  dropFrames,
  NODES,
  observeClient,
  PORT_FAULTS,
  restoreActivePorts,
  ROUTER,
  VIRTUAL_IP,
  waitUntilServed,
  withBaton,
  withBondSite,
  type ClientExperience,
} from './bond-site.js';

export type BondOutages = Record<string, ClientExperience[]>;
export type BondContender = keyof typeof CONTENDERS;

/** The ARP monitor asks the router as often as baton polls. */
const ARP_MONITOR = `mode active-backup arp_interval 200 arp_ip_target ${ROUTER} arp_validate active`;
const NODE_TIMEOUT_MS = 1000;
const [contender, runs] = [process.argv[2] as BondContender, Number(process.argv[3])];

async function measure(): Promise<BondOutages> {
  const outages: BondOutages = {};
  for (let run = 0; run < runs; run++) {
    for (const fault of [...PORT_FAULTS, 'uplink'] as const) {
      await restoreActivePorts();
      const [node] = await activeNodes();
      const inject = (): Promise<void> =>
        fault === 'uplink' ? dropFrames(['uplink'], 'dead') : dropFrames([`${node}-eth0`], fault);
      (outages[fault] ??= []).push(await observeClient(inject));
    }
  }
  return outages;
}

async function measureKeepalived(nic: string): Promise<BondOutages> {
  const daemons = NODES.map(
    (node, rank) =>
      new Keepalived(
        { node, namespace: node, folder: `/var/lib/${node}`, rank, nic },
        advertIntervalSeconds(NODE_TIMEOUT_MS),
        [VIRTUAL_IP],
      ),
  );
  for (const daemon of daemons) daemon.start();
  try {
    await waitUntilServed();
    return await measure();
  } finally {
    for (const daemon of daemons) await daemon.end('SIGKILL');
  }
}

const CONTENDERS = {
  baton: (): Promise<BondOutages> =>
    withBondSite(ACTIVE_BACKUP, 'plain', (nic) => withBaton(nic, { bondPorts: 'steer' }, measure)),
  'keepalived-miimon': (): Promise<BondOutages> => withBondSite(ACTIVE_BACKUP, 'plain', measureKeepalived),
  'keepalived-arp': (): Promise<BondOutages> => withBondSite(ARP_MONITOR, 'plain', measureKeepalived),
};

console.log(JSON.stringify(await CONTENDERS[contender]()));
