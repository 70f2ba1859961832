/** Formats one network for `baton why`: its faults, and the interfaces of all hosts on it. */

import type { NodeStatus } from '../../core/status.js';
import { describeAlarms } from '../alarm/describe.js';
import { coverageOf, describeCoverage } from '../path-coverage.js';
import type { Colorizer } from './colors.js';
import { summarizeFaults } from './fault-summary.js';
import { hostTable } from './host-table.js';
import { lossCaveat } from './loss-findings.js';
import { nicFaultText } from './nic-fault.js';
import { pluralize } from './words.js';
import { LINE_WIDTH, wrapWords } from './wrap.js';

export function networkDetailText(net: string, status: NodeStatus, paint: Colorizer): string[] {
  return [...networkVerdict(net, status, paint), '', ...hostTable(status, paint, LINE_WIDTH, [net])];
}

function networkVerdict(net: string, status: NodeStatus, paint: Colorizer): string[] {
  const own = status.nets.find(({ name }) => name === net);
  if (own === undefined) {
    return wrapWords(`${status.node} is not on network ${net}, so it knows only what the other hosts report.`);
  }
  const { quality } = own;
  const located = summarizeFaults(status, [{ net, quality }]).map(({ text }) => text);
  // A fault that poll frames do not show, such as a firewall or a lost route, has only an alarm.
  const alarms = describeAlarms(status).filter(({ about }) => about.net === net);
  const faults = located.length > 0 ? located : alarms.map(({ problem }) => problem);
  if (faults.length > 0) return faults.flatMap((text) => wrapWords(text).map(paint.bad));
  const isEveryNicUp = status.configuredNics
    .filter((it) => it.net === net)
    .every(({ node, nics }) => nics.every((nic) => nicFaultText(status, net, `${node}/${nic}`, paint) === null));
  if (!isEveryNicUp) {
    return wrapWords(`baton has located no fault on network ${net}, but not every interface is known to work.`).map(
      paint.warn,
    );
  }
  const paths = quality?.paths.length ?? 0;
  const claim = `Network ${net} is up${paths > 0 ? `, with ${pluralize(paths, 'working path')}` : ''}`;
  const caveat = quality ? lossCaveat({ quality }) : null;
  const verdict = caveat === null ? [paint.good(`${claim}.`)] : wrapWords(`${claim}, but ${caveat}.`).map(paint.warn);
  const coverage = describeCoverage([coverageOf(status, own)]);
  return coverage === null ? verdict : [...verdict, coverage];
}
