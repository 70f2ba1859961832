/**
 * Renders the HTML report of merged recordings: the address owners over time, each node's view, and a zoomed view of
 * each change. Recordings have no client outage data.
 */

import type { Ms } from '../../base/time.js';
import { renderChart } from '../../render/charts/chart.js';
import type { ChartedScenarioStep } from '../../render/charts/chart.js';
import {
  diagramElementKey,
  type TopologyDiagramElement,
  type DiagramElementMark,
} from '../../render/charts/diagram-element.js';
import { formatDurationLabel, formatScenarioTime } from '../../render/charts/format-time.js';
import type { DaemonDowntimePeriod } from '../../render/charts/node-history.js';
import { renderTopology } from '../../render/charts/topology.js';
import { markup, type Markup } from '../../render/html/markup.js';
import { renderPage, renderSection, renderTable, type SummaryFact } from '../../render/html/page.js';
import { describeEventLogEntry } from '../expectations.js';
import { describeClockAlignment } from '../replay/clock.js';
import { findOwnerOverlaps } from '../replay/recorded-owners.js';
import type { ReplayReport } from '../replay/replay.js';
import { describeReplayLimitations, requestText } from '../replay/wording.js';
import type { TimelineLine } from '../report.js';
import { buildLanes, type ChartLanes } from './scenario-lanes.js';
import { renderTimeline } from './timeline.js';
import { renderZoomView, ZOOM_VIEWS_MAX, significantEventTimes } from './zoom.js';

/** Returns the replay report as one self-contained HTML page. */
export function renderReplayReport(report: ReplayReport): string {
  const { cluster, setting: layout, holds: ownerships, endedAt, clock } = report;
  const away = unrecordedPeriods(report);
  const commands = commandsOf(report);
  const timeline = timelineOf(report, commands);
  const overlaps = findOwnerOverlaps(ownerships, clock.uncertaintyMs);
  const totalMs = overlaps.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  const twoHolders = layout.packages.length === 0 ? null : { totalMs, overlaps };
  const initialLines = linesOf(report.standing);
  const drawn = buildLanes(
    { setting: layout, timeline: [...initialLines, ...timeline], holds: ownerships, outages: [], twoHolders, endedAt },
    away,
    report.simulatedToMs,
  );
  // Leave out the initial state of a recording, which is not a change.
  const initialEntries = new Set(initialLines.map(({ entry }) => entry));
  const lanes = { ...drawn, journal: drawn.journal.filter((entry) => !initialEntries.has(entry)) };
  const changes = changesOf(lanes, commands);
  const drawing = renderTopology({
    title: `Topology of cluster ${cluster}, with the components that failed`,
    layout,
    marks: marksOf(lanes, away, changes, report),
    toneOf: lanes.toneOf,
    notes: notesOf(report),
  });
  const { fromMs, toMs, groups } = lanes;
  const lanesChart = renderChart({
    title: `${cluster}: state over ${formatScenarioTime(toMs)}`,
    fromMs,
    toMs,
    groups,
    acts: changes,
  });
  return renderPage({
    title: `Replay of cluster ${cluster}`,
    lead: leadOf(report),
    facts: factsOf(report, totalMs),
    failures: failuresOf(report),
    body: [
      renderSection('Topology', markup`<figure>${drawing}${TOPOLOGY_LEGEND}</figure>`),
      renderSection('State over time', markup`<figure>${lanesChart}${CHART_LEGEND}</figure>`),
      renderSection('Changes', changeTable(cluster, lanes, changes)),
      renderSection('Timeline', renderTimeline(timeline)),
    ],
  });
}

function leadOf(report: ReplayReport): string {
  const { recordings, clock } = report;
  const nodes = [...new Set(recordings.map(({ node }) => node))].join(', ');
  const source =
    recordings.length === 1
      ? `This report shows the events in a recording of ${nodes}.`
      : `This report merges ${recordings.length} recordings of ${nodes}: ${describeClockAlignment(clock)}.`;
  return [source, ...describeReplayLimitations(report)].join(' ');
}

const TOPOLOGY_LEGEND = markup`<figcaption>The diagram shows the state at the end of the recordings. The numbers refer to the changes listed below. A red frame marks an interface that is down, or a node whose recording ends early. An amber frame marks one that has recovered. Standby interfaces have a dashed frame. If the configuration file names no switches, one switch is drawn for each network.</figcaption>`;

