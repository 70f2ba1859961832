/** Formats the result of a soak run. */

import { downtimeMs, type SoakStatements } from './agreement.js';
import {
  outageLimitMs,
  seconds,
  SERVICES,
  type Service,
  type SoakHistory,
  type JudgedOutage,
  type SoakVerdict,
  SERVICE_PACKAGES,
} from './judge.js';

export function outageText({ from, to, nodeBefore, nodeAfter, bound }: JudgedOutage): string {
  const move = nodeAfter === null ? ', still down' : nodeAfter === nodeBefore ? '' : `, to ${nodeAfter}`;
  return `${seconds(to - from)} (${seconds(outageLimitMs(bound))})${move}`;
}

function table(rows: readonly string[][]): string[] {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column]!))
      .join('  ')
      .trimEnd(),
  );
}

export function formatDowntime(failedRequests: Record<Service, number>, { reports }: SoakStatements): string {
  const rows = Object.entries(reports).map(([node, it]) => [
    node,
    ...SERVICES.map((service) => seconds(it[SERVICE_PACKAGES[service]]?.reduce((sum, { ms }) => sum + ms, 0) ?? NaN)),
  ]);
  const client = ['client', ...SERVICES.map((service) => seconds(downtimeMs(failedRequests[service])))];
  return ['Total downtime in seconds:', ...table([['seen by', ...SERVICES], client, ...rows])].join('\n');
}

export function formatSoakReport(
  { faults, fences, writers, acknowledged }: SoakHistory,
  { outages, violations }: SoakVerdict,
): string {
  const rows = faults.map((fault, index) => {
    const end = faults[index + 1]?.at ?? Infinity;
    const fenced = fences.filter(({ at }) => at >= fault.at && at < end).map(({ node }) => node);
    const cells = SERVICES.map((service) =>
      outages.filter((outage) => outage.fault === fault && outage.service === service).map(outageText),
    );
    return [seconds(fault.at), fault.name, fault.node, ...[...cells, fenced].map((texts) => texts.join('; ') || '-')];
  });
  const mostWriters = Math.max(0, ...writers.map(({ nodes }) => nodes.length));
  return [
    'Outages in seconds, with their limits in parentheses:',
    ...table([['time', 'fault', 'node', ...SERVICES, 'fenced'], ...rows]),
    '',
    `Faults: ${faults.length}. Outages: ${outages.length}. Acknowledged rows: ${acknowledged.length}. Most writers at one time: ${mostWriters}.`,
    ...violations.map((violation) => `VIOLATION: ${violation}`),
    violations.length === 0 ? 'PASSED' : 'FAILED',
  ].join('\n');
}
