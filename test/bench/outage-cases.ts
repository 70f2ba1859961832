/** The rows of the `outages` benchmark: faults during which a single server would keep serving. alpha is the active node. */

import { setTimeout as sleep } from 'node:timers/promises';
import { runningProgramPids } from '../../drivers/namespaces/programs.js';
import {
  delayTieBreaker,
  evictCode,
  freezeStateDisk,
  installPrivateRuntime,
  mountStateDisk,
  sendInvalidMessages,
} from './outage-faults.js';
import { NODES, VIRTUAL_IP, type OutageSite, type SiteOptions } from './outage-site.js';
import { TIE_BREAKER, TIE_BREAKER_QUORUM } from './tie-breaker.js';

type Step = (site: OutageSite) => Promise<unknown>;

export interface OutageCase extends SiteOptions {
  title: string;
  /** Whether the outage is the price of preventing split brain, and therefore has no budget. */
  isPrice?: true;
  /** Runs before the daemons start. */
  install?: Step;
  /** Runs before the measurement begins. */
  prepare?: Step;
  fault: Step;
}

/** Each fault lasts longer than the 3.3 s after which a keepalived backup takes over. */
const FAULT_MS = 5000;

async function loseStandby(site: OutageSite): Promise<void> {
  await site.inject('power-off beta');
  await sleep(FAULT_MS);
}

const loseTieBreaker: Step = (site) => Promise.all([site.tieBreaker?.end('SIGKILL'), sleep(FAULT_MS)]);

async function stopStandby(site: OutageSite): Promise<void> {
  await site.endDaemon('beta', 'stop');
  await loseStandby(site);
}

/** Leaves the cluster as it is after a failover and a move back, in which beta has won an election. */
async function failOverAndBack(site: OutageSite): Promise<void> {
  if (site.program !== 'baton') return;
  await site.stall('alpha', 2000);
  await site.settle();
}

async function pauseTieBreaker({ tieBreaker }: OutageSite, forMs: number): Promise<void> {
  for (let pause = 0; pause < 5; pause++) {
    tieBreaker?.signal('SIGSTOP');
    await sleep(forMs);
    tieBreaker?.signal('SIGCONT');
    await sleep(2000);
  }
}

async function rebootInTurn(site: OutageSite): Promise<void> {
  await site.reboot('beta');
  await sleep(FAULT_MS);
  await site.reboot('alpha');
  await sleep(FAULT_MS);
}

const applyRevision: Step = (site) => site.apply((text) => `${text}log: { format: text }\n`);