const CHART_LEGEND = markup`<figcaption>A node counts as answering for a virtual IP while the address is configured in its kernel and its gate (the nftables rules) lets the address through. The flags mark the changes listed below. The bar of an interface is thick while it has addresses, and thin while it is a standby. Red hatching means down, offline or an alarm. A shaded area means that there is no recording of the node for that time. Point at a bar for details.</figcaption>`;

/**
 * Missing data within this time of the end is not shown as a gap, because the recordings of running nodes end at
 * slightly different times.
 */
const END_TOLERANCE_MS: Ms = 1000;

/** Returns the periods before, between and after a node's runs for which it has no recording. */
function unrecordedPeriods({ runs, setting: layout, endedAt }: ReplayReport): DaemonDowntimePeriod[] {
  return layout.nodes.flatMap(({ name: node }) => {
    const own = runs.filter((run) => run.node === node).sort((a, b) => a.fromMs - b.fromMs);
    const ends = [0, ...own.map(({ toMs }) => toMs)];
    const starts = [...own.map(({ fromMs }) => fromMs), endedAt];
    return ends.flatMap((fromMs, i): DaemonDowntimePeriod[] => {
      const toMs = starts[i]!;
      const isRest = i === ends.length - 1 && i > 0;
      if (toMs - fromMs <= (isRest ? END_TOLERANCE_MS : 0)) return [];
      return [{ node, fromMs, toMs, text: 'nothing recorded' }];
    });
  });
}

/** Returns the operator commands, leaving out any that change nothing. */
function commandsOf({ asked }: ReplayReport): ChartedScenarioStep[] {
  return asked
    .filter(
      ({ request }) =>
        request.ask !== 'poll-now' && request.ask !== 'file-plan' && !('dryRun' in request && request.dryRun),
    )
    .map(({ at, node, request }) => ({ at, kind: 'do', what: `${node}: ${requestText(request)}` }));
}

function timelineOf({ timeline, violation }: ReplayReport, acts: readonly ChartedScenarioStep[]): TimelineLine[] {
  const lines = [...acts.map(({ at, what }): TimelineLine => ({ at, what: 'do', text: what })), ...linesOf(timeline)];
  if (violation) lines.push({ at: violation.at, what: 'unmet', text: `${violation.invariant}: ${violation.text}` });
  return lines.sort((a, b) => a.at - b.at);
}

function linesOf(lines: ReplayReport['timeline']): TimelineLine[] {
  return lines.map(({ at, node, entry }) => {
    const described = { ...entry, node, at };
    return { at, what: 'journal', text: describeEventLogEntry(described), entry: described };
  });
}

function marksOf(
  { journal }: ChartLanes,
  away: readonly DaemonDowntimePeriod[],
  changes: readonly Change[],
  { standing: initialState, endedAt: endMs }: ReplayReport,
): Map<string, DiagramElementMark> {
  const marks = new Map<string, DiagramElementMark>();
  for (const { node, entry } of initialState) {
    if (entry.nic !== undefined && entry.to?.startsWith('down') === true) {
      marks.set(diagramElementKey({ kind: 'nic', node, nic: entry.nic }), {
        state: 'broken',
        badges: [],
        text: `${entry.to} before the recording begins`,
      });
    }
  }
  const note = (part: TopologyDiagramElement, state: DiagramElementMark['state'], at: Ms, text: string): void => {
    const number = String(changes.findIndex((change) => change.toMs >= at) + 1 || changes.length);
    const before = marks.get(diagramElementKey(part));
    const badges = [...new Set([...(before?.badges ?? []), number])];
    marks.set(diagramElementKey(part), { state, badges, text: before ? `${before.text}; ${text}` : text });
  };
  for (const { node, nic, event, to = '', at } of journal) {
    if (event !== 'nic-health' || nic === undefined) continue;
    const part: TopologyDiagramElement = { kind: 'nic', node, nic };
    if (to.startsWith('down')) {
      note(part, 'broken', at, `${to} from ${formatScenarioTime(at)}`);
    } else if (marks.get(diagramElementKey(part))?.state === 'broken') {
      note(part, 'repaired', at, `${to} at ${formatScenarioTime(at)}`);
    }
  }
  // Skip absences at the very beginning, because a node that starts later than the first one has not failed.
  for (const { node, fromMs, toMs } of away.filter((absence) => absence.fromMs > 0)) {
    const text = `nothing recorded from ${formatScenarioTime(fromMs)} to ${formatScenarioTime(toMs)}`;
    note({ kind: 'node', name: node }, toMs === endMs ? 'broken' : 'repaired', fromMs, text);
  }
  return marks;
}

