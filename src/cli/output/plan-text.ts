/** Formats the plan for a configuration change: what changes, what each node reports, and what clients will notice. */
import { stringify } from 'yaml';
import type { ConfigDifference } from '../../config/difference.js';
import type { AddressImpact } from '../../simulation/what-if/config-change.js';
import type { ConfigChangePlan } from '../plan.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatTable } from '../../render/text/table.js';
import { pluralize, formatTimeSpan } from '../../render/text/words.js';

/** The maximum number of lines in one list. Any further lines are only counted. */
const MAX_LINES_SHOWN = 30;
const VALUE_MAX = 100;

export function changePlanText(plan: ConfigChangePlan, paint: Colorizer): string[] {
  const { file, revision, changes } = plan;
  const unlisted = paint.dim(
    `  none${plan.differing ? ' on this node' : ''}, except possibly in comments, passwords or command arguments, which are not compared`,
  );
  return [
    paint.bold(`Changes from revision ${revision} to ${file}:`),
    ...(changes.length === 0 ? [unlisted] : capped(changes.map((change) => changeText(change, paint)))),
    ...(plan.differing ?? []).map((node) =>
      paint.warn(`  ${node} runs a different configuration from this node. Applying this file replaces both.`),
    ),
    '',
    ...nodesText(plan, paint),
    ...effectsText(plan, paint),
  ];
}

function capped(lines: string[]): string[] {
  return lines.length <= MAX_LINES_SHOWN
    ? lines
    : [...lines.slice(0, MAX_LINES_SHOWN), `  and ${lines.length - MAX_LINES_SHOWN} more (use --json to see all)`];
}

function changeText({ at, from, to }: ConfigDifference, paint: Colorizer): string {
  if (from === undefined) return paint.good(`  + ${at}: ${valueText(to)}`);
  if (to === undefined) return paint.bad(`  - ${at}: ${valueText(from)}`);
  return paint.warn(`  ~ ${at}: ${valueText(from)} → ${valueText(to)}`);
}

function valueText(value: unknown): string {
  const text = stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trim();
  return text.length <= VALUE_MAX ? text : `${text.slice(0, VALUE_MAX)} ...`;
}

function nodesText({ nodes, away, joining }: ConfigChangePlan, paint: Colorizer): string[] {
  const rows = Object.entries(nodes)
    .sort(([a], [b]) => a.localeCompare(b))
    .flatMap(([node, { problems, warnings }]) => {
      const messages = [
        ...problems.map((text) => paint.bad(text)),
        ...warnings.map((text) => `${paint.warn('warning')} ${text}`),
      ];
      return (messages.length === 0 ? [paint.good('ready')] : messages).map((text, i) => [i === 0 ? node : '', text]);
    });
  for (const node of away) rows.push([node, paint.warn('offline: it will receive the configuration when it returns')]);
  for (const node of joining)
    rows.push([node, `new: after applying, run "baton join" on ${node} and start batond there`]);
  return formatTable([{ title: 'NODE' }, { title: 'RESULT' }], rows, paint.dim);
}

function effectsText({ cold, moves, restarted, addresses, unrehearsed }: ConfigChangePlan, paint: Colorizer): string[] {
  const lines = [
    ...moves.map(
      (move) =>
        `Before the change, package ${move.package} will move from ${move.from} to ${move.to ?? 'another node'}.`,
    ),
    ...restarted.map(
      (name) =>
        `Programs of package ${name} will be stopped or started. The predicted downtime does not include the time they take.`,
    ),
    ...(cold.length > 0
      ? [paint.warn(`Changing ${cold.join(', ')} restarts batond on all nodes, and requires: baton apply --cold`)]
      : []),
    ...(unrehearsed === undefined
      ? []
      : [paint.warn(`The simulator could not predict the effect on clients: ${unrehearsed}`)]),
    ...(addresses === null ? [] : addressesText(addresses, paint)),
  ];
  return lines.length === 0 ? [] : ['', ...lines];
}

function addressesText(all: readonly AddressImpact[], paint: Colorizer): string[] {
  const place = (at: AddressImpact['from']): string => (at === null ? '-' : `${at.package} on ${at.node ?? 'no node'}`);
  const touched = all.filter(({ from, to, outageMs }) => place(from) !== place(to) || (outageMs ?? 0) > 0);
  const rows = touched.map((it) => [it.address, place(it.from), place(it.to), interruptionText(it, paint)]);
  const columns = ['ADDRESS', 'BEFORE', 'AFTER', 'INTERRUPTION'].map((title) => ({ title }));
  const rest = all.length - touched.length;
  const counted = pluralize(rest, 'address is unchanged', 'addresses are unchanged');
  const untouched = rest === 0 ? [] : [`${counted}: ${paint.good('no interruption')}`];
  return [...capped(formatTable(columns, rows, paint.dim)), ...untouched];
}

function interruptionText({ from, to, outageMs }: AddressImpact, paint: Colorizer): string {
  if (outageMs !== null) return outageMs === 0 ? paint.good('none') : paint.warn(`about ${formatTimeSpan(outageMs)}`);
  if (to?.node) return 'starts answering';
  return from?.node ? paint.warn('stops answering') : '';
}
