/** Formats the links of the whole cluster, with a row for each host and a column for each network. */

import type { ConfiguredNics, NodeStatus } from '../../core/status.js';
import { networkNames, nicCondition, standbyInUse } from '../host-nics.js';
import { nodeStateText } from './cluster-text.js';
import type { Colorizer } from './colors.js';
import { formatLatency } from './link-words.js';
import { nicFaultText } from './nic-fault.js';
import { fitsWidth, formatTable, visibleWidth } from './table.js';
import { wrapWords } from './wrap.js';

interface Cell {
  /** The state of the interface in use, followed by those of the others that need attention. */
  text: string;
  /** The round-trip time from this node. It is present only if the cell shows no fault. */
  latency?: string;
}

interface NetworkColumn {
  net: string;
  cells: Cell[];
}

/**
 * If the table would be wider than `width`, it leaves out the round-trip times. If that is not enough, the networks
 * continue in further tables.
 */
export function hostTable(status: NodeStatus, paint: Colorizer, width: number, nets = networkNames(status)): string[] {
  const configured = status.configuredNics;
  const hosts = [...new Set([...configured.map(({ node }) => node), ...status.peers.map(({ node }) => node)])];
  const labels = hosts.map((host) => [
    host === status.node ? paint.bold(host) : host,
    nodeStateText(status, host, paint),
  ]);
  const columns = nets.map((net) => ({
    net,
    cells: hosts.map((host): Cell => {
      const entry = configured.find((it) => it.node === host && it.net === net);
      return entry ? cellOf(status, entry, paint) : { text: paint.dim('-') };
    }),
  }));
  const format = (shown: readonly NetworkColumn[], hasLatency: boolean, cellWidth = Infinity): string[] => {
    const texts = shown.map(({ cells }) => (hasLatency ? withLatency(cells) : cells.map(({ text }) => text)));
    const rows = labels.flatMap((label, row) => {
      const cells = texts.map((column) => wrapWords(column[row]!, cellWidth));
      const height = Math.max(1, ...cells.map((lines) => lines.length));
      return Array.from({ length: height }, (_, line) => [
        ...(line === 0 ? label : ['', '']),
        ...cells.map((lines) => lines[line] ?? ''),
      ]);
    });
    const titles = ['HOST', 'STATE', ...shown.map(({ net }) => net.toUpperCase())];
    return formatTable(
      titles.map((title) => ({ title })),
      rows,
      paint.dim,
    );
  };
  const whole = [format(columns, true), format(columns, false)].find((lines) => fitsWidth(lines, width));
  if (whole) return whole;
  const blocks: NetworkColumn[][] = [];
  for (const column of columns) {
    const last = blocks.at(-1);
    if (last && fitsWidth(format([...last, column], true), width)) last.push(column);
    else blocks.push([column]);
  }
  // A single column can still be too wide, and then its cells are wrapped.
  const cellWidth = width - Math.max(...format([], false).map(visibleWidth)) - 2;
  return blocks.flatMap((block, i) => [...(i > 0 ? [''] : []), ...format(block, true, cellWidth)]);
}

/** Aligns the round-trip times of a column. */
function withLatency(cells: readonly Cell[]): string[] {
  const textWidth = Math.max(...cells.map(({ text, latency }) => (latency === undefined ? 0 : visibleWidth(text))));
  return cells.map(({ text, latency }) =>
    latency === undefined ? text : `${text}${' '.repeat(textWidth - visibleWidth(text))}  ${latency}`,
  );
}

function cellOf(status: NodeStatus, entry: ConfiguredNics, paint: Colorizer): Cell {
  const { node, net, nics } = entry;
  const [primary] = nics;
  if (primary === undefined) return { text: paint.dim('unknown') };
  const faultOf = (nic: string): string | null => nicFaultText(status, net, `${node}/${nic}`, paint);
  const stateOf = (nic: string): string => `${nic} ${faultOf(nic) ?? paint.good('up')}`;
  const standby = standbyInUse(status, entry);
  const faultySpares = nics
    .filter((nic) => nic !== primary && nic !== standby && nicCondition(status, node, nic) && faultOf(nic) !== null)
    .map((nic) => `standby ${stateOf(nic)}`);
  const fault = standby === undefined ? null : faultOf(standby);
  const inUse =
    standby === undefined ? [] : [[standby, paint.warn('in use'), ...(fault === null ? [] : ['but', fault])].join(' ')];
  const parts = [...inUse, stateOf(primary), ...faultySpares];
  const roundTripMs = parts.length === 1 && faultOf(primary) === null ? roundTripTo(status, entry) : undefined;
  return { text: parts.join(', '), ...(roundTripMs !== undefined && { latency: formatLatency(roundTripMs) }) };
}

/** Returns the round-trip time between the interface that this node uses and the primary of another host. */
function roundTripTo(status: NodeStatus, { node, net, nics }: ConfiguredNics): number | undefined {
  const own = status.nets.find(({ name }) => name === net);
  if (own === undefined || node === status.node) return undefined;
  const ownNic = own.carrier ?? status.nics.find((nic) => nic.net === net)?.name;
  const ends = [`${status.node}/${ownNic}`, `${node}/${nics[0]}`];
  const paths = own.quality.paths.filter(({ from, to }) => ends.includes(from) && ends.includes(to));
  return paths?.find(({ roundTripMs }) => roundTripMs !== undefined)?.roundTripMs;
}
