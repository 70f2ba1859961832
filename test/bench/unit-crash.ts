/** Kills the master process of Debian's nginx unit on the active node, and measures the outage with baton and with Pacemaker. */

import { setTimeout as sleep } from 'node:timers/promises';
import { hasSystemd } from '../daemon/systemd.js';
import { waitUntil } from '../kit/wait.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { buildNginxCluster, KILL_NGINX, PREPARE_DEBIAN_NGINX, runOnNode } from './debian-nginx.js';
import { computeSpread } from './figures.js';
import { bootPacemaker, whyPacemakerUnavailable } from './pacemaker.js';
import { formatBenchTable, formatSpread } from './table.js';
import { missingProgramHint, withWebSite, type WebSiteFixture } from './web-site.js';

const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
/** The kills are spread evenly over `phasesMs`, which is the interval at which the setup looks for a crash. */
const SETUPS = {
  baton: { title: 'baton', phasesMs: 250 },
  'baton-restart': { title: 'baton, with Restart=on-failure', phasesMs: 250 },
  'pacemaker-10s': { title: 'Pacemaker, monitor every 10 s', phasesMs: 10_000 },
  'pacemaker-1s': { title: 'Pacemaker, monitor every 1 s', phasesMs: 1000 },
};
const ADD_RESTART = `mkdir /run/systemd/system/nginx.service.d
printf '[Service]\\nRestart=on-failure\\n' > /run/systemd/system/nginx.service.d/restart.conf`;
const BUDGET_MS = 1000;
const SETTLE_MS = 3000;

type Setup = keyof typeof SETUPS;

/** Each run has a new cluster, because both programs avoid a node on which nginx has failed. */
async function measureOutage(site: WebSiteFixture, setup: Setup, phase: number): Promise<number> {
  const { phasesMs } = SETUPS[setup];
  site.pinged = [];
  await buildNginxCluster(site, { systemd: 'nginx.service' });
  if (setup === 'baton') {
    await site.start(PREPARE_DEBIAN_NGINX);
  } else if (setup === 'baton-restart') {
    await site.start(`${PREPARE_DEBIAN_NGINX}\n${ADD_RESTART}`);
  } else {
    await bootPacemaker(site, phasesMs / 1000);
    await site.startClient();
    await waitUntil('Pacemaker monitors nginx', async () =>
      (await runOnNode(site, 'alpha', 'cibadmin --query --scope status')).includes(`nginx_monitor_${phasesMs}`),
    );
  }
  await sleep(SETTLE_MS + phase * phasesMs);
  const servedBy = setup === 'baton-restart' ? 'alpha' : 'beta';
  // The workers of nginx still answer for a moment after the kill.
  const crash = (): Promise<void> => runOnNode(site, 'alpha', KILL_NGINX).then(() => sleep(SETTLE_MS));
  return (await site.measure(servedBy, crash)).outage;
}

export const unitCrashBench: Bench = {
  usage: `[--runs 5] [--only ${Object.keys(SETUPS).join(',')}] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const runs = parseCountOption('runs', options.runs, 5);
    const setups = parseChoiceOption('only', options.only, Object.keys(SETUPS) as Setup[]);
    const refusal =
      missingProgramHint('nginx', 'nginx-light') ??
      (hasSystemd ? null : 'needs control groups v2, and systemd: apt-get install systemd') ??
      (setups.some((setup) => setup.startsWith('pacemaker')) ? whyPacemakerUnavailable() : null);
    if (refusal !== null) throw new UsageError(refusal);
    const outagesMs: Partial<Record<Setup, number[]>> = {};
    for (const setup of setups) {
      for (let run = 0; run < runs; run++) {
        const ms = await withWebSite((site) => measureOutage(site, setup, run / runs));
        (outagesMs[setup] ??= []).push(ms);
        log(`${setup}: ${ms.toFixed(0)} ms`);
      }
    }
    const rows = setups.map((setup) => [SETUPS[setup].title, formatSpread(outagesMs[setup]!, 0)]);
    const medianMs = computeSpread(outagesMs.baton ?? [])?.median ?? 0;
    return {
      figures: { outagesMs },
      text: formatBenchTable([['program', 'outage (ms)'], ...rows]),
      missed: medianMs < BUDGET_MS ? [] : [`the median outage is ${medianMs.toFixed(0)} ms, not under ${BUDGET_MS} ms`],
    };
  },
};
