/** The alert rules and the dashboard that come with baton, and Prometheus's own tool. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import { hasProgram } from '../../src/daemon/program.js';

export const NO_PROMETHEUS = hasProgram('promtool') && hasProgram('prometheus') ? '' : '(needs the package prometheus)';
export const RULES_FILE = resolve('docs/samples/prometheus-rules.yml');

const { groups } = parse(readFileSync(RULES_FILE, 'utf8')) as {
  groups: { rules: { alert: string; expr: string }[] }[];
};

export const RULES = groups.flatMap(({ rules }) => rules);

const { panels } = JSON.parse(readFileSync('docs/samples/grafana-dashboard.json', 'utf8')) as {
  panels: { title: string; targets?: { expr: string }[] }[];
};

/** With the variables filled in, as Grafana does. */
export const QUERIES = panels.flatMap(({ title, targets = [] }) =>
  targets.map(({ expr }) => ({ title, expr: expr.replaceAll('$job', 'baton').replaceAll('$__rate_interval', '1m') })),
);

/** 0: all is well. */
export const CLUSTER_TILE = QUERIES.find(({ title }) => title === 'Cluster')!.expr;

/** What it complains of; empty if it is content. */
export function promtool(words: string[], input = ''): string {
  const { status, stdout, stderr } = spawnSync('promtool', words, { input, encoding: 'utf8' });
  return status === 0 ? '' : `${status}: ${stdout}${stderr}`;
}
