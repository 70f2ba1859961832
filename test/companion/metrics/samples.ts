/** Loads the alert rules and the dashboard that ship with baton, and runs promtool. */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import { isProgramInPath } from '../../../drivers/program.js';

export const PROMETHEUS_SKIP_REASON =
  isProgramInPath('promtool') && isProgramInPath('prometheus') ? '' : '(needs the package prometheus)';
export const RULES_FILE = resolve('docs/samples/prometheus-rules.yml');

const { groups } = parse(readFileSync(RULES_FILE, 'utf8')) as {
  groups: { rules: { alert: string; expr: string }[] }[];
};

export const ALERT_RULES = groups.flatMap(({ rules }) => rules);

const { panels } = JSON.parse(readFileSync('docs/samples/grafana-dashboard.json', 'utf8')) as {
  panels: { title: string; targets?: { expr: string }[] }[];
};

/** The dashboard queries, with their variables substituted as Grafana would. */
export const DASHBOARD_QUERIES = panels.flatMap(({ title, targets = [] }) =>
  targets.map(({ expr }) => ({ title, expr: expr.replaceAll('$job', 'baton').replaceAll('$__rate_interval', '1m') })),
);

/** The query of the dashboard's "Cluster" tile. It returns 0 if the cluster is healthy. */
export const CLUSTER_TILE_QUERY = DASHBOARD_QUERIES.find(({ title }) => title === 'Cluster')!.expr;

/** Runs promtool and returns its error output, or an empty string if it succeeds. */
export function promtool(words: string[], input = ''): string {
  const { status, stdout, stderr } = spawnSync('promtool', words, { input, encoding: 'utf8' });
  return status === 0 ? '' : `${status}: ${stdout}${stderr}`;
}
