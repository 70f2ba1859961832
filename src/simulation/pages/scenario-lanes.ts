/** Converts a scenario report to chart lanes: first the cluster, then each node. */

import { faultsOf } from '../../../drivers/scenario/scenario-faults.js';
import type { Ms } from '../../base/time.js';
import type { LaneGroup } from '../../render/charts/lane.js';
import type { DaemonDowntimePeriod, NodeLogEntry } from '../../render/charts/node-history.js';
import { buildNodeLaneGroup } from '../../render/charts/node-lanes.js';
import { colorNameForNode, type PaletteColorName } from '../../render/html/palette.js';
import type { ScenarioReport } from '../report.js';
import { findDaemonDowntimePeriods } from './absence.js';
import { coordinatorLane, downtimeLanes, ownerLanes, outageLanes, votersLane } from './cluster-lanes.js';
import { buildFaultPeriods, type FaultPeriod } from './part.js';

/** The data that is charted, from either a scenario run or a replay. */
export type ChartInput = Pick<ScenarioReport, 'setting' | 'timeline' | 'holds' | 'outages' | 'twoHolders' | 'endedAt'> &
  Partial<Pick<ScenarioReport, 'downtime'>>;

export interface ChartLanes {
  fromMs: Ms;
  toMs: Ms;
  groups: LaneGroup[];
  journal: NodeLogEntry[];
  toneOf: (node: string) => PaletteColorName;
}

export interface ScenarioLanes extends ChartLanes {
  strokes: FaultPeriod[];
}

/** How much of the daemons' startup before time 0 is shown, as a fraction of the scenario's length. */
const PRELUDE_SHARE = 0.04;

export function buildScenarioLanes(
  input: ChartInput & Pick<ScenarioReport, 'acts' | 'before' | 'resolvedFaults'>,
): ScenarioLanes {
  const all = buildFaultPeriods(input.before, input.acts, (written) => faultsOf(input, written));
  return { ...buildLanes(input, findDaemonDowntimePeriods(all, journalOf(input), input.endedAt)), strokes: all };
}

function journalOf({ timeline }: ChartInput): NodeLogEntry[] {
  return timeline.flatMap(({ entry }) => (entry ? [entry] : [])).sort((a, b) => a.at - b.at);
}

/**
 * Builds the rows (lanes) of the timeline chart. After the time `holdsKnownToMs`, the report cannot tell which node
 * answered for an address.
 */
export function buildLanes(
  input: ChartInput,
  away: readonly DaemonDowntimePeriod[],
  holdsKnownToMs: Ms = input.endedAt,
): ChartLanes {
  const { setting: layout, endedAt } = input;
  const journal = journalOf(input);
  const names = layout.nodes.map(({ name }) => name);
  const toneOf = (node: string): PaletteColorName => colorNameForNode(names, node);
  const earliest = journal.reduce((first, { at }) => Math.min(first, at), 0);
  const cluster = [coordinatorLane(journal, away, toneOf, endedAt), votersLane(journal, endedAt)];
  const groups: LaneGroup[] = [
    { title: 'Active node', lanes: ownerLanes(input, toneOf, holdsKnownToMs), away: [] },
    { title: 'Downtime', lanes: downtimeLanes(input.downtime ?? []), away: [] },
    { title: 'Ping gaps', lanes: outageLanes(input.outages), away: [] },
    { title: 'Cluster', lanes: cluster.filter(({ segments }) => segments.length > 0), away: [] },
    ...layout.nodes.map((node) =>
      buildNodeLaneGroup(
        layout,
        node,
        journal,
        away.filter((absence) => absence.node === node.name),
        toneOf,
        endedAt,
      ),
    ),
  ];
  return {
    fromMs: Math.max(earliest, -endedAt * PRELUDE_SHARE),
    toMs: endedAt,
    groups: groups.filter(({ lanes }) => lanes.length > 0),
    journal,
    toneOf,
  };
}
