/**
 * Measures the outages on a routed network with the sample configurations for BIRD and FRR, and those of keepalived with
 * a notify script that switches a BIRD protocol on and off.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { namespacePids, signalAll } from '../../drivers/namespaces/power.js';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { BackgroundProcess, runUnchecked } from '../../drivers/namespaces/shell.js';
import { waitUntil } from '../kit/wait.js';
import { NODES, otherNode, RoutedLab, subnetOf, VIRTUAL_IPS, type RoutedNode } from '../routed/routed-lab.js';
import { PATIENCE, whyRoutingDaemonsUnavailable, type RoutingDaemon } from '../routed/routing-daemons.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { advertIntervalSeconds, whyKeepalivedUnavailable } from './keepalived.js';
import { activeLabs, destroyLab } from './outage.js';
import { formatBenchTable, formatSpread } from './table.js';

const BUDGETS_MS = { move: 100, hang: 200, 'power-off': 1200 };
type Failure = keyof typeof BUDGETS_MS;

/** Each name is the software on the nodes, followed by the software on the router. */
const SETUPS = ['bird-bird', 'frr-bird', 'frr-frr', 'keepalived-bird'] as const;
type Setup = (typeof SETUPS)[number];

/** How long a hung daemon stays hung. */
const HANG_MS = 3000;

/** The software that decides which node is active. */
interface Contender {
  addresses: readonly string[];
  moveTo(node: RoutedNode): Promise<void>;
  signal(node: RoutedNode, signal: NodeJS.Signals): Promise<void>;
  isReady(): Promise<boolean>;
}

async function startBaton(lab: RoutedLab, setup: Setup): Promise<Contender> {
  await lab.startRouting(...(setup.split('-') as [RoutingDaemon, RoutingDaemon]));
  await lab.startCluster();
  return {
    addresses: VIRTUAL_IPS,
    async moveTo(node) {
      const { code, stderr } = await lab.daemons[node].runCommand(['package', 'move', 'web', '--to', node]);
      if (code !== 0) throw new Error(`baton package move: ${stderr}`);
    },
    signal: (node, signal) => Promise.resolve(lab.daemons[node].signal(signal)),
    async isReady() {
      const statuses = await Promise.all(NODES.map((node) => lab.daemons[node].status()));
      return statuses.every((status) => status?.peers.every(({ health }) => health === 'alive'));
    },
  };
}

/** keepalived provides no metric, so it gets BFD, without which a dead node's route would last for the BGP hold time. */
function withBfdAndStaticRoute(config: string): string {
  const bfd = 'protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }';
  const route = `protocol static vip { disabled; ipv4; route ${VIRTUAL_IPS[0]}/32 via "eth0"; }`;
  const text = config
    .replace(/local as \d+;/, '$& bfd on;')
    .replace('RTS_INHERIT', 'RTS_STATIC')
    .replace('bgp_med = krt_metric;', '');
  return [text, bfd, config.includes('uplink') ? route : ''].join('\n');
}

async function startKeepalived(lab: RoutedLab): Promise<Contender> {
  await lab.startRouting('bird', 'bird', withBfdAndStaticRoute);
  const prefer = (preferred: RoutedNode): void => {
    for (const node of NODES) writeFileSync(lab.pathOf(node, 'weight'), node === preferred ? '10\n' : '0\n');
  };
  for (const node of NODES) mkdirSync(lab.pathOf(node));
  prefer('alpha');
  for (const node of NODES) {
    const at = (name: string): string => lab.pathOf(node, name);
    const birdc = `/usr/sbin/birdc -s ${lab.pathOf(`${node}-routing`, 'bird.ctl')}`;
    writeFileSync(
      at('keepalived.conf'),
      `global_defs {\n vrrp_version 3\n script_user root\n}
      track_file weight {\n file ${at('weight')}\n}
      vrrp_instance web {
        interface eth0
        virtual_router_id 1
        priority 171
        advert_int ${advertIntervalSeconds(1000)}
        unicast_src_ip 10.0.${subnetOf(node)}.2
        unicast_peer {\n 10.0.${subnetOf(otherNode(node))}.2\n}
        virtual_ipaddress {\n ${VIRTUAL_IPS[0]}/32\n}
        track_file {\n weight\n}
        notify_master "${birdc} enable vip"
        notify_backup "${birdc} disable vip"
        notify_fault "${birdc} disable vip"
      }\n`,
    );
    const files = ['--use-file', at('keepalived.conf'), '--pid', at('pid'), '--vrrp_pid', at('vrrp_pid')];
    new BackgroundProcess('ip', [
      'netns',
      'exec',
      lab.namespaceOf(node),
      'keepalived',
      '--dont-fork',
      '--vrrp',
      ...files,
    ]);
  }
  return {
    addresses: [VIRTUAL_IPS[0]],
    moveTo: (node) => Promise.resolve(prefer(node)),
    async signal(node, signal) {
      const pids = (await namespacePids(lab.namespaceOf(node))).join();
      const { stdout } = await runUnchecked('ps', ['-o', 'pid=,comm=', '-p', pids]);
      signalAll(
        [...stdout.matchAll(/(\d+) keepalived/g)].map(([, pid]) => Number(pid)),
        signal,
      );
    },
    isReady: () => Promise.resolve(true),
  };
}

