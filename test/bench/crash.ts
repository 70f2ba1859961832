/** Kills HAProxy on the active node of the README's cluster, and measures the outage with baton and with keepalived. */

import { execFileSync, type ChildProcess } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { HIGHEST_PRIORITIES, whyKeepalivedUnavailable, withKeepalived, type KeepalivedTracking } from './keepalived.js';
import { formatBenchTable, formatSpread } from './table.js';
import { buildReadmeCluster, writePlainHaproxyConfig } from './web-scenarios.js';
import { missingProgramHint, SITE_NODES, SITE_RESOURCE, withWebSite, type WebSiteFixture } from './web-site.js';

const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
const SETUPS = ['baton', 'baton-tuned', 'track_script', 'track_process', 'highest-priorities'] as const;
const BUDGET_MS = 1000;
const SETTLE_MS = 2000;
/** Each kill happens at a random moment in its own share of this time, which is a multiple of every polling interval. */
const PHASES_MS = 2000;
const DEFAULT_ADVERT_INTERVAL_S = 1;

/** Like keepalived's `track_process`, this check does not wait for a restart of the service. */
const TUNED_CHECK = { every: '100ms', fall: 1 };

type Setup = (typeof SETUPS)[number];

const isBaton = (setup: string): setup is 'baton' | 'baton-tuned' => setup === 'baton' || setup === 'baton-tuned';

/** The nodes share a process table, so each runs HAProxy under its own name. */
const haproxyName = (node: string): string => `ha${process.pid}${node}`;

function tracking(setup: 'track_script' | 'track_process', node: string): KeepalivedTracking {
  const definition =
    setup === 'track_script'
      ? `vrrp_script haproxy {\n  script "/usr/bin/pgrep -x ${haproxyName(node)}"\n}`
      : `vrrp_track_process haproxy {\n  process ${haproxyName(node)}\n}`;
  return { definition, reference: `${setup} {\n    haproxy\n  }` };
}

/** Each run has a new cluster, because baton delays repeated failovers. */
async function measureOutage(site: WebSiteFixture, setup: Setup, phaseMs: number): Promise<number> {
  await buildReadmeCluster(site, setup === 'baton-tuned' ? TUNED_CHECK : {});
  const config = writePlainHaproxyConfig(site);
  const executable = execFileSync('which', ['haproxy'], { encoding: 'utf8' }).trim();
  const [active] = SITE_NODES.map((node): ChildProcess => {
    const link = join(site.folder, haproxyName(node));
    symlinkSync(executable, link);
    return site.spawn(node, link, '-db', '-f', config);
  });
  const kill = async (): Promise<number> => {
    await (isBaton(setup) ? site.start() : site.startClient());
    await sleep(SETTLE_MS + phaseMs);
    return (await site.measure('beta', () => active!.kill('SIGKILL'))).outage;
  };
  if (isBaton(setup)) return kill();
  const addresses = [SITE_RESOURCE.address];
  return withKeepalived(site.lab, SITE_NODES, DEFAULT_ADVERT_INTERVAL_S, addresses, kill, (node) =>
    setup === 'highest-priorities'
      ? { tracking: tracking('track_process', node), priorities: HIGHEST_PRIORITIES }
      : { tracking: tracking(setup, node) },
  );
}

export const crashBench: Bench = {
  usage: `[--runs 9] [--only ${SETUPS.join(',')}] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const runs = parseCountOption('runs', options.runs, 9);
    const refusal = missingProgramHint('haproxy', 'haproxy') ?? whyKeepalivedUnavailable();
    if (refusal !== null) throw new UsageError(refusal);
    const outagesMs: Partial<Record<Setup, number[]>> = {};
    for (const setup of parseChoiceOption('only', options.only, SETUPS)) {
      for (let run = 0; run < runs; run++) {
        const ms = await withWebSite((site) => measureOutage(site, setup, (PHASES_MS * (run + Math.random())) / runs));
        (outagesMs[setup] ??= []).push(ms);
        log(`${setup}: ${ms.toFixed(0)} ms`);
      }
    }
    const rows = Object.entries(outagesMs).map(([setup, values]) => [
      isBaton(setup) ? setup : `keepalived with ${setup}`,
      formatSpread(values, 0),
    ]);
    const medianMs = computeSpread(outagesMs.baton ?? [])?.median ?? 0;
    return {
      figures: { outagesMs },
      text: formatBenchTable([['program', 'outage (ms)'], ...rows]),
      missed: medianMs < BUDGET_MS ? [] : [`the median outage is ${medianMs.toFixed(0)} ms, not under ${BUDGET_MS} ms`],
    };
  },
};
