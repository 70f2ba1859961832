/**
 * Renders the HTML report of a scenario run: the topology with its faults, the address owners over time, each step with
 * its downtime, and the timeline.
 */

import type { Ms } from '../../base/time.js';
import { renderChart } from '../../render/charts/chart.js';
import { formatDurationLabel, formatScenarioTime } from '../../render/charts/format-time.js';
import { renderTopology } from '../../render/charts/topology.js';
import { markup, type MarkupContent, type Markup } from '../../render/html/markup.js';
import { renderPage, renderSection, renderTable, type SummaryFact } from '../../render/html/page.js';
import type { PaletteColorName } from '../../render/html/palette.js';
import { WHAT_IF_SCENARIO_NAME, type ScenarioReport } from '../report.js';
import { conditionLists } from '../run-conditions.js';
import { longestPingGapLabel, outageLabel, worstDowntimeLabel } from './downtime-labels.js';
import { buildFaultMarks } from './part.js';
import { buildScenarioLanes, type ScenarioLanes } from './scenario-lanes.js';
import { renderTimeline } from './timeline.js';
import { renderZoomView, ZOOM_VIEWS_MAX, significantEventTimes } from './zoom.js';

type Act = ScenarioReport['acts'][number];

/** Returns the scenario report as one self-contained HTML page. */
export function renderScenarioReport(report: ScenarioReport): string {
  const { title, scenario, lab, verdict, reason, failures, setting: layout } = report;
  const lanes = buildScenarioLanes(report);
  const drawing = renderTopology({
    title: `Topology of scenario ${scenario}, with the injected faults`,
    layout,
    marks: buildFaultMarks(lanes.strokes),
    toneOf: lanes.toneOf,
    notes: notesOf(report),
  });
  const body: MarkupContent =
    verdict === 'skipped'
      ? renderSection('Topology', drawing)
      : [
          renderSection('Topology', markup`<figure>${drawing}${TOPOLOGY_LEGEND}</figure>`),
          renderSection('State over time', markup`<figure>${chartOf(report, lanes)}${CHART_LEGEND}</figure>`),
          report.acts.length === 0 ? null : renderSection('Steps and their effect on clients', actTable(report, lanes)),
          report.outages.length + report.connections.length === 0
            ? null
            : renderSection('Clients', clientTable(report)),
          renderSection('Timeline', renderTimeline(report.timeline)),
        ];
  const conditions = conditionLists(report).map(({ heading, lines }) =>
    renderSection(heading, markup`<ul>${lines.map((line) => markup`<li>${line}</li>`)}</ul>`),
  );
  const where =
    lab === 'kernel' ? 'on the kernel, with real daemons and real packets' : 'in the simulator, in virtual time';
  const lead =
    scenario === WHAT_IF_SCENARIO_NAME
      ? `This prediction was made ${where}. The real cluster was not affected.`
      : `The scenario ${scenario} was run ${where}.`;
  return renderPage({
    title: capitalize(title),
    lead: verdict === 'skipped' ? `The scenario ${scenario} was skipped: ${reason ?? 'no reason given'}.` : lead,
    facts: factsOf(report),
    failures,
    body: [conditions, body],
  });
}

const TONE_OF_VERDICT: Record<ScenarioReport['verdict'], PaletteColorName> = {
  passed: 'good',
  failed: 'bad',
  skipped: 'warn',
};

function factsOf(report: ScenarioReport): SummaryFact[] {
  const { scenario, verdict, downtime, outages, holds: ownerships, twoHolders, judged, endedAt, acts } = report;
  // A what-if prediction has no expectations, so it has no pass or fail result.
  const facts: SummaryFact[] =
    scenario === WHAT_IF_SCENARIO_NAME ? [] : [{ name: 'result', value: verdict, tone: TONE_OF_VERDICT[verdict] }];
  if (verdict === 'skipped') return facts;
  if (downtime.length > 0) {
    facts.push({
      name: downtime.length > 1 ? 'most downtime of a package' : 'downtime',
      value: worstDowntimeLabel(downtime),
    });
  }
  const met = judged.filter(({ wrong }) => wrong.length === 0).length;
  facts.push(
    { name: 'length', value: `${(endedAt / 1000).toFixed(1)} s` },
    { name: 'steps', value: String(acts.length) },
  );
  if (judged.length > 0) facts.push({ name: 'expectations met', value: `${met} of ${judged.length}` });
  // Count only virtual IPs if there are any, because a dead node's own address is always down with it.
  const virtual = outages.filter(({ address }) => ownerships.some((one) => one.address === address));
  if (outages.length > 0) {
    facts.push({ name: 'longest ping gap', value: longestPingGapLabel(virtual.length > 0 ? virtual : outages) });
  }
  if (twoHolders) {
    facts.push({
      name: 'split brain',
      value: twoHolders.totalMs === 0 ? '0 ms' : formatDurationLabel(twoHolders.totalMs),
    });
  }
  return facts;
}

function notesOf({ holders }: ScenarioReport): Record<string, string> {
  const notes: Record<string, string> = {};
  for (const [name, node] of Object.entries(holders)) {
    if (node !== null) notes[node] = `${notes[node] === undefined ? 'runs' : `${notes[node]},`} ${name}`;
  }
  return notes;
}

function chartOf({ scenario, acts }: ScenarioReport, { groups, fromMs, toMs }: ScenarioLanes): Markup {
  return renderChart({ title: `${scenario}: state over ${formatScenarioTime(toMs)}`, fromMs, toMs, groups, acts });
}

const TOPOLOGY_LEGEND = markup`<figcaption>The diagram shows the state at the end of the run. The numbers refer to the steps listed below. A red cross or frame marks a component that is still broken, and an amber one marks a component that was repaired. Standby interfaces have a dashed frame.</figcaption>`;

