/** The lanes of the drills' pictures, over a stretch of the last hour. */
import { plural } from '../../cli/output/words.js';
import type { Absence, Told } from '../../drill/picture/absence.js';
import { chart } from '../../drill/picture/chart.js';
import { Track, type Lane, type LaneGroup, type State } from '../../drill/picture/lane.js';
import { markup, type Markup } from '../../drill/picture/markup.js';
import { nodeGroup } from '../../drill/picture/node-lanes.js';
import type { Tone } from '../../drill/picture/palette.js';
import { clockAxis } from '../../drill/picture/time-axis.js';
import type { Ms } from '../../input.js';
import { healthState, NOT_KNOWN, type Sight } from '../sight.js';
import type { Stretch } from '../wire.js';
import { nodeTone } from './piece.js';
import { settingOf } from './setting.js';

/** Of more lanes only those are drawn in which something happened. */
const LANES_MAX = 30;

export function lanesView(sight: Sight, past: readonly Told[], stretch: Stretch & { until: Ms }): Markup {
  const { until: toMs, spanMs, widthPx, zoneMs, isAll } = stretch;
  const fromMs = toMs - spanMs;
  const all = groupsOf(sight, past);
  const count = (groups: LaneGroup[]): number => groups.reduce((sum, { lanes }) => sum + lanes.length, 0);
  const isEventful = ({ segments }: Lane): boolean => {
    const seen = segments.filter((segment) => segment.toMs > fromMs && segment.fromMs < toMs);
    return seen.length > 1 || seen.some(({ tone }) => tone === 'bad' || tone === 'warn');
  };
  const groups = all
    .map((group) => (isAll || count(all) <= LANES_MAX ? group : { ...group, lanes: group.lanes.filter(isEventful) }))
    .filter(({ lanes }) => lanes.length > 0);
  const axis = clockAxis(fromMs, toMs, widthPx, sight.wallMs - sight.daemon.status.now + zoneMs);
  const hidden = count(all) - count(groups);
  return markup`${chart({ title: 'Who held what, and when', fromMs, toMs, groups, acts: [], axis })}${hidden === 0 ? null : markup`<p class="muted">Nothing happened in ${plural(hidden, 'other lane')}.</p>`}`;
}

export function groupsOf(sight: Sight, past: readonly Told[]): LaneGroup[] {
  const { node: self, now, packages, membership } = sight.daemon.status;
  const setting = settingOf(sight);
  const toneOf = (node: string): Tone => nodeTone(sight, node);
  const away = absences(past, self);
  const lines = past.filter(({ event }) => event === 'package' || event === 'peer-health' || event === 'coordinator');
  /** `stateOf` undefined: that line changes nothing. */
  const lane = (label: string, stateOf: (line: Told) => State | null | undefined): Lane => {
    const changes = lines
      .map((line) => ({ at: line.at, state: stateOf(line) }))
      .filter(({ state }) => state !== undefined);
    // What this node knew ends with its daemon.
    changes.push(...away.map(({ fromMs }) => ({ at: fromMs, state: null })));
    const track = new Track();
    for (const { at, state } of changes.sort((a, b) => a.at - b.at)) track.set(at, state ?? null);
    return { label, segments: track.segments(now) };
  };
  const coordinator = lane('coordinator', ({ event, to }) =>
    event !== 'coordinator'
      ? undefined
      : to === undefined
        ? { tone: 'warn', text: 'none' }
        : { tone: toneOf(to), text: to },
  );
  const nodes = setting.nodes.map((node): LaneGroup => {
    const isSelf = node.name === self;
    const gone = isSelf
      ? away
      : [...away.map((one) => ({ ...one, toMs: one.fromMs })), ...silences(lines, node.name, now)];
    const group = nodeGroup(
      setting,
      node,
      past,
      gone.sort((a, b) => a.fromMs - b.fromMs),
      toneOf,
      now,
    );
    // Packages, nodes and the coordinator have lanes of their own.
    const lanes = group.lanes.filter(({ label }) => !/^(?:runs |hears |role$)/.test(label));
    if (isSelf) return { ...group, lanes };
    const health = lane('heartbeats', ({ event, peer, to }) =>
      event === 'peer-health' && peer === node.name && to !== undefined ? healthState(to) : undefined,
    );
    return { ...group, lanes: [health, ...lanes], away: [] };
  });
  const holders = packages.map(({ name }) => lane(name, holderOf(name, toneOf)));
  return [
    { title: 'Packages', lanes: holders, away: [] },
    { title: 'Cluster', lanes: membership === null ? [] : [coordinator], away: [] },
    ...nodes,
  ];
}

/** That a package has halted on one node says nothing once another one has it. */
function holderOf(name: string, toneOf: (node: string) => Tone): (line: Told) => State | undefined {
  let holder: string | null = null;
  let said: State | undefined;
  return ({ event, package: about, node, peer, to = '' }) => {
    if (event === 'peer-health' && peer === holder)
      return to === 'lost' ? { tone: 'bad', text: NOT_KNOWN, detail: `${peer} is lost` } : said;
    if (about !== name || (to === 'halted' && holder !== null && holder !== node)) return undefined;
    holder = to === 'halted' ? null : node;
    const isBad = to === 'failed' || to === 'unclean' || to === NOT_KNOWN;
    const tone = to === 'running' ? toneOf(node) : isBad ? 'bad' : to === 'halted' ? 'quiet' : 'warn';
    said = { tone, text: to === 'running' ? node : to, detail: `${name} is ${to} on ${node}` };
    return said;
  };
}

/** A daemon that was killed has not said when, so nothing is vouched for after its last line. */
function absences(past: readonly Told[], node: string): Absence[] {
  return past.flatMap((line, i): Absence[] => {
    const last = past[i - 1];
    if (line.event !== 'node-started' || last === undefined || last.at >= line.at) return [];
    return [{ node, fromMs: last.at, toMs: line.at, text: 'nothing recorded' }];
  });
}

/** What another node said of its NICs holds until it falls silent. */
function silences(lines: readonly Told[], node: string, now: Ms): Absence[] {
  return lines
    .filter(({ event, peer, to }) => event === 'peer-health' && peer === node && (to === 'lost' || to === 'left'))
    .map(({ at }) => ({ node, fromMs: at, toMs: now, text: 'nothing recorded' }));
}
