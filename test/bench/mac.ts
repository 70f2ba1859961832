/**
 * Measures the cost of moving a MAC address with its IP address. It compares a failover with `mac:` and an interface
 * failover with `mac: follow` against the plain variants. Both networks stay up throughout and are measured
 * alternately.
 */
import { parseArgs } from 'node:util';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { ALPHA_ADDRESS, floatingAddresses, switchNetwork } from './network.js';
import * as outage from './outage.js';
import { formatSpread, formatBenchTable } from './table.js';
import * as takeover from './takeover.js';

const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
const PARTS = ['power-off', 'planned-move', 'local-switch'] as const;
type Part = (typeof PARTS)[number];
const VARIANTS = ['plain', 'mac'] as const;
type Variant = (typeof VARIANTS)[number];

const MAC = '02:ba:73:00:00:64';
const CLIENT = 'client';

export interface MacFigures {
  part: Part;
  /** The longest gap between replies in each run, in milliseconds. */
  outagesMs: Record<Variant, number[]>;
  /** The number of runs with a moving MAC, out of `runs`, after which the client's neighbor entry was unchanged. */
  unchanged: number;
  runs: number;
  failures: string[];
}

/** One network with its daemons. `run` injects a fault once and calls its callback before repairing the fault. */
interface Fixture {
  lab: NamespacesLab;
  address: string;
  untilWell(): Promise<void>;
  run(look: () => Promise<void>): Promise<number | undefined>;
  down(): Promise<void>;
}

async function takeoverFixture(part: Exclude<Part, 'local-switch'>, variant: Variant): Promise<Fixture> {
  const [timing] = takeover.takeoverTimings();
  const addresses = floatingAddresses(1);
  const contender = await takeover.startBatonCluster(timing!, addresses, variant === 'mac' ? MAC : undefined);
  return {
    lab: contender.lab,
    address: addresses[0]!,
    untilWell: () => takeover.waitUntilAddressesStable(contender.lab, addresses),
    async run(look) {
      const figures = {
        blow: part,
        detectionMs: timing!.nodeTimeoutMs,
        outagesMs: [],
        shortestMs: [],
        spreadMs: [],
        twoHoldersMs: [],
      };
      await takeover.runFailoverOnce(contender, figures, addresses, look);
      return figures.outagesMs[0];
    },
    down: () => contender.down(),
  };
}

async function switchFixture(variant: Variant): Promise<Fixture> {
  const lab = await outage.startBenchLab(
    switchNetwork('plain', 'default', variant === 'mac' ? 'follow' : undefined),
    true,
  );
  return {
    lab,
    address: ALPHA_ADDRESS,
    untilWell: () => outage.waitUntilNetHealthy(lab),
    async run(look) {
      const figures = { outagesMs: [], backMs: [], tcpAlive: 0 };
      await outage.runInterfaceFailover(lab, { fault: parseFault('cut alpha.eth0') }, figures, look);
      return figures.outagesMs[0];
    },
    down: () => outage.destroyLab(lab),
  };
}

async function measure(part: Part, runs: number, say: (line: string) => void): Promise<MacFigures> {
  const figures: MacFigures = { part, outagesMs: { plain: [], mac: [] }, unchanged: 0, runs, failures: [] };
  const fixtures: Partial<Record<Variant, Fixture>> = {};
  try {
    for (const variant of VARIANTS)
      fixtures[variant] = await (part === 'local-switch' ? switchFixture(variant) : takeoverFixture(part, variant));
    for (let run = 1; run <= runs; run++)
      for (const variant of VARIANTS) {
        await runOne(figures, variant, fixtures[variant]!).catch((error: unknown) =>
          figures.failures.push(`run ${run}, ${variant}: ${error instanceof Error ? error.message : String(error)}`),
        );
        const last = figures.outagesMs[variant].at(-1)?.toFixed(1) ?? 'none';
        say(`${part}, ${variant}: run ${run} of ${runs}, outage ${last} ms`);
      }
  } catch (error) {
    figures.failures.push(`lab: ${error instanceof Error ? error.message : String(error)}`);
  } finally {
    for (const fixture of Object.values(fixtures)) await fixture.down();
  }
  return figures;
}

async function runOne(figures: MacFigures, variant: Variant, fixture: Fixture): Promise<void> {
  await fixture.untilWell();
  const before = await fixture.lab.neighbour(CLIENT, fixture.address);
  let after: string | null = null;
  const outageMs = await fixture.run(async () => {
    after = await fixture.lab.neighbour(CLIENT, fixture.address);
  });
  if (outageMs !== undefined) figures.outagesMs[variant].push(outageMs);
  if (variant === 'mac' && before !== null && before === after) figures.unchanged++;
}

export function missedMacBudgets(all: readonly MacFigures[]): string[] {
  return all.flatMap(({ part, outagesMs, unchanged, runs, failures }) => [
    ...failures.map((failure) => `${part}: ${failure}`),
    ...VARIANTS.filter((variant) => computeSpread(outagesMs[variant]) === null).map((it) => `${part}: no run of ${it}`),
    ...(unchanged < runs ? [`${part}: the client's entry was unchanged after ${unchanged} of ${runs}`] : []),
  ]);
}

export function formatMacFigures(all: readonly MacFigures[]): string[] {
  const head = ['case', 'plain', 'with the MAC', 'entry unchanged'];
  const rows = all.map(({ part, outagesMs, unchanged, runs }) => [
    ...[part, formatSpread(outagesMs.plain), formatSpread(outagesMs.mac), `${unchanged}/${runs}`],
  ]);
  return [
    '',
    'Outage in ms, seen by a client that pings each millisecond: median (range)',
    '',
    ...formatBenchTable([head, ...rows]),
  ];
}

export const macBench: Bench = {
  usage: `[--runs N] [--only ${PARTS.join(',')}] [--json]`,
  async run(words, say) {
    const { runs, parts } = read(words);
    const figures: MacFigures[] = [];
    for (const part of parts) figures.push(await measure(part, runs, say));
    return { figures: { macs: figures }, text: formatMacFigures(figures), missed: missedMacBudgets(figures) };
  },
};

function read(words: readonly string[]): { runs: number; parts: readonly Part[] } {
  try {
    const { values } = parseArgs({ args: [...words], options: OPTIONS });
    return { runs: parseCountOption('runs', values.runs, 5), parts: parseChoiceOption('only', values.only, PARTS) };
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError((error as Error).message);
  }
}
