/**
 * The outage that a client of a virtual IPv4 and IPv6 address sees when the active node's primary interface loses carrier.
 * baton moves the addresses to the standby interface, or to the other node if there is only one interface. keepalived has no
 * standby interface, so it always fails over to the other node.
 *
 * Every run builds a new cluster. That keeps the default flap limit out of the way, and it measures a daemon's first
 * interface failover, which is the one that users normally get.
 */

import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { mountSmallStateDisk } from '../../drivers/namespaces/disk.js';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { TIMING_PROFILES } from '../../src/config/timing.js';
import { waitUntil } from '../kit/wait.js';
import { buildLastRelease, LAST_RELEASE, type Release } from '../release.js';
import { parseChoiceOption, parseCountOption, parseBenchOptions, UsageError, type Bench } from './bench.js';
import {
  advertIntervalSeconds,
  HIGHEST_PRIORITIES,
  whyKeepalivedUnavailable,
  withKeepalived,
  type KeepalivedNodeOptions,
} from './keepalived.js';
import { floatingAddresses, singleInterfaceNetwork, standbyNetwork, type SingleInterfaceOptions } from './network.js';
import {
  outageSince,
  startBenchLab,
  provokeCarrierEventDelay,
  hasSwitchedTo,
  destroyLab,
  closelyFor,
} from './outage.js';
import { formatSpread, formatBenchTable } from './table.js';
import { waitUntilAddressesStable } from './takeover.js';

const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
const GROUPS = ['baton', 'busy', 'delayed', 'one-interface', 'release', 'keepalived'] as const;
const BUSY_LOOPS = 16;
/** The virtual IPs of a dual-stack `standbyNetwork`. */
const FLOATING = [floatingAddresses(1)[0]!, 'fd77::100'] as const;
const NODES = ['alpha', 'beta'];
const WITHIN_MS = 20_000;
/** The client keeps pinging for this long after the failover, so that a second gap is not missed. */
const OBSERVE_MS = 1200;

interface Outages {
  ipv4Ms: number;
  ipv6Ms: number;
}

interface CarrierCase {
  name: string;
  cards: 'plain' | 'physical';
  /** Present if the nodes have no standby interface. */
  singleInterface?: SingleInterfaceOptions;
  /** The release of baton to run instead of this version. */
  release?: Release;
  /** Whether busy loops compete for the processors during the failover. */
  isBusy?: true;
  /** Seconds between keepalived's advertisements. Absent in a case that measures baton. */
  advertisementS?: number;
  keepalived?: Partial<KeepalivedNodeOptions>;
}

const CASES: Record<(typeof GROUPS)[number], CarrierCase[]> = {
  baton: [{ name: 'baton, idle host', cards: 'plain' }],
  busy: [{ name: `baton, ${BUSY_LOOPS} busy loops`, cards: 'plain', isBusy: true }],
  delayed: [{ name: 'baton, carrier event delayed by the kernel', cards: 'physical' }],
  'one-interface': [
    { name: 'baton, one interface', cards: 'plain', singleInterface: { hasHeartbeatLink: false, timing: 'default' } },
    {
      name: 'baton, one interface and a heartbeat link',
      cards: 'plain',
      singleInterface: { hasHeartbeatLink: true, timing: 'default' },
    },
    {
      name: 'baton, one interface, a heartbeat link and fast timing',
      cards: 'plain',
      singleInterface: { hasHeartbeatLink: true, timing: 'fast' },
    },
  ],
  release: [
    { name: `baton ${LAST_RELEASE}, idle host`, cards: 'plain', release: LAST_RELEASE },
    { name: `baton ${LAST_RELEASE}, ${BUSY_LOOPS} busy loops`, cards: 'plain', release: LAST_RELEASE, isBusy: true },
  ],
  keepalived: [
    {
      name: 'keepalived, 1 s timeout',
      cards: 'plain',
      advertisementS: advertIntervalSeconds(TIMING_PROFILES.default.nodeTimeoutMs),
    },
    { name: 'keepalived, default advert_int', cards: 'plain', advertisementS: 1 },
    {
      name: 'keepalived, heartbeat link and highest priorities',
      cards: 'plain',
      advertisementS: 1,
      keepalived: { nic: 'hb0', addressNic: 'eth0', priorities: HIGHEST_PRIORITIES },
    },
  ],
};

/** The loops run in alpha's namespace, so that the lab ends them when it is destroyed. */
function startBusyLoops(lab: NamespacesLab): void {
  for (let i = 0; i < BUSY_LOOPS; i++) {
    spawn('ip', ['netns', 'exec', lab.namespaceOf('alpha'), 'sh', '-c', 'while :; do :; done'], { stdio: 'ignore' });
  }
}