export const OUTAGE_CASES: Record<string, OutageCase> = {
  'frozen-disk': {
    title: "The active node's disk is frozen, and the standby loses power",
    quorum: 'tie-breaker',
    install: mountStateDisk,
    prepare: failOverAndBack,
    fault: (site) => freezeStateDisk(site).then(() => loseStandby(site)),
  },
  replica: {
    title: 'The nodes lose only each other, and the standby cannot serve',
    quorum: 'tie-breaker',
    package: { checks: [{ http: 'http://127.0.0.1:8008/primary', leader: true }] },
    standbyTracking: {
      definition: 'vrrp_script primary {\n  script "/bin/false"\n}',
      reference: 'track_script {\n    primary\n  }',
    },
    install: async (site) => site.program === 'baton' && site.inject('service-off beta web'),
    prepare: failOverAndBack,
    fault: (site) => site.inject('split alpha|beta', FAULT_MS),
  },
  'standby-reboot': {
    title: 'The standby is halted and reboots while the tie-breaker is down',
    quorum: 'tie-breaker',
    prepare: loseTieBreaker,
    fault: (site) => site.haltNode('beta').then(() => site.reboot('beta')),
  },
  'router-restart': {
    title: 'Last node: the router restarts',
    quorum: 'none',
    prepare: loseStandby,
    fault: (site) => site.inject('client-off router', FAULT_MS),
  },
  'last-stall': {
    title: 'Last node: its daemon stalls',
    quorum: 'none',
    prepare: stopStandby,
    fault: (site) => site.stall('alpha', FAULT_MS),
  },
  'last-kill': {
    title: 'Last node: its daemon is killed and not restarted',
    quorum: 'none',
    prepare: stopStandby,
    fault: (site) => site.endDaemon('alpha', 'kill').then(() => sleep(FAULT_MS)),
  },
  'tie-distant': {
    title: 'The standby loses power, with a round trip of 300 ms to the tie-breaker',
    quorum: 'tie-breaker',
    prepare: (site) => delayTieBreaker(site, 300).then(() => sleep(FAULT_MS)),
    fault: loseStandby,
  },
  'tie-pauses': {
    title: 'Last node: the tie-breaker pauses five times for 0.5 s',
    quorum: 'tie-breaker',
    prepare: loseStandby,
    fault: (site) => pauseTieBreaker(site, 500),
  },
  'tie-restart': {
    title: 'Last node: the tie-breaker is restarted',
    quorum: 'tie-breaker',
    prepare: loseStandby,
    fault: async ({ tieBreaker }) => tieBreaker?.end('SIGTERM').then(() => tieBreaker.start()),
  },
  'tie-invalid': {
    title: 'Last node: the tie-breaker receives 20 invalid messages',
    quorum: 'tie-breaker',
    prepare: loseStandby,
    fault: sendInvalidMessages,
  },
  'page-cache': {
    title: "Last node: the daemon's code is evicted from the page cache",
    quorum: 'tie-breaker',
    install: installPrivateRuntime,
    prepare: loseStandby,
    fault: (site) => evictCode(site, FAULT_MS),
  },
  blackout: {
    title: 'The switch forwards nothing, and the package has a program',
    quorum: 'tie-breaker',
    package: { exclusive: false, resources: [{ service: ['/lab/program', 'serve'] }] },
    async fault(site) {
      const pids = async (): Promise<string> => String(await runningProgramPids(site.lab.namespaceOf('alpha'), 'web'));
      const before = await pids();
      if (site.program === 'baton' && before === '') throw new Error('the program has not started');
      await site.inject('switch-mute left', FAULT_MS);
      await sleep(FAULT_MS);
      if ((await pids()) !== before) throw new Error('the program was stopped');
    },
  },
  typo: {
    title: 'The nodes reboot in turn, with a typo in both files',
    quorum: 'none',
    prepare: applyRevision,
    fault(site) {
      const typo = (text: string): string => `${text}fromat: text\n`;
      for (const node of NODES) site.edit(node, { baton: typo, keepalived: typo });
      return rebootInTurn(site);
    },
  },
  draft: {
    title: "The nodes reboot in turn, with a valid draft in the standby's file",
    quorum: 'none',
    prepare: applyRevision,
    fault(site) {
      site.edit('beta', {
        baton: (text) => text.replace(/( *)- address: .*\n/, '$1- { address: 10.77.0.101, net: public }\n$&'),
        keepalived: (text) => text.replace(`${VIRTUAL_IP}/32`, '$&\n    10.77.0.101/32'),
      });
      return rebootInTurn(site);
    },
  },
  'add-tie-breaker': {
    title: 'A tie-breaker is added',
    quorum: 'none',
    async fault(site) {
      await site.tieBreaker?.join('--address', TIE_BREAKER.address);
      await site.tieBreaker?.start();
      await site.apply((text) => text.replace('quorum: none', `quorum: ${JSON.stringify(TIE_BREAKER_QUORUM)}`));
    },
  },
  renumber: {
    title: 'The standby gets another address',
    quorum: 'none',
    async fault(site) {
      await site.ip('beta', 'address delete 10.77.0.2/24 dev eth0', 'address add 10.77.0.12/24 dev eth0');
      await sleep(FAULT_MS);
      await site.apply((text) => text.replace('10.77.0.2/24', '10.77.0.12/24'));
      if (await site.lab.reaches('client', '10.77.0.2')) throw new Error('the old address still answers');
    },
  },
  // A node that is not halted lends no vote at first, because the whole site may be shutting down (rule V5).
  'plain-reboot': {
    title: 'The standby reboots without a halt, soon after the tie-breaker has failed',
    quorum: 'tie-breaker',
    isPrice: true,
    prepare: loseTieBreaker,
    fault: (site) => site.reboot('beta'),
  },
  'all-stall': {
    title: 'All daemons stall',
    quorum: 'tie-breaker',
    isPrice: true,
    fault: (site) => Promise.all(NODES.map((node) => site.stall(node, FAULT_MS))),
  },
  'tie-lost': {
    title: 'Last node: the tie-breaker is unreachable',
    quorum: 'tie-breaker',
    isPrice: true,
    prepare: loseStandby,
    fault: (site) => site.inject(`client-off ${TIE_BREAKER.host}`, FAULT_MS),
  },
  'tie-long-pauses': {
    title: 'Last node: the tie-breaker pauses five times for 1 s, longer than a lease',
    quorum: 'tie-breaker',
    isPrice: true,
    prepare: loseStandby,
    fault: (site) => pauseTieBreaker(site, 1000),
  },
};
