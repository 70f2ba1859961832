/** A plan for people: what changes, what the nodes say, what clients will notice. */
import { stringify } from 'yaml';
import type { Difference } from '../../config/difference.js';
import type { AddressOutlook } from '../../drill/foresight/file-change.js';
import type { Plan } from '../plan.js';
import type { Paint } from './paint.js';
import { table } from './table.js';
import { plural, span } from './words.js';

/** More lines of one kind are counted. */
const SHOWN_MAX = 30;
const VALUE_MAX = 100;

export function planText(plan: Plan, paint: Paint): string[] {
  const { file, revision, changes } = plan;
  const unlisted = paint.dim('  nothing, or only comments, passwords and the words of commands');
  return [
    paint.bold(`from revision ${revision} to ${file}`),
    ...(changes.length === 0 ? [unlisted] : capped(changes.map((change) => changeText(change, paint)))),
    '',
    ...nodesText(plan, paint),
    ...effectsText(plan, paint),
  ];
}

function capped(lines: string[]): string[] {
  return lines.length <= SHOWN_MAX
    ? lines
    : [...lines.slice(0, SHOWN_MAX), `  and ${lines.length - SHOWN_MAX} more; --json has all`];
}

function changeText({ at, from, to }: Difference, paint: Paint): string {
  if (from === undefined) return paint.good(`  + ${at}: ${valueText(to)}`);
  if (to === undefined) return paint.bad(`  - ${at}: ${valueText(from)}`);
  return paint.warn(`  ~ ${at}: ${valueText(from)} → ${valueText(to)}`);
}

function valueText(value: unknown): string {
  const text = stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trim();
  return text.length <= VALUE_MAX ? text : `${text.slice(0, VALUE_MAX)} ...`;
}

function nodesText({ nodes, away, joining }: Plan, paint: Paint): string[] {
  const rows = Object.entries(nodes)
    .sort(([a], [b]) => a.localeCompare(b))
    .flatMap(([node, { problems, warnings }]) => {
      const said = [
        ...problems.map((text) => paint.bad(text)),
        ...warnings.map((text) => `${paint.warn('warning')} ${text}`),
      ];
      return (said.length === 0 ? [paint.good('ready')] : said).map((text, i) => [i === 0 ? node : '', text]);
    });
  for (const node of away) rows.push([node, paint.warn('away: it takes the file when it returns')]);
  for (const node of joining) rows.push([node, `new: afterwards, on ${node}: baton join, and start batond`]);
  return table([{ title: 'NODE' }, { title: '' }], rows, paint.dim);
}

function effectsText({ cold, moves, restarted, addresses, unrehearsed }: Plan, paint: Paint): string[] {
  const lines = [
    ...moves.map((move) => `first ${move.package} moves from ${move.from} to ${move.to ?? 'another node'}`),
    ...restarted.map((name) => `programs of ${name} are halted or started: add their own time`),
    ...(cold.length > 0 ? [paint.warn(`all daemons restart for ${cold.join(', ')}: baton apply --cold`)] : []),
    ...(unrehearsed === undefined ? [] : [paint.warn(`the simulator could not rehearse it: ${unrehearsed}`)]),
    ...(addresses === null ? [] : addressesText(addresses, paint)),
  ];
  return lines.length === 0 ? [] : ['', ...lines];
}

function addressesText(all: readonly AddressOutlook[], paint: Paint): string[] {
  const place = (at: AddressOutlook['from']): string =>
    at === null ? '-' : `${at.package} on ${at.node ?? 'no node'}`;
  const touched = all.filter(({ from, to, outageMs }) => place(from) !== place(to) || (outageMs ?? 0) > 0);
  const rows = touched.map((it) => [it.address, place(it.from), place(it.to), interruptionText(it, paint)]);
  const columns = ['ADDRESS', 'NOW', 'THEN', 'INTERRUPTION'].map((title) => ({ title }));
  const rest = all.length - touched.length;
  const counted = plural(rest, 'address stays as it is', 'addresses stay as they are');
  const untouched = rest === 0 ? [] : [`${counted}: ${paint.good('no interruption')}`];
  return [...capped(table(columns, rows, paint.dim)), ...untouched];
}

function interruptionText({ from, to, outageMs }: AddressOutlook, paint: Paint): string {
  if (outageMs !== null) return outageMs === 0 ? paint.good('none') : paint.warn(`about ${span(outageMs)}`);
  if (to?.node) return 'begins to answer';
  return from?.node ? paint.warn('answers no more') : '';
}