/** Returns a note for each node that lists the packages that it runs at the end. */
function notesOf({ holds: ownerships, setting: layout, endedAt }: ReplayReport): Record<string, string> {
  const notes: Record<string, string> = {};
  for (const { name, addresses } of layout.packages) {
    for (const { node } of ownerships.filter(({ address, toMs }) => address === addresses[0] && toMs === endedAt)) {
      notes[node] = `${notes[node] === undefined ? 'runs' : `${notes[node]},`} ${name}`;
    }
  }
  return notes;
}

function factsOf(report: ReplayReport, twiceMs: Ms): SummaryFact[] {
  const { recordings, violation, invariants, endedAt, simulatedToMs, clock } = report;
  const agrees = recordings.every(({ differs }) => differs === undefined);
  const until = agrees ? '' : ` up to ${formatScenarioTime(simulatedToMs)}`;
  return [
    agrees
      ? { name: 'simulation', value: 'matches the recording', tone: 'good' }
      : { name: 'simulation', value: `ends at ${formatScenarioTime(simulatedToMs)}`, tone: 'warn' },
    violation === undefined
      ? { name: `invariants satisfied${until}`, value: invariants.join(' ') }
      : { name: 'invariant violated', value: violation.invariant, tone: 'bad' },
    { name: 'length', value: `${(endedAt / 1000).toFixed(1)} s` },
    { name: 'inputs', value: String(recordings.reduce((sum, { inputs }) => sum + inputs, 0)) },
    ...(clock.uncertaintyMs > 0
      ? [{ name: 'clock error', value: `≤ ${formatDurationLabel(clock.uncertaintyMs)}` }]
      : []),
    ...(twiceMs > 0 ? [{ name: 'split brain', value: formatDurationLabel(twiceMs) }] : []),
  ];
}

/**
 * Lists the failures. A difference between simulation and recording is not a failure of the cluster, so the
 * introduction explains it instead.
 */
function failuresOf({ violation }: ReplayReport): string[] {
  if (!violation) return [];
  return [`Invariant ${violation.invariant} was violated at ${formatScenarioTime(violation.at)}: ${violation.text}`];
}

/** Events that are closer together than this are grouped into one change. */
const APART_MS: Ms = 2000;
const EVENTS_SHOWN_MAX = 4;

/** A burst of events that follows a quiet period. */
interface Change extends ChartedScenarioStep {
  toMs: Ms;
}

function changesOf(lanes: ChartLanes, commands: readonly ChartedScenarioStep[]): Change[] {
  const spans: { fromMs: Ms; toMs: Ms }[] = [];
  for (const at of [...significantEventTimes(lanes), ...commands.map((command) => command.at)].sort((a, b) => a - b)) {
    const last = spans.at(-1);
    if (last && at - last.toMs < APART_MS) last.toMs = at;
    else spans.push({ fromMs: at, toMs: at });
  }
  return spans.map(({ fromMs, toMs }): Change => {
    const described = [
      ...commands.filter(({ at }) => at >= fromMs && at <= toMs).map(({ what }) => what),
      ...lanes.journal.filter(({ at }) => at >= fromMs && at <= toMs).map((entry) => describeEventLogEntry(entry)),
    ];
    const more = described.length > EVENTS_SHOWN_MAX ? `; and ${described.length - EVENTS_SHOWN_MAX} more` : '';
    return { at: fromMs, toMs, kind: 'do', what: `${described.slice(0, EVENTS_SHOWN_MAX).join('; ')}${more}` };
  });
}

/** Renders a table of the changes, each with its first events and a zoomed view. */
function changeTable(cluster: string, lanes: ChartLanes, changes: readonly Change[]): Markup {
  const columns = [
    { title: 'no.' },
    { title: 'time', number: true },
    { title: 'duration', number: true },
    { title: 'events' },
  ];
  const rows = changes.map((change, i) => {
    const { at, toMs, what } = change;
    const title = `${cluster}, change ${i + 1}`;
    const zoomView =
      changes.length > ZOOM_VIEWS_MAX ? null : renderZoomView(title, lanes, changes, { fromMs: at, toMs });
    return markup`<tr><td><span class="tag do quiet">${i + 1}</span></td><td class="number">${formatScenarioTime(at)}</td><td class="number">${formatDurationLabel(toMs - at)}</td><td>${what}${zoomView}</td></tr>`;
  });
  return renderTable('Changes', columns, rows);
}
