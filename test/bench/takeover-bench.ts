/** Compares failovers by baton and by keepalived in a single run. */

import { parseArgs } from 'node:util';
import { parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { whyKeepalivedUnavailable } from './keepalived.js';
import { dualStackAddresses, floatingAddresses } from './network.js';
import { measureFalseFailovers, type FalseFailoverFigures } from './steadiness.js';
import { formatSpread, formatBenchTable } from './table.js';
import {
  FAILOVER_TRIGGERS,
  measureTakeovers,
  POWER_OFF_OVER_MS,
  QUORUMS,
  RECOVERY_SPREAD_BUDGET_MS,
  takeoverTimings,
  type TakeoverFigures,
} from './takeover.js';

const OPTIONS = {
  runs: { type: 'string' },
  only: { type: 'string' },
  timing: { type: 'string' },
  addresses: { type: 'string' },
  quorum: { type: 'string' },
  coordinator: { type: 'boolean' },
  program: { type: 'string' },
  ipv6: { type: 'boolean' },
  idle: { type: 'string' },
  stress: { type: 'string' },
  busy: { type: 'string' },
  json: { type: 'boolean' },
} as const;
const PARTS = [...FAILOVER_TRIGGERS, 'steadiness'] as const;
const TIMINGS = ['default', '1s', '200ms', '60ms', 'tuned'] as const;
const PROGRAMS = ['baton', 'keepalived'] as const;
const PLANNED_MS = 10;

function read(words: readonly string[]) {
  try {
    const { values } = parseArgs({ args: [...words], options: OPTIONS });
    const counts = (values.addresses ?? '1').split(',').map((text) => parseCountOption('addresses', text, 1));
    const [quorum, ...more] = parseChoiceOption('quorum', values.quorum ?? QUORUMS[0], QUORUMS);
    if (more.length > 0) throw new UsageError('--quorum takes one value');
    return {
      setup: {
        quorum: quorum!,
        isCoordinator: values.coordinator ?? false,
        ...(values.busy !== undefined && { busyPrograms: parseCountOption('busy', values.busy, 1) }),
      },
      programs: parseChoiceOption('program', values.program, PROGRAMS),
      runs: parseCountOption('runs', values.runs, 5),
      parts: parseChoiceOption('only', values.only, PARTS),
      timing: parseChoiceOption('timing', values.timing, TIMINGS),
      // With --ipv6, each IPv4 address gets an IPv6 address beside it.
      addressSets: counts.map((count) => (values.ipv6 ? dualStackAddresses(2 * count) : floatingAddresses(count))),
      idleS: parseCountOption('idle', values.idle, 600),
      stressS: parseCountOption('stress', values.stress, 60),
    };
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError((error as Error).message);
  }
}

export const takeoverBench: Bench = {
  usage: `[--runs N] [--only ${PARTS.join(',')}] [--timing ${TIMINGS.join(',')}] [--quorum ${QUORUMS.join('|')}] [--coordinator] [--program ${PROGRAMS.join(',')}] [--addresses 1,100,500] [--ipv6] [--idle S] [--stress S] [--busy PROGRAMS] [--json]`,
  async run(words, say) {
    const { setup, programs, runs, parts, timing, addressSets, idleS, stressS } = read(words);
    const refusal = whyKeepalivedUnavailable();
    if (refusal !== null) throw new UsageError(refusal);
    const chosen = takeoverTimings().filter((_, i) => timing.includes(TIMINGS[i]!));
    const faults = FAILOVER_TRIGGERS.filter((trigger) => parts.includes(trigger));
    const takeovers: TakeoverFigures[] = [];
    const steadiness: FalseFailoverFigures[] = [];
    for (const each of chosen) {
      for (const addresses of faults.length > 0 ? addressSets : []) {
        for (const program of programs) {
          takeovers.push(...(await measureTakeovers(program, each, addresses, faults, runs, setup, say)));
        }
      }
      if (parts.includes('steadiness')) {
        for (const program of programs) {
          steadiness.push(await measureFalseFailovers(program, each, idleS, stressS, say, setup.busyPrograms));
        }
      }
    }
    const text = [...showTakeovers(takeovers), ...showSteadiness(steadiness)];
    return {
      figures: { takeovers, steadiness },
      text,
      missed: [...missedTakeovers(takeovers), ...missedSteadiness(steadiness)],
    };
  },
};

function showTakeovers(all: readonly TakeoverFigures[]): string[] {
  if (all.length === 0) return [];
  const head = [
    'blow',
    'timing',
    'addresses',
    'program',
    'given up after',
    'outage ms',
    'of the first address',
    'first to last ms',
    'two holders ms',
  ];
  const rows = all.map((figures) => [
    figures.blow,
    figures.timing,
    `${figures.addresses}`,
    figures.program,
    `${figures.detectionMs.toFixed(0)}`,
    formatSpread(figures.outagesMs),
    formatSpread(figures.shortestMs),
    formatSpread(figures.spreadMs),
    formatSpread(figures.twoHoldersMs),
  ]);
  return [
    '',
    'Takeover, seen by a client that pings each millisecond: median (range)',
    '',
    ...formatBenchTable([head, ...rows]),
  ];
}

function showSteadiness(all: readonly FalseFailoverFigures[]): string[] {
  if (all.length === 0) return [];
  const head = ['timing', 'program', 'idle s', 'moves', 'stress s', 'moves', 'CPU % of a core', 'resident MB'];
  const rows = all.map((figures) => [
    figures.timing,
    figures.program,
    `${figures.idleS}`,
    `${figures.idleMoves}`,
    `${figures.stressS}`,
    `${figures.stressMoves}`,
    figures.cpuPercent.toFixed(2),
    figures.rssMb.toFixed(0),
  ]);
  return ['', 'Nothing fails: idle, then with busy programs', '', ...formatBenchTable([head, ...rows])];
}

const nameOf = ({ program, blow, timing, addresses }: TakeoverFigures): string =>
  `${program}, ${blow}, ${timing}, ${addresses} addresses`;

function missedTakeovers(all: readonly TakeoverFigures[]): string[] {
  return all.flatMap((figures) => {
    const failures = figures.failures.map((failure) => `${nameOf(figures)}: ${failure}`);
    if (figures.program !== 'baton') return failures;
    const outage = computeSpread(figures.outagesMs)?.median ?? Infinity;
    const keepalivedFigures = all.find(
      (other) =>
        other.program === 'keepalived' &&
        other.blow === figures.blow &&
        other.timing === figures.timing &&
        other.addresses === figures.addresses,
    );
    const keepalivedMs = computeSpread(keepalivedFigures?.outagesMs ?? [])?.median;
    const broken: string[] = [];
    const promise = (kept: boolean, text: string): void => {
      if (!kept) broken.push(`${nameOf(figures)}: ${text}`);
    };
    if ((figures.blow === 'power-off' || figures.blow === 'links-lost') && figures.addresses === 1) {
      const budget = figures.detectionMs + POWER_OFF_OVER_MS;
      promise(outage <= budget, `outage ${outage.toFixed(1)} ms, budget ${budget} ms`);
      if (keepalivedMs !== undefined && !['own default', 'tuned'].includes(figures.timing)) {
        promise(outage <= keepalivedMs, `outage ${outage.toFixed(1)} ms, keepalived ${keepalivedMs.toFixed(1)} ms`);
      }
    }
    if ((figures.blow === 'planned-move' || figures.blow === 'orderly-stop') && figures.addresses === 1) {
      promise(outage <= PLANNED_MS, `outage ${outage.toFixed(1)} ms, budget ${PLANNED_MS} ms`);
    }
    promise(
      Math.max(0, ...figures.spreadMs) <= RECOVERY_SPREAD_BUDGET_MS,
      `last ${Math.max(0, ...figures.spreadMs).toFixed(0)} ms after first, budget ${RECOVERY_SPREAD_BUDGET_MS} ms`,
    );
    const two = Math.max(0, ...figures.twoHoldersMs);
    promise(two === 0, `two holders for ${two.toFixed(0)} ms`);
    return [...failures, ...broken];
  });
}

function missedSteadiness(all: readonly FalseFailoverFigures[]): string[] {
  return all.flatMap((figures) => {
    if (figures.failure !== undefined) return [`${figures.program}, ${figures.timing}: ${figures.failure}`];
    if (figures.program !== 'baton') return [];
    const keepalivedFigures = all.find((other) => other.program === 'keepalived' && other.timing === figures.timing);
    const moves = figures.idleMoves + figures.stressMoves;
    const allowed =
      keepalivedFigures === undefined || keepalivedFigures.failure !== undefined
        ? 0
        : keepalivedFigures.idleMoves + keepalivedFigures.stressMoves;
    return moves > allowed ? [`${figures.timing}: ${moves} false moves, keepalived ${allowed}`] : [];
  });
}
