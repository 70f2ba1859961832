/** Measures the faults of the gateway recipe with baton, and with keepalived in its place. */

import { setTimeout as sleep } from 'node:timers/promises';
import { compileProber, monotonicMs, NetworkProbeProcess } from '../../drivers/namespaces/prober.js';
import { activePairs } from '../keepalived/comparison.js';
import { FAULT_NAMES, FAULTS, GatewaySite, INTERNET, type Fault, type FaultName } from '../recipes/gateway/site.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { formatBenchTable, formatSpread } from './table.js';

const PROGRAMS = ['baton', 'keepalived'] as const;
type Program = (typeof PROGRAMS)[number];

const SLOWER_MAX = 1.1;
const GIVE_UP_MS = 5000;
/** The prober reports no shorter gap. */
const GAP_MIN_MS = 5;
/** With priority 100, VRRP waits 3.61 intervals for its master, which matches baton's timeout of one second. */
const ADVERT_MS = 280;

const instance = (name: string, nic: string, ipv4: string, ipv6: string): string => `vrrp_instance ${name} {
  state BACKUP
  nopreempt
  interface ${nic}
  virtual_router_id 51
  priority 100
  advert_int ${ADVERT_MS / 1000}
  virtual_ipaddress {
    ${ipv4}
  }
  virtual_ipaddress_excluded {
    ${ipv6}
  }
}`;
const KEEPALIVED_FILE = `global_defs {
  vrrp_version 3
  script_user root
}
vrrp_sync_group gateway {
  group {
    lan
    wan
  }
  notify_master "/usr/local/sbin/conntrackd-role start"
  notify_backup "/usr/local/sbin/conntrackd-role halt"
  notify_fault "/usr/local/sbin/conntrackd-role halt"
}
${instance('lan', 'eth0', '10.77.0.100/32', 'fe80::1/64')}
${instance('wan', 'eth1', '203.0.113.100/24', '2001:db8::100/64')}
`;
/** keepalived has no command for a move, but hands over when it stops. */
const KEEPALIVED_MOVE: Fault = {
  inject: ({ host }) => host.run('systemctl stop keepalived'),
  repair: ({ host }) => host.run('systemctl start keepalived'),
};

class Contender {
  readonly #site: GatewaySite;
  #prober: NetworkProbeProcess | undefined;
  #repair: () => unknown = () => {};

  constructor(readonly program: Program) {
    this.#site = new GatewaySite({ suffix: program === 'baton' ? '' : '-vrrp' });
    activePairs.add(this);
  }

  async start(): Promise<void> {
    const site = this.#site;
    await site.setUp();
    if (this.program === 'baton') {
      await site.startBaton();
    } else {
      for (const { host } of site.servers) {
        await host.run(`sed -i 's/{ icmp,/{ 112, icmp,/' /etc/nftables.conf; systemctl reload nftables`);
        await host.write('/etc/keepalived/keepalived.conf', KEEPALIVED_FILE);
        await host.run('apt install --no-install-recommends keepalived; systemctl start keepalived');
      }
    }
    await site.untilAdvertisedTo(site.pc);
    const pings = INTERNET.flatMap((address) => ['ping', address]);
    this.#prober = await NetworkProbeProcess.start(await compileProber(), site.pc.name, 'pc', pings);
  }

  /** Repairs the last fault, and waits until the standby could take over. */
  async recover(): Promise<void> {
    await this.#repair();
    await Promise.all([sleep(2000), this.program === 'baton' && this.#site.untilBatonIsReady()]);
    await this.#site.until(`${this.program} forwards`, () => this.#isOnline() && this.#site.active !== undefined);
  }

  /** Returns the outage, or Infinity if it does not end. */
  async measure(name: FaultName): Promise<number> {
    const fault = name === 'move' && this.program === 'keepalived' ? KEEPALIVED_MOVE : FAULTS[name];
    const active = this.#site.active!;
    this.#repair = () => fault.repair(active);
    await sleep(Math.random() * ADVERT_MS);
    const from = monotonicMs();
    await fault.inject(active);
    const until = monotonicMs() + GIVE_UP_MS;
    while (monotonicMs() < until) {
      await sleep(200);
      if (this.#isOnline() && (this.#site.active ?? active) !== active) {
        return Math.max(GAP_MIN_MS, this.#longestGapMs(from));
      }
    }
    return Infinity;
  }

  #longestGapMs(from: number): number {
    return Math.max(
      0,
      ...this.#prober!.probes(from).flatMap(({ gaps }) => gaps.map(({ fromMs, toMs }) => toMs - fromMs)),
    );
  }

  #isOnline(): boolean {
    return this.#longestGapMs(monotonicMs() - 100) === 0;
  }

  async destroy(): Promise<void> {
    await this.#prober?.stop();
    await this.#site.destroy();
  }
}

type Outages = { fault: FaultName } & Record<Program, number[]>;

function describeOutages(all: readonly number[]): string {
  const ended = all.filter(Number.isFinite);
  if (ended.length === all.length) return formatSpread(all, 0);
  return `${formatSpread(ended, 0)}, no recovery in ${all.length - ended.length} of ${all.length}`;
}

function missedBudget({ fault, baton, keepalived }: Outages): string[] {
  if (baton.includes(Infinity)) return [`${fault}: baton did not recover`];
  const ratio = computeSpread(baton)!.median / computeSpread(keepalived)!.median;
  return ratio > SLOWER_MAX ? [`${fault}: baton takes ${ratio.toFixed(2)} times as long as keepalived`] : [];
}

export const gatewayBench: Bench = {
  usage: `[--only ${FAULT_NAMES.join(',')}] [--runs 3] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, {
      only: { type: 'string' },
      runs: { type: 'string' },
      json: { type: 'boolean' },
    });
    const runs = parseCountOption('runs', options.runs, 3);
    const outages = parseChoiceOption('only', options.only, FAULT_NAMES).map((fault): Outages => ({
      fault,
      baton: [],
      keepalived: [],
    }));
    const contenders = PROGRAMS.map((program) => new Contender(program));
    try {
      for (const contender of contenders) await contender.start();
      // The faults take turns, because baton holds an interface down for longer if it fails repeatedly.
      for (let run = 0; run < runs; run++) {
        for (const row of outages) {
          await Promise.all(contenders.map((contender) => contender.recover()));
          for (const contender of contenders) row[contender.program].push(await contender.measure(row.fault));
          log(
            `${row.fault}: ${PROGRAMS.map((program) => `${program} ${row[program][run]!.toFixed(0)} ms`).join(', ')}`,
          );
        }
      }
    } finally {
      for (const contender of contenders) await contender.destroy();
    }
    const rows = outages.map((row) => [row.fault, ...PROGRAMS.map((program) => describeOutages(row[program]))]);
    const title =
      'Outage in ms of the slower address family, for a client that pings through the gateway: median (range); 5 stands for less, too';
    return {
      figures: { outages },
      text: ['', title, '', ...formatBenchTable([['fault', ...PROGRAMS], ...rows])],
      missed: outages.flatMap(missedBudget),
    };
  },
};
