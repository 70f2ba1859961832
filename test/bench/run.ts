/**
 * npm run bench -- NAME [options]
 *
 * Runs a benchmark on this kernel and prints each measurement next to its budget. The exit code is 0 if all budgets are
 * met, 1 if one is missed or a run fails, and 2 for a usage error or if this machine cannot run the kernel lab.
 */

import { availableParallelism, loadavg, release } from 'node:os';
import { kernelLabUnavailableReason as refusalOfLab } from '../../drivers/namespaces/lab.js';
import { activePairs } from '../keepalived/comparison.js';
import { UsageError, type Bench } from './bench.js';
import { bondPortsBench } from './bond-ports.js';
import { bondSocketsBench } from './bond-sockets.js';
import { busyHostBench } from './busy-host.js';
import { commandsBench } from './commands/bench.js';
import { connectionsBench } from './connections.js';
import { webConsoleBench } from './console.js';
import { crashBench } from './crash.js';
import { cutoverBench } from './cutover.js';
import { dnsBench } from './dns.js';
import { duelBench } from './duel/bench.js';
import { floatingSwitchBench } from './floating-switch.js';
import { footprintBench } from './footprint.js';
import { framesBench } from './frames.js';
import { gateBench } from './gate-bench.js';
import { gatewayBench } from './gateway.js';
import { keepalivedImportBench } from './keepalived-import.js';
import { kubernetesBench } from './kubernetes.js';
import { linkHistoryBench } from './link-history.js';
import { linkMonitorBench } from './link-monitor.js';
import { linkQualityBench } from './link-quality/bench.js';
import { interfaceFailoverBench } from './local-switch.js';
import { movesBench } from './moves.js';
import { nfsBench } from './nfs.js';
import { activeLabs } from './outage.js';
import { outagesBench } from './outages-bench.js';
import { packagesBench } from './packages.js';
import { programsBench } from './programs.js';
import { quorumsBench } from './quorums.js';
import { routedBench } from './routed.js';
import { storageBench } from './storage.js';
import { takeoverBench } from './takeover-bench.js';
import { throughputBench } from './throughput.js';
import { unitCrashBench } from './unit-crash.js';
import { whatIfBench } from './what-if-bench.js';

const BENCHES: Record<string, Bench> = {
  'local-switch': interfaceFailoverBench,
  'floating-switch': floatingSwitchBench,
  'bond-ports': bondPortsBench,
  'bond-sockets': bondSocketsBench,
  takeover: takeoverBench,
  quorums: quorumsBench,
  duel: duelBench,
  outages: outagesBench,
  'link-quality': linkQualityBench,
  'link-history': linkHistoryBench,
  'link-monitor': linkMonitorBench,
  crash: crashBench,
  'unit-crash': unitCrashBench,
  moves: movesBench,
  dns: dnsBench,
  kubernetes: kubernetesBench,
  gateway: gatewayBench,
  routed: routedBench,
  cutover: cutoverBench,
  connections: connectionsBench,
  footprint: footprintBench,
  'busy-host': busyHostBench,
  frames: framesBench,
  console: webConsoleBench,
  commands: commandsBench,
  programs: programsBench,
  storage: storageBench,
  nfs: nfsBench,
  gate: gateBench,
  throughput: throughputBench,
  packages: packagesBench,
  'what-if': whatIfBench,
  'keepalived-import': keepalivedImportBench,
};

function usage(text: string): never {
  const lines = Object.entries(BENCHES).map(([name, bench]) => `  npm run bench -- ${name} ${bench.usage}`);
  console.error(`${text}\nusage:\n${lines.join('\n')}`);
  process.exit(2);
}

const [name, ...words] = process.argv.slice(2);
const bench = BENCHES[name ?? ''];
if (bench === undefined) usage(`which bench? There is: ${Object.keys(BENCHES).join(', ')}`);
const refusal = refusalOfLab();
if (refusal !== null) usage(refusal);

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    void Promise.allSettled([...activeLabs, ...activePairs].map((lab) => lab.destroy())).then(() => process.exit(130));
  });
}

// This variable makes Node read all certificates at each start, which takes longer than the rest of the start. Services
// do not have it set.
delete process.env['NODE_EXTRA_CA_CERTS'];

const loadBefore = loadavg()[0]!;
try {
  const { figures, text, missed } = await bench.run(words, (line) => console.error(line));
  const machine = {
    kernel: release(),
    node: process.version,
    cores: availableParallelism(),
    loadBefore,
    loadAfter: loadavg()[0]!,
  };
  if (process.argv.includes('--json')) {
    console.log(JSON.stringify({ machine, ...figures, missed }, null, 2));
  } else {
    const { kernel, node, cores } = machine;
    const load = `load ${loadBefore.toFixed(1)} before and ${machine.loadAfter.toFixed(1)} after`;
    const verdict = missed.length === 0 ? ['All budgets kept.'] : ['Not kept:', ...missed.map((line) => `  ${line}`)];
    console.log([`Linux ${kernel}, Node ${node}, ${cores} cores, ${load}`, ...text, '', ...verdict].join('\n'));
  }
  process.exitCode = missed.length === 0 ? 0 : 1;
} catch (error) {
  if (error instanceof UsageError) usage(error.message);
  throw error;
}