/** Cuts the primary interface of alpha, waits for the failover and returns the client's longest gaps. */
async function cutPrimary(
  lab: NamespacesLab,
  { cards, isBusy }: CarrierCase,
  hasFailedOver: (since: number) => boolean,
): Promise<Outages> {
  await waitUntilAddressesStable(lab, FLOATING);
  if (isBusy) {
    startBusyLoops(lab);
    await sleep(500);
  }
  if (cards === 'physical') await provokeCarrierEventDelay(lab);
  // Without a random delay, every run would cut the link in the same phase of the daemon's timers.
  else await sleep(Math.random() * 1000);
  const cutAt = lab.now();
  await lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth0' } });
  await waitUntil('the failover', () => hasFailedOver(cutAt), closelyFor(WITHIN_MS));
  await sleep(OBSERVE_MS);
  if (lab.probes().some((probe) => probe.gaps.some((gap) => gap.toMs > lab.now() - OBSERVE_MS / 4))) {
    throw new Error('the client still loses packets after the failover');
  }
  return { ipv4Ms: outageSince(lab, cutAt, FLOATING[0]), ipv6Ms: outageSince(lab, cutAt, FLOATING[1]) };
}

const isOwner = (lab: NamespacesLab, node: string): boolean =>
  FLOATING.every((address) => lab.currentOwner(address) === node);

async function startDaemons(lab: NamespacesLab, { release }: CarrierCase): Promise<void> {
  for (const node of NODES) {
    // An interface failover first writes to the run directory, which is in memory on a real host (/run).
    await mountSmallStateDisk(lab.pathOf(node, 'run'));
    if (release) lab.install(node, buildLastRelease());
    await lab.startDaemon(node);
  }
}

async function measureInterfaceFailover(lab: NamespacesLab, bench: CarrierCase): Promise<Outages> {
  await waitUntil(
    'a ready standby interface',
    async () => {
      await sleep(100);
      const standby = (await lab.status('alpha'))?.nics.find((nic) => nic.name === 'eth1');
      return standby?.health === 'up' && standby.ready?.ok === true;
    },
    closelyFor(WITHIN_MS),
  );
  const outages = await cutPrimary(lab, bench, (since) => hasSwitchedTo(lab, 'eth1', since));
  if (!isOwner(lab, 'alpha')) throw new Error('the floating addresses did not stay on their node');
  return outages;
}

async function measureOnce(bench: CarrierCase): Promise<Outages> {
  const { advertisementS, cards, keepalived = {}, singleInterface } = bench;
  const network = singleInterface ? singleInterfaceNetwork(singleInterface) : standbyNetwork(cards, 'dual-stack');
  const lab = await startBenchLab(network, false);
  const measureNodeFailover = (): Promise<Outages> => cutPrimary(lab, bench, () => isOwner(lab, 'beta'));
  try {
    if (advertisementS !== undefined) {
      return await withKeepalived(lab, NODES, advertisementS, FLOATING, measureNodeFailover, () => keepalived);
    }
    await startDaemons(lab, bench);
    return await (singleInterface ? measureNodeFailover() : measureInterfaceFailover(lab, bench));
  } finally {
    await destroyLab(lab);
  }
}

export const floatingSwitchBench: Bench = {
  usage: `[--runs N] [--only ${GROUPS.join(',')}] [--json]`,
  async run(words, say) {
    const options = parseBenchOptions(words, OPTIONS);
    const runs = parseCountOption('runs', options.runs, 9);
    const groups = parseChoiceOption('only', options.only, GROUPS);
    const refusal = groups.includes('keepalived') ? whyKeepalivedUnavailable() : null;
    if (refusal !== null) throw new UsageError(refusal);

    const cases = groups
      .flatMap((group) => CASES[group])
      .map((bench) => ({ ...bench, outagesMs: [] as number[], ipv6OutagesMs: [] as number[] }));
    const missed: string[] = [];
    for (let run = 1; run <= runs; run++) {
      for (const bench of cases) {
        try {
          const { ipv4Ms, ipv6Ms } = await measureOnce(bench);
          bench.outagesMs.push(ipv4Ms);
          bench.ipv6OutagesMs.push(ipv6Ms);
          say(`${bench.name}: run ${run} of ${runs}, IPv4 ${ipv4Ms.toFixed(1)} ms, IPv6 ${ipv6Ms.toFixed(1)} ms`);
        } catch (error) {
          missed.push(`${bench.name}, run ${run}: ${error instanceof Error ? error.message : String(error)}`);
          say(missed.at(-1)!);
        }
      }
    }

    const rows = cases.map(({ name, outagesMs, ipv6OutagesMs }) => [
      name,
      formatSpread(outagesMs),
      formatSpread(ipv6OutagesMs),
      `${outagesMs.length}`,
    ]);
    const title = 'Carrier loss, seen by a client that pings each floating address every millisecond: median (range)';
    const text = ['', title, '', ...formatBenchTable([['case', 'IPv4 outage ms', 'IPv6 outage ms', 'runs'], ...rows])];
    return { figures: { floatingSwitch: cases }, text, missed };
  },
};
