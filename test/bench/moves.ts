/** Compares what clients notice of planned moves and of a rolling reboot, with baton and with keepalived. */

import { existsSync } from 'node:fs';
import { hasSystemd } from '../daemon/systemd.js';
import { PAIR_SERVICES, type PairServiceName } from '../deb/pair-services.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { whyKeepalivedUnavailable } from './keepalived.js';
import { measurePlannedMoves, type PlannedMoveFigures } from './planned-moves.js';
import { measureRollingReboot, type RebootFigures } from './rolling-reboot.js';
import { formatBenchTable } from './table.js';

const PARTS = ['pings', 'many', 'reboot'] as const;
const PROGRAMS = ['baton', 'keepalived'] as const;
const SERVICES = Object.keys(PAIR_SERVICES) as PairServiceName[];
const FAMILIES = { ipv4: 'IPv4', ipv6: 'IPv6' } as const;
/** The number of virtual IPs in each part. Half of them are IPv6 addresses. */
const ADDRESSES = { pings: 2, many: 500 } as const;
const REBOOT_NEEDS = { wrk: '/usr/bin/wrk', ifupdown: '/sbin/ifup' };

const eachFamily = <T>(of: (family: keyof typeof FAMILIES, name: string) => T): T[] =>
  (['ipv4', 'ipv6'] as const).map((family) => of(family, FAMILIES[family]));

function whyRebootUnavailable(services: readonly PairServiceName[]): string | null {
  if (!hasSystemd) return 'the part "reboot" needs systemd and cgroup2';
  const needs = [REBOOT_NEEDS, ...services.map((name) => PAIR_SERVICES[name].programs)].flatMap((it) =>
    Object.entries(it),
  );
  const missing = needs.flatMap(([name, path]) => (existsSync(path) ? [] : name));
  return missing.length === 0 ? null : `the part "reboot" needs more programs: apt-get install ${missing.join(' ')}`;
}

export const movesBench: Bench = {
  usage: `[--only ${PARTS.join(',')}] [--programs ${PROGRAMS.join(',')}] [--services ${SERVICES.join(',')}] [--moves N] [--json]`,
  async run(words, say) {
    const text = { type: 'string' } as const;
    const values = parseBenchOptions(words, {
      only: text,
      programs: text,
      services: text,
      moves: text,
      json: { type: 'boolean' },
    });
    const parts = parseChoiceOption('only', values.only, PARTS);
    const programs = parseChoiceOption('programs', values.programs, PROGRAMS);
    const services = parseChoiceOption('services', values.services, SERVICES);
    const count = parseCountOption('moves', values.moves, 100);
    const refusal =
      (programs.includes('keepalived') ? whyKeepalivedUnavailable() : null) ??
      (parts.includes('reboot') ? whyRebootUnavailable(services) : null);
    if (refusal !== null) throw new UsageError(refusal);
    const moves: PlannedMoveFigures[] = [];
    const reboots: RebootFigures[] = [];
    for (const part of parts) {
      for (const program of programs) {
        if (part !== 'reboot') moves.push(await measurePlannedMoves(program, ADDRESSES[part], count, say));
        else for (const service of services) reboots.push(await measureRollingReboot(program, service, say));
      }
    }
    return {
      figures: { moves, reboots },
      text: [...showMoves(moves), ...showReboots(reboots)],
      missed: [...moves.flatMap(missedInMoves), ...reboots.flatMap(missedInReboot)],
    };
  },
};

function showMoves(all: readonly PlannedMoveFigures[]): string[] {
  if (all.length === 0) return [];
  const head = ['program', 'addresses', 'moves', 'family', 'pings', 'lost', 'duplicated'];
  const rows = all.flatMap((figures) =>
    eachFamily((family, name) => {
      const { sent, lost, duplicated } = figures[family];
      return [figures.program, figures.addresses, figures.moves, name, sent, lost, duplicated].map(String);
    }),
  );
  const title = 'Planned moves, with one ping per millisecond to the first, middle and last address of each family';
  return ['', title, '', ...formatBenchTable([head, ...rows])];
}

function showReboots(all: readonly RebootFigures[]): string[] {
  if (all.length === 0) return [];
  const head = ['program', 'service', 'family', 'requests', 'errors', 'resets', 'downloads', 'broken', 'shutdowns s'];
  const rows = all.flatMap((figures) =>
    eachFamily((family, name) => {
      const { requests, errors, resets, downloads } = figures[family];
      const shutdowns = figures.shutdownsMs.map((ms) => (ms / 1000).toFixed(1)).join(', ');
      const begun = downloads.complete + downloads.broken;
      return [figures.program, figures.service, name, requests, errors, resets, begun, downloads.broken, shutdowns].map(
        String,
      );
    }),
  );
  const title = 'Rolling reboot of two nodes, under wrk and with downloads in progress';
  return ['', title, '', ...formatBenchTable([head, ...rows])];
}

function missedInMoves(figures: PlannedMoveFigures): string[] {
  const { program, addresses, failure } = figures;
  const losses = eachFamily((family, name) => {
    const { lost, duplicated } = figures[family];
    return program === 'baton' && lost + duplicated > 0 ? `${name}: ${lost} lost, ${duplicated} duplicated` : [];
  });
  return [failure ?? [], ...losses].flat().map((text) => `${program}, ${addresses} addresses, ${text}`);
}

function missedInReboot(figures: RebootFigures): string[] {
  if (figures.program !== 'baton') return [];
  return eachFamily((family, name) => {
    const { errors, resets, downloads } = figures[family];
    if (errors + resets + downloads.broken === 0) return [];
    return `baton, reboot, ${figures.service}, ${name}: ${errors} errors, ${resets} resets, ${downloads.broken} broken downloads`;
  }).flat();
}
