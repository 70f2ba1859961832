/**
 * Measures how many requests a saturated service answers behind baton, with and without its counting of clients, and behind
 * keepalived. All sites run throughout, and take turns in runs of a fixed length, so that other load affects them alike.
 */

import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { whyKeepalivedUnavailable } from './keepalived.js';
import { activeLabs } from './outage.js';
import { formatBenchTable, formatSpread } from './table.js';
import { ThroughputSite, VIRTUAL_IP } from './throughput-site.js';

const TEXT = { type: 'string' } as const;

const UNBOUND = `server:
  interface: ${VIRTUAL_IP}
  access-control: 10.77.0.0/24 allow
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  local-zone: "." static
  local-data: "www.example. A 192.0.2.1"
`;
const HAPROXY = `defaults
  mode http
  timeout client 10s
frontend web
  bind ${VIRTUAL_IP}:80
  http-request return content-type text/plain string hello
`;

interface Service {
  /** The share of keepalived's throughput that baton aims for. */
  aimPercent: number;
  server(site: ThroughputSite): string[];
  client(site: ThroughputSite, seconds: number): string[];
  /** Finds the answers per second in the client's output. */
  rate: RegExp;
}

const SERVICES = {
  unbound: {
    aimPercent: 90,
    server: (site) => ['unbound', '-d', '-c', site.write('unbound.conf', UNBOUND)],
    client: (site, seconds) => [
      'dnsperf',
      '-s',
      VIRTUAL_IP,
      '-l',
      String(seconds),
      '-d',
      site.write('queries', 'www.example A\n'.repeat(1000)),
    ],
    rate: /NOERROR \d+ \(100\.00%\).*Queries per second: +([\d.]+)/s,
  },
  haproxy: {
    aimPercent: 95,
    server: (site) => ['haproxy', '-db', '-f', site.write('haproxy.cfg', HAPROXY)],
    client: (_, seconds) => ['wrk', '-t', '1', '-c', '50', '-d', String(seconds), `http://${VIRTUAL_IP}/`],
    rate: /read\nRequests\/sec: +([\d.]+)/,
  },
} satisfies Record<string, Service>;
const NAMES = Object.keys(SERVICES) as (keyof typeof SERVICES)[];

/** The answers per second in each run, and baton's shares in each round of runs. */
type Rates = Record<ThroughputSite['program'] | 'percent' | 'uncountedPercent', number[]>;

const onCore = (core: number, command: string[]): string[] => ['taskset', '-c', String(core), ...command];

function whyUnavailable(): string | null {
  if (availableParallelism() < 2) return 'this benchmark needs one core for the server and one for the client';
  const missing = [...NAMES, 'dnsperf', 'wrk'].filter((program) => spawnSync(program, ['-h']).error);
  return missing.length > 0 ? `a program is missing: apt-get install ${missing.join(' ')}` : whyKeepalivedUnavailable();
}

async function measureRate(site: ThroughputSite, service: Service, seconds: number): Promise<number> {
  const output = await site.run('client', onCore(1, service.client(site, seconds)));
  const rate = Number(service.rate.exec(output)?.[1]);
  if (!(rate > 0)) throw new Error(`the client got errors behind ${site.program}:\n${output}`);
  return rate;
}

export const throughputBench: Bench = {
  usage: `[--runs 15] [--seconds 2] [--only ${NAMES.join(',')}] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, { runs: TEXT, seconds: TEXT, only: TEXT, json: { type: 'boolean' } });
    const runs = parseCountOption('runs', options.runs, 15);
    const seconds = parseCountOption('seconds', options.seconds, 2);
    const names = parseChoiceOption('only', options.only, NAMES);
    const refusal = whyUnavailable();
    if (refusal !== null) throw new UsageError(refusal);
    const sites = [new ThroughputSite('baton'), new ThroughputSite('keepalived'), new ThroughputSite('uncounted')];
    const results = names.map((name) => ({
      name,
      rates: { baton: [], uncounted: [], keepalived: [], percent: [], uncountedPercent: [] } as Rates,
    }));
    try {
      for (const site of sites) {
        activeLabs.add(site);
        await site.start();
        for (const name of NAMES) site.spawn('alpha', onCore(0, SERVICES[name].server(site)));
      }
      for (const { name, rates } of results) {
        for (let run = 0; run < runs; run++) {
          for (const site of run % 2 === 0 ? sites : sites.toReversed()) {
            rates[site.program].push(await measureRate(site, SERVICES[name], seconds));
          }
          rates.percent.push((100 * rates.baton[run]!) / rates.keepalived[run]!);
          rates.uncountedPercent.push((100 * rates.uncounted[run]!) / rates.keepalived[run]!);
          log(`${name}, run ${run + 1} of ${runs}: ${rates.percent[run]!.toFixed(0)}%`);
        }
      }
    } finally {
      for (const site of sites) {
        activeLabs.delete(site);
        await site.destroy();
      }
    }
    const rows = results.map(({ name, rates }) => [
      name,
      ...[rates.baton, rates.keepalived, rates.percent, rates.uncountedPercent].map((values) =>
        formatSpread(values, 0),
      ),
    ]);
    return {
      figures: { throughput: results },
      text: formatBenchTable([
        ['service', 'baton (answers/s)', 'keepalived (answers/s)', "baton's share (%)", 'without counting (%)'],
        ...rows,
      ]),
      missed: results.flatMap(({ name, rates }) => {
        const { median } = computeSpread(rates.percent)!;
        const { aimPercent } = SERVICES[name];
        return median >= aimPercent
          ? []
          : `${name} reaches ${median.toFixed(1)}% of its throughput behind keepalived, not ${aimPercent}%`;
      }),
    };
  },
};
