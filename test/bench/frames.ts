/** Counts the frames that the active node of two sends, by kind, beside those of keepalived. */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { TIMING_PROFILES } from '../../src/config/timing.js';
import { waitUntil } from '../kit/wait.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { captureSentFrames, FRAME_KINDS, type FrameKind, type SentFrame } from './frame-capture.js';
import { advertIntervalSeconds, whyKeepalivedUnavailable, withKeepalived } from './keepalived.js';
import { GATEWAY, scenario } from './network.js';
import { activeLabs, destroyLab, closelyFor } from './outage.js';
import { formatBenchTable } from './table.js';

const OPTIONS = { over: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
const NODES = ['alpha', 'beta'];
const VIRTUAL_IP = '10.77.0.100';
/** The time for the announcements to end, and for a fault to be diagnosed. */
const SETTLE_MS = 10_000;
const PING_LIMIT =
  'table ip bench { chain in { type filter hook input priority 0; icmp type echo-request limit rate over 2/second drop; }; }';
/** The budgets for the ARP requests of one interface in a second. */
const [IDLE_BROADCASTS_MAX, PEAK_MAX] = [1, 10];

interface FramesCase {
  program: 'baton' | 'keepalived';
  targets: number;
  router: 'answers' | 'is silent' | 'limits pings';
}

const CASES = {
  idle: { program: 'baton', targets: 1, router: 'answers' },
  silent: { program: 'baton', targets: 1, router: 'is silent' },
  limited: { program: 'baton', targets: 1, router: 'limits pings' },
  'idle-12': { program: 'baton', targets: 12, router: 'answers' },
  'silent-12': { program: 'baton', targets: 12, router: 'is silent' },
  keepalived: { program: 'keepalived', targets: 1, router: 'answers' },
  'keepalived-silent': { program: 'keepalived', targets: 1, router: 'is silent' },
} satisfies Record<string, FramesCase>;
type CaseName = keyof typeof CASES;

interface FrameRates {
  name: CaseName;
  nic: string;
  perSecond: Record<FrameKind, number>;
  /** The most ARP packets in any one second, from the start of the fault. */
  peakArp: number;
}

function framesNetwork(count: number): Scenario {
  const targets = Array.from({ length: count }, (_, i) => `10.77.0.${254 - i}`);
  const wiring = { eth0: 'left', eth1: 'right' };
  const node = (n: number): object => ({ public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${n}/24` } });
  return scenario(
    'frames',
    {
      switches: ['left', 'right'],
      trunks: ['left-right'],
      nodes: { alpha: wiring, beta: wiring },
      clients: { router: { switch: 'left', addresses: targets.map((address) => `${address}/24`) } },
      routes: { alpha: [`default via ${GATEWAY}`], beta: [`default via ${GATEWAY}`] },
    },
    {
      nets: { public: { heartbeat: 'public', targets } },
      nodes: { alpha: node(1), beta: node(2) },
      quorum: 'none',
      packages: { web: { nodes: NODES, resources: [{ address: VIRTUAL_IP, net: 'public' }] } },
    },
  );
}

function peakArpPerSecond(frames: SentFrame[]): number {
  const times = frames.filter(({ kind }) => kind.endsWith('ARP')).map(({ atMs }) => atMs);
  return Math.max(0, ...times.map((from) => times.filter((at) => at >= from && at < from + 1000).length));
}

function activeNamespace(lab: NamespacesLab): string | undefined {
  return NODES.map((node) => lab.namespaceOf(node)).find(
    (namespace) =>
      execFileSync('ip', ['-n', namespace, 'address', 'show', 'to', VIRTUAL_IP], { stdio: 'pipe' }).length > 0,
  );
}

async function countFrames(lab: NamespacesLab, name: CaseName, overS: number): Promise<FrameRates[]> {
  const { program, router }: FramesCase = CASES[name];
  await waitUntil(
    'the virtual IP',
    async () => {
      await sleep(500);
      return activeNamespace(lab) !== undefined;
    },
    closelyFor(60_000),
  );
  await sleep(SETTLE_MS);
  const namespace = activeNamespace(lab)!;
  const nics = program === 'baton' ? ['eth0', 'eth1'] : ['eth0'];
  const captureAll = (seconds: number): Promise<SentFrame[][]> =>
    Promise.all(nics.map((nic) => captureSentFrames(namespace, nic, seconds)));
  const injectFault = async (): Promise<void> => {
    // The captures need a moment to start.
    await sleep(3000);
    if (router === 'is silent') await lab.injectFault({ fault: 'client-off', client: 'router' });
    if (router === 'limits pings') execFileSync('ip', ['netns', 'exec', lab.namespaceOf('router'), 'nft', PING_LIMIT]);
  };
  const [onset] = await Promise.all([captureAll(SETTLE_MS / 1000), injectFault()]);
  return (await captureAll(overS)).map((frames, i) => ({
    name,
    nic: nics[i]!,
    perSecond: Object.fromEntries(
      FRAME_KINDS.map((kind) => [kind, frames.filter((frame) => frame.kind === kind).length / overS]),
    ) as Record<FrameKind, number>,
    peakArp: peakArpPerSecond([...onset[i]!, ...frames]),
  }));
}

async function measure(name: CaseName, overS: number): Promise<FrameRates[]> {
  const { program, targets }: FramesCase = CASES[name];
  const lab = new NamespacesLab();
  activeLabs.add(lab);
  // The lab finds an address's owner with ARP requests, whose replies would be counted.
  lab.watchOnly([]);
  try {
    await lab.build(framesNetwork(targets));
    if (program === 'baton') for (const node of NODES) await lab.startDaemon(node);
    lab.begin();
    if (program === 'baton') return await countFrames(lab, name, overS);
    const intervalS = advertIntervalSeconds(TIMING_PROFILES.default.nodeTimeoutMs);
    return await withKeepalived(lab, NODES, intervalS, [VIRTUAL_IP], () => countFrames(lab, name, overS));
  } finally {
    await destroyLab(lab);
  }
}

function missedBudgets({ name, nic, perSecond, peakArp }: FrameRates): string[] {
  const broadcasts = perSecond['broadcast ARP'];
  const isTooBusy = CASES[name].router === 'answers' && broadcasts > IDLE_BROADCASTS_MAX;
  return [
    ...(isTooBusy
      ? [`${name}, ${nic}: ${broadcasts.toFixed(1)} broadcasts a second, budget ${IDLE_BROADCASTS_MAX}`]
      : []),
    ...(peakArp > PEAK_MAX ? [`${name}, ${nic}: ${peakArp} ARP packets in one second, budget ${PEAK_MAX}`] : []),
  ];
}

export const framesBench: Bench = {
  usage: `[--over S] [--only ${Object.keys(CASES).join(',')}] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const overS = parseCountOption('over', options.over, 30);
    const names = parseChoiceOption('only', options.only, Object.keys(CASES) as CaseName[]);
    const refusal = names.some((name) => CASES[name].program === 'keepalived') ? whyKeepalivedUnavailable() : null;
    if (refusal !== null) throw new UsageError(refusal);
    const rates: FrameRates[] = [];
    for (const name of names) {
      rates.push(...(await measure(name, overS)));
      log(`${name}: measured`);
    }
    const rows = rates.map(({ name, nic, perSecond, peakArp }) => [
      name,
      nic === 'eth0' ? 'primary' : 'standby',
      ...FRAME_KINDS.map((kind) => perSecond[kind].toFixed(1)),
      `${peakArp}`,
    ]);
    const text = [
      '',
      `Frames a second that the active node sends, over ${overS} s`,
      '',
      ...formatBenchTable([['case', 'interface', ...FRAME_KINDS, 'peak ARP'], ...rows]),
    ];
    return { figures: { frames: rates }, text, missed: rates.flatMap(missedBudgets) };
  },
};
