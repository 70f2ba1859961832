/**
 * Compares the idle CPU time of the README's cluster with that of another built checkout. Both clusters run at the same
 * time, so that the machine's other work affects them alike.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { batonExecutablePath } from '../../drivers/namespaces/daemon-process.js';
import { parseBenchOptions, parseCountOption, UsageError, type Bench } from './bench.js';
import { ownCpuMs } from './footprint.js';
import { formatBenchTable } from './table.js';
import { buildReadmeCluster, writePlainHaproxyConfig } from './web-scenarios.js';
import { missingProgramHint, SITE_NODES, withWebSite, type WebSiteFixture } from './web-site.js';

const OPTIONS = {
  baseline: { type: 'string' },
  after: { type: 'string' },
  over: { type: 'string' },
  json: { type: 'boolean' },
} as const;
const GROWTH_BUDGET_PERCENT = 10;

/** Returns each daemon's CPU time as a percentage of a core, first that of the active node. */
async function measureCpu(site: WebSiteFixture, baton: string, afterS: number, overS: number): Promise<number[]> {
  site.lab.watchOnly([]);
  await buildReadmeCluster(site);
  const config = writePlainHaproxyConfig(site);
  const pids = SITE_NODES.map((node) => {
    site.spawn(node, 'haproxy', '-db', '-f', config);
    const own = site.folderOf(node);
    const places = ['--config', `${own}/cluster.yaml`, '--run-dir', `${own}/run`, '--state-dir', `${own}/state`];
    const daemon = site.spawn(node, process.execPath, baton, 'daemon', '--node', node, ...places);
    daemon.stdout!.resume();
    return daemon.pid!;
  });
  await sleep(afterS * 1000);
  const before = pids.map(ownCpuMs);
  await sleep(overS * 1000);
  const percents = pids.map((pid, i) => (ownCpuMs(pid) - before[i]!) / overS / 10);
  const web = (await site.ask('alpha', (control) => control.status()))?.status.packages[0];
  if (web?.state !== 'running' || !SITE_NODES.every((node) => web.checks?.[node]?.passes))
    throw new Error(`the cluster of ${baton} is not healthy: ${JSON.stringify(web)}`);
  return web.node === SITE_NODES[0] ? percents : percents.reverse();
}

export const idleGrowthBench: Bench = {
  usage: '--baseline DIR [--after 60] [--over 90] [--json]',
  async run(args) {
    const options = parseBenchOptions(args, OPTIONS);
    const baseline = options.baseline && resolve(options.baseline, 'bin/baton.js');
    if (!baseline || !existsSync(baseline)) throw new UsageError('--baseline must name a built checkout of baton');
    const refusal = missingProgramHint('haproxy', 'haproxy');
    if (refusal !== null) throw new UsageError(refusal);
    const afterS = parseCountOption('after', options.after, 60);
    const overS = parseCountOption('over', options.over, 90);
    const [before, after] = await withWebSite((old) =>
      withWebSite((site) =>
        Promise.all([measureCpu(old, baseline, afterS, overS), measureCpu(site, batonExecutablePath(), afterS, overS)]),
      ),
    );
    const nodes = ['active', 'standby'].map((role, i) => {
      return { role, before: before[i]!, after: after[i]!, growth: (after[i]! / before[i]! - 1) * 100 };
    });
    return {
      figures: { nodes },
      text: formatBenchTable([
        ['node', 'baseline (% of a core)', 'this checkout', 'growth (%)'],
        ...nodes.map((it) => [it.role, it.before.toFixed(3), it.after.toFixed(3), it.growth.toFixed(1)]),
      ]),
      missed: nodes
        .filter(({ growth }) => growth > GROWTH_BUDGET_PERCENT)
        .map(({ role }) => `the idle CPU time of the ${role} node grew by more than ${GROWTH_BUDGET_PERCENT}%`),
    };
  },
};
