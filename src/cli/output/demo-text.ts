/** The output of `baton demo`: an introduction, a few sentences for each step, and the summary. */

import type { Ms } from '../../base/time.js';
import type { ScenarioLayout } from '../../render/charts/site-layout.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatTable, type TableColumn } from '../../render/text/table.js';
import { formatCount, joinWithAnd } from '../../render/text/words.js';
import {
  describeActions,
  describeClientOutages,
  outageBetween,
  packageLabel,
  findPackageForEvent,
  type DemoStep,
} from '../../simulation/demo-narration.js';
import type { DemoStartInfo } from '../../simulation/demo.js';
import type { ScenarioReport, TimelineLine } from '../../simulation/report.js';
import { scenarioVerdictText } from './scenario-text.js';

const TIME_WIDTH = 10;

function row(time: string, text: string): string {
  return `${time.padStart(TIME_WIDTH)}  ${text}`;
}

/** Formats a time in seconds since all daemons were running. Any earlier time is shown as `startup`. */
function clock(at: Ms): string {
  return at < 0 ? 'startup' : `${(at / 1000).toFixed(3)} s`;
}

export function introText({ lab, fallbackReason, layout }: DemoStartInfo, paint: Colorizer): string[] {
  const where =
    lab === 'kernel'
      ? 'On this kernel: real daemons and real packets, in temporary network namespaces.'
      : "On the simulator: baton's real failover logic, on a simulated network and in virtual time.";
  const adoptive = layout.packages.flatMap(({ nodes }) => nodes);
  const nodes = layout.nodes.map(({ name }) => name);
  const voters = nodes.filter((name) => !adoptive.includes(name));
  return [
    paint.bold(where),
    ...(fallbackReason === undefined ? [] : [`The demo cannot use real networking here (${fallbackReason}).`]),
    '',
    `The servers are ${joinWithAnd(nodes)}.${voters.map((name) => ` ${name} runs no package; its vote provides a majority.`).join('')}`,
    'A package is a group of virtual IP addresses that fail over together. An elected coordinator assigns',
    'each package to a server, which may answer for it only while it holds a short, renewable lease.',
    `The packages are ${joinWithAnd(layout.packages.map(({ name }) => packageLabel(layout, name)))}.`,
    'A client pings every virtual IP once per millisecond. More than 5 ms without a reply is an outage.',
  ];
}

export function demoStepHeadlineText({ at, text }: TimelineLine, paint: Colorizer): string[] {
  return ['', paint.bold(`At ${(at / 1000).toFixed(1)} s: ${text}`)];
}

function eventText({ what, text, entry }: TimelineLine, layout: ScenarioLayout): string {
  if (entry === undefined) return `${what}: ${text}`;
  const { node, event, peer, nic, net, address, from, to, cause } = entry;
  const change = to !== undefined && from === undefined ? `→ ${to}` : from && `${from} → ${to ?? 'none'}`;
  const parts = [node, event, findPackageForEvent(layout, entry), peer, nic ?? net, address, change, `(${cause})`];
  return parts.filter(Boolean).join(' ');
}

/**
 * Formats one step of the demo, with times relative to the start of that step. With `verbose`, the raw events follow,
 * with times relative to the start of the run.
 */
export function stepText(step: DemoStep, paint: Colorizer, verbose: boolean): string[] {
  const after = (at: Ms): string => (at < 0 ? clock(at) : `+${Math.max(0, Math.round(at - step.fromMs))} ms`);
  const failures = step.lines
    .filter(({ what }) => what === 'unmet')
    .map(({ at, text }) => ({ at, text: paint.bad(`Unexpected result: ${text}`) }));
  const events = verbose ? step.lines : [];
  return [
    ...[...describeActions(step), ...failures].sort((a, b) => a.at - b.at).map(({ at, text }) => row(after(at), text)),
    ...describeClientOutages(step).map((text) => row('', text)),
    ...events.map((line) => paint.dim(row(clock(line.at), `| ${eventText(line, step.layout)}`))),
  ];
}

/** Formats the table of client outages. It has one row for each step of the demo, so that the rows add up to the total. */
function outageTable({ outages, timeline, setting: layout }: ScenarioReport, paint: Colorizer): string[] {
  const headlines = timeline.filter(({ what }) => what === 'say');
  const between = (fromMs: Ms, toMs: Ms): string[] =>
    outages.map((probe) => outageBetween(probe, fromMs, toMs)).map((ms) => (ms === 0 ? '-' : `${ms.toFixed(1)} ms`));
  const columns = outages.map(({ address }): TableColumn => ({ title: address, align: 'right' }));
  const owners = outages.map(({ address }) => layout.packages.find((one) => one.addresses.includes(address))?.name);
  return formatTable(
    [{ title: 'OUTAGE SEEN BY THE CLIENT' }, ...columns],
    [
      ['', ...owners.map((name = '') => paint.dim(name))],
      ...headlines.map(({ at, text }, i) => [text.slice(0, -1), ...between(at, headlines[i + 1]?.at ?? Infinity)]),
      ['Total outage', ...between(-Infinity, Infinity)].map((cell) => paint.bold(cell)),
      ['Pings lost', ...outages.map(({ sent, answered }) => formatCount(sent - answered))],
      ['Pings sent since the address first answered', ...outages.map(({ sent }) => formatCount(sent))],
    ],
    paint.dim,
  );
}

export function summaryText(report: ScenarioReport, paint: Colorizer): string[] {
  const verdict = ['', ...scenarioVerdictText(report, paint, true)];
  if (report.outages.length === 0) return verdict;
  const connections = report.connections.map(({ address, alive, pauseMaxMs }) => {
    const owner = report.setting.nodes.find(({ addresses }) => addresses.includes(address));
    const subject = `The client's TCP connection to ${owner ? `${owner.name} (${address})` : address}`;
    return alive
      ? `${subject} stayed open; its longest pause was ${pauseMaxMs.toFixed(1)} ms.`
      : paint.bad(`${subject} broke.`);
  });
  const splitBrain = report.twoHolders?.overlaps.length
    ? paint.bad(
        `Split brain: two servers answered for the same address for ${report.twoHolders.totalMs.toFixed(1)} ms.`,
      )
    : paint.good('No split brain: two servers never answered for the same address at once.');
  return [
    '',
    ...outageTable(report, paint),
    '',
    'One millisecond of outage costs about one ping, or fewer on a busy host that cannot send a ping every millisecond.',
    'Late replies and gaps of up to 5 ms also cause differences. The lossy cable loses its pings in such short gaps.',
    ...connections,
    splitBrain,
    ...verdict,
  ];
}
