/** Judges a measured move: a drain must do no harm, keep the flows that it can, and report what the clients saw. */

import type { Cell, Measurement } from './measure.js';
import { SET_UPS, type HostSetUp, type SetUpName } from './set-ups.js';
import type { Outcome } from './traffic.js';

const BEST_FIRST: Outcome[] = ['served', 'interrupted', 'stuck'];

const isWorse = (one: Outcome, other: Outcome): boolean => BEST_FIRST.indexOf(one) > BEST_FIRST.indexOf(other);
const isConnection = ({ kind }: Cell): boolean => kind === 'busy' || kind === 'idle' || kind === 'endless';

/**
 * Once the new node has the address, it delivers its own packets and those that it routes to itself. With br_netfilter,
 * it also drops bridged packets until it has armed its gate, which only TCP makes up for.
 */
function canBeDrained({ place, kind }: Cell, setUp: HostSetUp): boolean {
  if (setUp.blocksRelay || place === 'on the new node') return false;
  return place !== 'behind the new node' || (setUp.isBridged === true && kind !== 'udp');
}

/** The old node goes on translating between its guest and its container, so nothing ends such a connection. */
function outlivesDrain({ place, kind }: Cell, { hasContainer }: HostSetUp): boolean {
  return hasContainer === true && place === 'behind the old node' && kind === 'endless';
}

function faultInCell(cell: Cell, setUp: HostSetUp): string | null {
  const { place, kind, plain, drained } = cell;
  if (place === 'on the new node' && plain === 'stuck') return 'a plain move left the client waiting';
  // Where neither move keeps a UDP flow, either may happen to lose none of its queries.
  if (kind === 'udp' && drained === 'interrupted' && !canBeDrained(cell, setUp)) return null;
  if (place === 'outside' && isConnection(cell) && plain === 'served') return 'the client does not notice a plain move';
  if (isWorse(drained, plain)) return 'the drain is worse than a plain move';
  const mustBeServed = kind === 'new' || (kind !== 'endless' && canBeDrained(cell, setUp));
  if (mustBeServed && drained !== 'served') return 'the drain could have served the client';
  // Without a drain, the package can do no better than a plain move.
  if (setUp.blocksRelay) return null;
  return drained === 'stuck' && !outlivesDrain(cell, setUp) ? 'the client was left waiting' : null;
}

function faultsInReport({ cells, events }: Measurement, setUp: HostSetUp): string[] {
  const count = (matches: (cell: Cell) => boolean): number => cells.filter(matches).length;
  const evidenceOf = (event: string, cause: string): Record<string, unknown> =>
    events.find((it) => it.package === 'drained' && it.event === event && it.cause === cause)?.evidence ?? {};
  const compare = (what: string, reported: unknown, least: number, most = least): string[] =>
    Number(reported) >= least && Number(reported) <= most
      ? []
      : [`baton reports ${String(reported)} flows as ${what}, but the clients saw ${least} to ${most}`];

  if (setUp.blocksRelay) {
    // This event counts sockets, and a client on the old node has a second one on the virtual IP.
    const sockets = count(isConnection) + count((cell) => isConnection(cell) && cell.place === 'on the old node');
    return compare('reset', evidenceOf('connections-reset', 'placed-elsewhere')['count'], sockets);
  }
  // A connection that outlives the drain is still open at its end, so baton counts it as reset.
  const reset = count((cell) => (isConnection(cell) && cell.drained === 'interrupted') || outlivesDrain(cell, setUp));
  const report = evidenceOf('relay', 'abandoned');
  const lasting = count((cell) => isConnection(cell) && cell.drained === 'served');
  const outsideUdp = count(({ kind, place }) => kind === 'udp' && place === 'outside');
  // Whether the old node notices the other UDP flows and its own short connections depends on timing.
  const others = count(({ kind, place }) => kind === 'udp' || (kind === 'new' && place.endsWith('old node')));
  return [
    ...compare('reset', report['reset'], reset),
    ...compare('finished', report['finished'], lasting + outsideUdp, lasting + others),
    ...('uncovered' in report ? ['baton reports traffic that the drain did not cover'] : []),
  ];
}

/** Returns one line for each fault. The events of the move follow if there is any. */
export function findFaults(name: SetUpName, measurement: Measurement): string[] {
  const inCells = measurement.cells.flatMap((cell) => {
    const { kind, family, place, plain, drained } = cell;
    const fault = faultInCell(cell, SET_UPS[name]);
    return fault === null ? [] : `${kind} ${family} client ${place}: ${fault} (plain: ${plain}, drain: ${drained})`;
  });
  const faults = [...inCells, ...faultsInReport(measurement, SET_UPS[name])];
  if (!measurement.cells.some(({ kind, plain }) => kind === 'udp' && plain === 'interrupted')) {
    faults.push('no UDP client notices a plain move');
  }
  if (faults.length === 0) return [];
  return [...faults, ...measurement.events.map((entry) => JSON.stringify(entry))].map((line) => `${name}: ${line}`);
}
