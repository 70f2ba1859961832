/** Measures what the clients of the DNS recipe notice of a killed server and of a rolling reboot, with baton and with keepalived. */

import { removeDirectory } from '../kit/directory.js';
import { buildBatonPackage, DNS_SERVERS, DnsPair, whyDnsPairUnavailable, type DnsServer } from '../recipes/dns-pair.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { activeLabs } from './outage.js';
import { formatBenchTable, formatSpread } from './table.js';

const TEXT = { type: 'string' } as const;
const PROGRAMS = ['baton', 'keepalived'] as const;
const SERVERS = Object.keys(DNS_SERVERS) as DnsServer[];
const BUDGET_MS = 1000;
const SETTLE_MS = 3000;
/** The kills are spread evenly over this time, which is a multiple of every polling interval. */
const PHASES_MS = 2000;

interface DnsFigures {
  program: (typeof PROGRAMS)[number];
  server: DnsServer;
  /** For each kill, the longer outage of the two address families. */
  outagesMs: number[];
  rebootQueries: number;
  rebootFailures: number;
}

async function measure(pair: DnsPair, runs: number, log: (line: string) => void) {
  await pair.setUp();
  const { ipv4, ipv6 } = await pair.queryDuring(() => pair.rebootBoth());
  const rebootFailures = ipv4.failures.length + ipv6.failures.length;
  log(`rolling reboot: ${rebootFailures} queries failed`);
  const outagesMs: number[] = [];
  for (let run = 0; run < runs; run++) {
    const results = await pair.killServer(SETTLE_MS + (PHASES_MS * run) / runs);
    outagesMs.push(Math.max(results.ipv4.outageMs, results.ipv6.outageMs));
    log(`killed server: ${outagesMs[run]!.toFixed(0)} ms`);
  }
  return { outagesMs, rebootQueries: ipv4.queries + ipv6.queries, rebootFailures };
}

function missedBudgets({ program, server, outagesMs, rebootFailures }: DnsFigures): string[] {
  if (program !== 'baton') return [];
  const longestMs = Math.max(...outagesMs);
  return [
    longestMs < BUDGET_MS
      ? []
      : `${server}: the longest outage is ${longestMs.toFixed(0)} ms, not under ${BUDGET_MS} ms`,
    rebootFailures === 0 ? [] : `${server}: ${rebootFailures} queries failed in the rolling reboot`,
  ].flat();
}

export const dnsBench: Bench = {
  usage: `[--runs 5] [--programs ${PROGRAMS.join(',')}] [--servers ${SERVERS.join(',')}] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, { runs: TEXT, programs: TEXT, servers: TEXT, json: { type: 'boolean' } });
    const runs = parseCountOption('runs', options.runs, 5);
    const programs = parseChoiceOption('programs', options.programs, PROGRAMS);
    const servers = parseChoiceOption('servers', options.servers, SERVERS);
    const refusal = whyDnsPairUnavailable();
    if (refusal !== null) throw new UsageError(`this benchmark ${refusal}`);
    log('building the Debian package');
    const folder = buildBatonPackage();
    const pairs: DnsFigures[] = [];
    try {
      for (const server of servers) {
        for (const program of programs) {
          log(`setting up ${server} with ${program}`);
          const pair = new DnsPair(server, program, folder);
          activeLabs.add(pair);
          try {
            pairs.push({ program, server, ...(await measure(pair, runs, log)) });
          } finally {
            activeLabs.delete(pair);
            await pair.destroy();
          }
        }
      }
    } finally {
      removeDirectory(folder);
    }
    const rows = pairs.map(({ program, server, outagesMs, rebootQueries, rebootFailures }) => [
      `${server} with ${program}`,
      formatSpread(outagesMs, 0),
      `${rebootFailures} of ${rebootQueries}`,
    ]);
    return {
      figures: { pairs },
      text: formatBenchTable([['pair', 'killed server: outage (ms)', 'rolling reboot: failed queries'], ...rows]),
      missed: pairs.flatMap(missedBudgets),
    };
  },
};
