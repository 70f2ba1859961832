/** Builds the cluster-wide lanes of the chart: address owners, client outages, the coordinator and the voters. */

import type { Ms } from '../../base/time.js';
import { formatDurationLabel } from '../../render/charts/format-time.js';
import { LaneSegmentBuilder, type TimelineLane, type LaneSegment } from '../../render/charts/lane.js';
import type { DaemonDowntimePeriod, NodeLogEntry } from '../../render/charts/node-history.js';
import type { PaletteColorName } from '../../render/html/palette.js';
import { describeDowntimePeriod } from '../downtime/wording.js';
import type { ScenarioReport } from '../report.js';

/** With more virtual IPs than this, the chart shows only one address for each package. */
const ADDRESSES_MAX = 10;

export function ownerLanes(
  {
    setting: layout,
    holds: ownerships,
    twoHolders,
    endedAt,
  }: Pick<ScenarioReport, 'setting' | 'holds' | 'twoHolders' | 'endedAt'>,
  toneOf: (node: string) => PaletteColorName,
  knownToMs: Ms = endedAt,
): TimelineLane[] {
  const all = layout.packages.flatMap(({ name, addresses }) => addresses.map((address) => ({ name, address })));
  const few = all.length <= ADDRESSES_MAX;
  const shown = few ? all : all.filter(({ name }, i) => all.findIndex((one) => one.name === name) === i);
  return shown.map(({ name, address }) => {
    const segments = ownerships
      .filter((hold) => hold.address === address)
      .map(({ node, fromMs, toMs }): LaneSegment => {
        const detail = `${node} answered for ${address}`;
        return { fromMs, toMs: Math.min(toMs, endedAt), tone: toneOf(node), text: node, detail };
      });
    const twice = (twoHolders?.overlaps ?? []).filter((overlap) => overlap.address === address);
    for (const { nodes, fromMs, toMs } of twice) {
      const detail = `${nodes.join(' and ')} both answered for ${address}`;
      segments.push({ fromMs, toMs, tone: 'bad', text: 'split brain', detail, loud: true });
    }
    if (knownToMs < endedAt) {
      const detail = `the simulation has ended, so the replay cannot tell which node answered for ${address}`;
      segments.push({ fromMs: knownToMs, toMs: endedAt, tone: 'quiet', text: 'unknown', detail });
    }
    const others = few
      ? ''
      : `, representing the package's other ${layout.packages.find((one) => one.name === name)!.addresses.length - 1} addresses too`;
    return {
      label: `${name} ${address}`,
      detail: `the node that answered for virtual IP ${address} of package ${name}${others}`,
      segments,
    };
  });
}

export function downtimeLanes(downtime: ScenarioReport['downtime']): TimelineLane[] {
  return downtime.map(({ package: name, periods, totalMs, wasServed }) => ({
    label: name,
    detail: `the periods in which clients of package ${name} were not served`,
    segments: periods.map((period) => ({
      fromMs: period.fromMs,
      toMs: period.toMs,
      tone: 'bad',
      text: formatDurationLabel(period.toMs - period.fromMs),
      detail: describeDowntimePeriod(name, period),
      loud: true,
    })),
    sum: !wasServed ? 'never served' : totalMs === 0 ? 'none' : `total ${formatDurationLabel(totalMs)}`,
  }));
}

/** Builds the lanes that show each ping gap as a bar labeled with its length. */
export function outageLanes(outages: ScenarioReport['outages']): TimelineLane[] {
  const several = new Set(outages.map(({ client }) => client)).size > 1;
  return outages.map(({ client, address, gaps, longestMs, answered, sent }) => ({
    label: several ? `${client} ${address}` : address,
    detail: `${client} pinged ${address} every millisecond, and received ${answered} replies to ${sent} pings`,
    segments: gaps.map(({ fromMs, toMs }) => {
      const text = formatDurationLabel(toMs - fromMs);
      return {
        fromMs,
        toMs,
        tone: 'bad',
        text,
        detail: `${client} got no ping reply from ${address} for ${text}`,
        loud: true,
      };
    }),
    sum: answered === 0 ? 'never answered' : gaps.length === 0 ? 'none' : `longest ${formatDurationLabel(longestMs)}`,
  }));
}

export function coordinatorLane(
  journal: readonly NodeLogEntry[],
  away: readonly DaemonDowntimePeriod[],
  toneOf: (node: string) => PaletteColorName,
  endMs: Ms,
): TimelineLane {
  const track = new LaneSegmentBuilder();
  let present: string | null = null;
  const become = (at: Ms, node: string | null, term?: unknown): void => {
    present = node;
    const words = node === null ? '' : `${node}${typeof term === 'number' ? `, term ${term}` : ''}`;
    track.set(at, node === null ? null : { tone: toneOf(node), text: words, detail: `coordinator: ${words}` });
  };
  const changes = [
    ...journal.filter(({ event }) => event === 'role').map((entry) => ({ at: entry.at, entry })),
    ...away
      .filter(({ text }) => text !== 'daemon frozen')
      .map((absence) => ({ at: absence.fromMs, gone: absence.node })),
  ].sort((a, b) => a.at - b.at);
  for (const change of changes) {
    if ('gone' in change) {
      if (present === change.gone) become(change.at, null);
      continue;
    }
    const { node, to, from, evidence } = change.entry;
    if (to === 'coordinator') become(change.at, node, evidence?.['term']);
    else if (from === 'coordinator' && present === node) become(change.at, null);
  }
  return { label: 'coordinator', segments: track.segments(endMs) };
}

/** Builds the lane of the voter set, which changes when any node first logs a change. */
export function votersLane(journal: readonly NodeLogEntry[], endMs: Ms): TimelineLane {
  const track = new LaneSegmentBuilder();
  let first = true;
  for (const { at, event, from, to, cause } of journal) {
    if (event !== 'voters' || to === undefined) continue;
    if (first && from !== undefined) track.set(Math.min(0, at), { tone: 'quiet', text: from });
    first = false;
    track.set(at, { tone: cause === 'joint' ? 'warn' : 'quiet', text: to, detail: `voters: ${to} (${cause})` });
  }
  return { label: 'voters', segments: track.segments(endMs) };
}
