/** Formats the output of `baton what-if`. */

import type { Colorizer } from '../../render/text/colors.js';
import { formatTable } from '../../render/text/table.js';
import { failuresBesidesSplitBrain } from '../../simulation/report.js';
import type { FaultImpactPrediction, OutageRange } from '../../simulation/what-if/prediction.js';
import { formatOutageDuration } from './outage-text.js';
import { timelineLineText } from './scenario-text.js';

export function formatWhatIfPrediction(prediction: FaultImpactPrediction, paint: Colorizer): string[] {
  const { cluster, from, node, faults, timeline, drill } = prediction;
  const source =
    from === 'live'
      ? `from the current state reported by ${node ?? 'batond'}`
      : 'from its configuration file, with all components healthy';
  return [
    paint.bold(
      `What if: ${faults.map(({ at, fault }) => (at > 0 ? `${fault} (after ${at / 1000} s)` : fault)).join(', ')}`,
    ),
    paint.dim(`Simulating cluster ${cluster} ${source}. The real cluster is not affected.`),
    ...assumptionLines(prediction, paint),
    '',
    ...timeline.map((line) => timelineLineText(line, paint)),
    ...failuresBesidesSplitBrain(drill).map((failure) => paint.bad(failure)),
    '',
    ...packageTable(prediction, paint),
    ...deadServiceText(prediction, paint),
    ...electionText(prediction, paint),
    ...addressTable(prediction, paint),
    ...splitBrainText(prediction, paint),
  ];
}

function assumptionLines({ assumed, differs }: FaultImpactPrediction, paint: Colorizer): string[] {
  return [
    ...assumed.map((text) => paint.dim(`Assumption: ${text}`)),
    ...differs.map((text) => paint.warn(`Warning: the simulation may be inaccurate: ${text}`)),
  ];
}

function packageTable({ packages, rehearsals }: FaultImpactPrediction, paint: Colorizer): string[] {
  const rows = packages.map(({ package: name, before, after, downtime, needsElection }) => [
    name,
    before ?? '-',
    needsElection ? 'the next leader' : after.map((node) => node ?? paint.bad('no node')).join(' or '),
    `${rangeText(downtime, rehearsals, paint)}${needsElection ? paint.warn(', plus the election') : ''}`,
  ]);
  return formatTable(
    [{ title: 'PACKAGE' }, { title: 'BEFORE' }, { title: 'AFTER' }, { title: 'DOWNTIME' }],
    rows,
    paint.dim,
  );
}

function deadServiceText({ packages }: FaultImpactPrediction, paint: Colorizer): string[] {
  return packages
    .filter(({ onDeadService, isUnserved }) => onDeadService ?? isUnserved)
    .map(({ package: name, onDeadService }) => {
      const why = onDeadService
        ? 'the service has failed on its node'
        : 'a port or a program does not work on its node';
      return paint.bad(`Package ${name} is down although its address answers, because ${why}.`);
    });
}

function electionText({ packages }: FaultImpactPrediction, paint: Colorizer): string[] {
  return packages
    .filter(({ needsElection }) => needsElection)
    .map(({ package: name }) =>
      paint.warn(
        `Package ${name} runs on the node that other software, such as Patroni, elects as its leader. ${name} stays down until that software elects another node.`,
      ),
    );
}

function addressTable({ addresses, rehearsals }: FaultImpactPrediction, paint: Colorizer): string[] {
  const rows = addresses.map(({ address, node, downtime }) => [address, node, rangeText(downtime, rehearsals, paint)]);
  const lines = formatTable([{ title: 'NODE ADDRESS' }, { title: 'NODE' }, { title: 'DOWNTIME' }], rows, paint.dim);
  return lines.length > 0 ? ['', ...lines] : [];
}

function splitBrainText({ twoHolders }: FaultImpactPrediction, paint: Colorizer): string[] {
  if (twoHolders.length === 0) return [];
  const longest = [...twoHolders].sort((a, b) => b.ms - a.ms)[0]!;
  return [
    '',
    paint.bad(
      `Split brain: ${longest.nodes.join(' and ')} both answer for ${longest.address} for ${formatOutageDuration(longest)}.`,
    ),
  ];
}

function rangeText(outage: OutageRange, rehearsals: number, paint: Colorizer): string {
  const { leastMs, mostMs, forGood } = outage;
  if (forGood === rehearsals) return paint.bad('until repaired');
  const sometimes =
    forGood > 0 ? paint.bad(`; down until repaired in ${forGood} of ${rehearsals} simulation runs`) : '';
  if (mostMs === 0) return paint.good('none');
  const spread =
    rehearsals > 1 && mostMs - leastMs >= 1
      ? ` (${Math.round(leastMs)} to ${Math.round(mostMs)} ms in ${rehearsals} simulation runs)`
      : '';
  return `${formatOutageDuration(outage)}${spread}${sometimes}`;
}