const CHART_LEGEND = markup`<figcaption>The flags mark the steps: pointed for a fault, round for a repair, and square for a command. The bar of an interface is thick while it has addresses, and thin while it is a standby. Red hatching means down, offline or an alarm. A shaded area means that batond was not running on that node, or was frozen. Point at a bar for details.</figcaption>`;

/** Renders a table of the steps, each with its effect on clients and the result of its expectation. */
function actTable(report: ScenarioReport, lanes: ScenarioLanes): Markup {
  const { acts, downtime, outages, timeline } = report;
  const clients = new Set(outages.map(({ client }) => client));
  const columns = [
    { title: 'no.' },
    { title: 'time', number: true },
    { title: 'step' },
    ...downtime.map((it) => ({ title: `downtime of ${it.package}`, number: true })),
    ...outages.map(({ client, address }) => ({
      title: clients.size > 1 ? `ping gap of ${address} for ${client}` : `ping gap of ${address}`,
      number: true,
    })),
    { title: 'expectation' },
  ];
  const notes = timeline.filter(({ what }) => what === 'say');
  const rows = acts.map((act, i): MarkupContent => {
    const precedingNotes = notes.filter(({ at }) => at <= act.at && at > (acts[i - 1]?.at ?? -Infinity));
    return [
      precedingNotes.map(
        ({ text }) => markup`<tr class="story"><td></td><td></td><td colspan="${columns.length - 2}">${text}</td></tr>`,
      ),
      actRow(report, lanes, act, i),
    ];
  });
  return renderTable('Steps', columns, rows);
}

function actRow(report: ScenarioReport, lanes: ScenarioLanes, act: Act, i: number): Markup {
  const nextAt = report.acts.find(({ at }) => at > act.at)?.at ?? Infinity;
  const missed = [
    ...act.downtime.map(({ totalMs }, n) => (report.downtime[n]!.wasServed ? outageLabel(totalMs) : 'never served')),
    ...report.outages.map(({ gaps, answered }) =>
      answered === 0 ? 'never answered' : outageLabel(longestFrom(gaps, act.at, nextAt)),
    ),
  ].map((text) => markup`<td class="number">${text}</td>`);
  const judged = report.judged.filter(({ from, label }) => from === act.at && label === act.what);
  const verdicts = judged.map(({ at, wrong }) =>
    wrong.length === 0
      ? markup`<div class="met">${`met after ${formatDurationLabel(at - act.at)}`}</div>`
      : markup`<div class="unmet">${wrong.join('; ')}</div>`,
  );
  const tone: Record<Act['kind'], PaletteColorName> = { fault: 'bad', heal: 'good', do: 'quiet' };
  return markup`<tr><td><span class="tag ${act.kind} ${tone[act.kind]}">${i + 1}</span></td><td class="number">${formatScenarioTime(act.at)}</td><td>${act.kind === 'do' ? '' : `${act.kind} `}<code>${act.what}</code>${zoomViewForStep(report, lanes, act, i)}</td>${missed}<td>${verdicts}</td></tr>`;
}

/** How long before a step its outage may appear to begin, because pings are a millisecond apart. */
const BEFORE_MS: Ms = 5;

/** Returns the longest of the client outages that began between two steps of the scenario. */
function longestFrom(gaps: ScenarioReport['outages'][number]['gaps'], from: Ms, to: Ms): Ms {
  const own = gaps.filter(({ fromMs }) => fromMs >= from - BEFORE_MS && fromMs < to - BEFORE_MS);
  return own.reduce((longest, { fromMs, toMs }) => Math.max(longest, toMs - fromMs), 0);
}

const ZOOM_MAX_MS = 4000;

/** Renders a zoomed view from shortly before the step until its last effect. */
function zoomViewForStep(report: ScenarioReport, lanes: ScenarioLanes, act: Act, i: number): Markup | null {
  if (report.acts.length > ZOOM_VIEWS_MAX) return null;
  const limit = Math.min(report.acts[i + 1]?.at ?? report.endedAt, act.at + ZOOM_MAX_MS);
  const moments = [
    ...significantEventTimes(lanes).filter((at) => at >= act.at && at < limit),
    ...[...report.downtime.flatMap(({ periods }) => periods), ...report.outages.flatMap(({ gaps }) => gaps)]
      .map(({ toMs }) => toMs)
      .filter((at) => at > act.at && at < limit),
  ];
  if (moments.length === 0) return null;
  const title = `${report.scenario}, step ${i + 1}: ${act.what}`;
  return renderZoomView(title, lanes, report.acts, { fromMs: act.at, toMs: Math.max(...moments) });
}

function clientTable({ outages, connections }: ScenarioReport): Markup {
  const columns = [
    { title: 'client' },
    { title: 'address' },
    { title: 'longest gap', number: true },
    { title: 'pings answered', number: true },
  ];
  const rows = [
    ...outages.map(
      ({ client, address, longestMs, answered, sent }) =>
        markup`<tr><td>${client}</td><td>${address}</td><td class="number">${answered === 0 ? 'never answered' : outageLabel(longestMs)}</td><td class="number">${answered} of ${sent}</td></tr>`,
    ),
    ...connections.map(
      ({ client, address, alive, pauseMaxMs }) =>
        markup`<tr><td>${client}</td><td>${address}, one TCP connection</td><td class="number">${formatDurationLabel(pauseMaxMs)}</td><td class="number">${alive ? 'alive' : markup`<span class="unmet">broken</span>`}</td></tr>`,
    ),
  ];
  return renderTable('Clients', columns, rows);
}

function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