interface Measurement {
  setup: Setup;
  failure: Failure;
  outageMs: number;
  bothAnsweredMs: number;
}

/** Injects the failures one after another in a new lab. A power loss must be the last one. */
async function measure(
  setup: Setup,
  failures: readonly Failure[],
  log: (line: string) => void,
): Promise<Measurement[]> {
  const lab = new RoutedLab();
  activeLabs.add(lab);
  try {
    await lab.buildNetwork();
    const contender = await (setup === 'keepalived-bird' ? startKeepalived(lab) : startBaton(lab, setup));
    await lab.startPinging(contender.addresses);
    const routedTo = (): Promise<RoutedNode | null> => lab.routedTo(contender.addresses);
    const measurements: Measurement[] = [];
    for (const failure of failures) {
      await waitUntil(
        'the cluster serves',
        async () => lab.isAnswered('client') && (await contender.isReady()),
        PATIENCE,
      );
      // The random part keeps the failure from always having the same phase relative to the heartbeats.
      await sleep(3000 + 300 * Math.random());
      const [from, since] = [(await routedTo())!, monotonicMs()];
      if (failure === 'move') await contender.moveTo(otherNode(from));
      else if (failure === 'hang') await contender.signal(from, 'SIGSTOP');
      else await lab.powerOff(from);
      await sleep(failure === 'hang' ? HANG_MS : 2000);
      if (failure !== 'hang') {
        await waitUntil('the route has moved', async () => (await routedTo()) === otherNode(from), PATIENCE);
      }
      await waitUntil('the client is answered', () => lab.isAnswered('client'), PATIENCE);
      const [outageMs, bothAnsweredMs] = [lab.longestOutageMs(since), lab.bothAnsweredMs(since)];
      measurements.push({ setup, failure, outageMs, bothAnsweredMs });
      log(
        `${setup}, ${failure}: outage ${outageMs.toFixed(0)} ms, both nodes answered for ${bothAnsweredMs.toFixed(0)} ms`,
      );
      if (failure === 'hang') await contender.signal(from, 'SIGCONT');
    }
    return measurements;
  } finally {
    await destroyLab(lab);
  }
}

export const routedBench: Bench = {
  usage: `[--runs 5] [--setups ${SETUPS.join()}] [--only move,hang,power-off] [--json]`,
  async run(args, log) {
    const text = { type: 'string' } as const;
    const options = parseBenchOptions(args, { runs: text, setups: text, only: text, json: { type: 'boolean' } });
    const missing = whyRoutingDaemonsUnavailable() ?? whyKeepalivedUnavailable();
    if (missing !== null) throw new UsageError(missing);
    const setups = parseChoiceOption('setups', options.setups, SETUPS);
    const all = Object.keys(BUDGETS_MS) as Failure[];
    const failures = all.filter((failure) => parseChoiceOption('only', options.only, all).includes(failure));
    const measurements: Measurement[] = [];
    for (let run = 0; run < parseCountOption('runs', options.runs, 5); run++) {
      for (const setup of setups) measurements.push(...(await measure(setup, failures, log)));
    }
    const missed: string[] = [];
    const rows = setups.flatMap((setup) =>
      failures.map((failure) => {
        const runs = measurements.filter((it) => it.setup === setup && it.failure === failure);
        const [outages, overlaps] = [runs.map((it) => it.outageMs), runs.map((it) => it.bothAnsweredMs)];
        // The budgets assume a router that adds no delay of its own, and FRR waits 60 ms before it installs a route.
        const budgetMs = setup === 'bird-bird' || setup === 'frr-bird' ? BUDGETS_MS[failure] : Infinity;
        const { median } = computeSpread(outages)!;
        if (median >= budgetMs) {
          missed.push(`${setup}, ${failure}: median ${median.toFixed(0)} ms, budget ${budgetMs} ms`);
        }
        if (setup !== 'keepalived-bird' && Math.max(...overlaps) > 0) {
          missed.push(`${setup}, ${failure}: both nodes answered`);
        }
        const budget = budgetMs === Infinity ? '-' : `${budgetMs}`;
        return [`${setup}, ${failure}`, budget, formatSpread(outages, 0), formatSpread(overlaps, 0)];
      }),
    );
    const table = formatBenchTable([['nodes-router, failure', 'budget', 'outage', 'both nodes answer'], ...rows]);
    return { figures: { measurements }, text: ['', 'Times in ms: median (range)', '', ...table], missed };
  },
};
