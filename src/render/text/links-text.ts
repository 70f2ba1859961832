/**
 * Formats the output of `baton links`: each NIC with the evidence for its health and, with `--matrix`, each network's
 * connectivity matrix with the suspected faults.
 */
import type { DaemonStatus } from '../../client/document.js';
import { nicStateLabel } from '../events/states.js';
import type { LagPort } from '../../core/input.js';
import type { NetStatus, NicHealth, NicStatus } from '../../core/status.js';
import { locateFaults, type SuspectedFault, type NicsBySwitch } from './fault-location.js';
import type { Colorizer } from './colors.js';
import { formatTable, visibleWidth } from './table.js';
import { formatCount, formatTimeSpan } from './words.js';

export function colorByNicHealth(health: NicHealth, text: string, paint: Colorizer): string {
  switch (health) {
    case 'up':
      return paint.good(text);
    case 'suspect':
      return paint.warn(text);
    case 'down':
      return paint.bad(text);
  }
}

export function nicHealthText(nic: NicStatus, paint: Colorizer): string {
  const reason = nic.reason === undefined ? '' : ` ${nic.reason}`;
  const text = nicStateLabel(`${nic.health}${reason}`);
  // A NIC that is up but has a reason attached has not failed, but deserves attention.
  return nic.health === 'up' && nic.reason !== undefined ? paint.warn(text) : colorByNicHealth(nic.health, text, paint);
}

function nicAgeList(heard: Record<string, number>, paint: Colorizer): string {
  const names = Object.entries(heard).sort(([a], [b]) => (a < b ? -1 : 1));
  if (names.length === 0) return paint.dim('no other interface');
  return names.map(([name, agoMs]) => `${name} ${paint.dim(`${formatTimeSpan(agoMs)} ago`)}`).join(', ');
}

export function bondPortText({ nic, state }: LagPort, paint: Colorizer): string {
  return `${nic} ${state === 'down' ? paint.bad(state) : state}`;
}

const MAC_USE_NOTES = {
  mac: '',
  wait: ' (being tested)',
  plain: " (does not work on this network, so the interface's own MAC address is used)",
} as const;

function macText({ mac, use }: NonNullable<NicStatus['macs']>[number], paint: Colorizer): string {
  return use === 'plain' ? paint.bad(`${mac}${MAC_USE_NOTES[use]}`) : `${mac}${MAC_USE_NOTES[use]}`;
}

/** Formats one NIC with the evidence for its health. */
export function nicDetailText(nic: NicStatus, { now, nets }: DaemonStatus['status'], paint: Colorizer): string[] {
  const lines = [
    `${paint.bold(nic.name)}  ${nic.role} interface of network ${(nic.nets ?? [nic.net]).join(', ')}, ${nicHealthText(nic, paint)} for ${formatTimeSpan(now - nic.since)}${nic.poller ? ', sends poll frames' : ''}`,
    `  addresses      ${nic.carrying.length > 0 ? nic.carrying.join(' ') : paint.dim('none')}`,
    `  packets        ${formatCount(nic.rxPackets)} received, ${formatCount(nic.txPackets)} sent`,
  ];
  if (!nets.some(({ name, routed }) => routed && name === nic.net))
    lines.push(
      `  receives from  ${nicAgeList(nic.hears, paint)}`,
      `  received by    ${nicAgeList(nic.heardBy, paint)}`,
    );
  if (nic.macs) lines.push(`  virtual MACs   ${nic.macs.map((mac) => macText(mac, paint)).join(', ')}`);
  if (nic.ports)
    lines.push(
      `  ports          ${nic.ports.map((port) => bondPortText(port, paint)).join(', ') || paint.bad('none')}`,
    );
  for (const [target, { answers, agoMs, note }] of Object.entries(nic.targets)) {
    const ago = agoMs === undefined ? '' : `, last reply ${formatTimeSpan(agoMs)} ago`;
    lines.push(
      `  ping target    ${target} ${answers ? 'answers' : paint.warn('does not answer')}${ago}${note === undefined ? '' : ` (${note})`}`,
    );
  }
  if (nic.ready) lines.push(`  ready          ${nic.ready.ok ? 'yes' : paint.bad(`no: ${nic.ready.why.join(', ')}`)}`);
  if (nic.locked) lines.push(`  locked         ${paint.warn(`by ${nic.locked.owner}: ${nic.locked.reason}`)}`);
  return lines;
}

export function linksText({ status }: DaemonStatus, paint: Colorizer): string[] {
  return status.nics.flatMap((nic, i) => [...(i > 0 ? [''] : []), ...nicDetailText(nic, status, paint)]);
}

export interface NetworkConnectivity {
  net: string;
  polling: NetStatus['polling'];
  /** The NICs as `node/nic`. They label both the rows and the columns. */
  nics: string[];
  heard: { from: string; to: string; agoMs: number }[];
  suspicions: SuspectedFault[];
}

/**
 * Returns the connectivity matrix of each network that is not routed. `known` lists each network's NICs from the
 * configuration, so that a NIC from which nothing was received also has a row. No faults are suspected in light polling
 * (the normal mode), because most pairs of NICs exchange no frames then.
 */
export function connectivityByNetwork(
  { status, shadow }: DaemonStatus,
  known: Readonly<Record<string, readonly string[]>> = {},
  hints: NicsBySwitch = {},
): NetworkConnectivity[] {
  const polled = status.nets.filter(({ routed }) => !routed);
  return polled.map((net) => {
    const own = status.nics.filter((nic) => nic.net === net.name).map((nic) => `${status.node}/${nic.name}`);
    const nics = [
      ...new Set([...own, ...(known[net.name] ?? []), ...net.hearing.flatMap(({ from, to }) => [from, to])]),
    ].sort();
    const suspicions = net.polling === 'full' && !shadow ? suspectedFaults(status, nics, net.hearing, hints) : [];
    return { net: net.name, polling: net.polling, nics, heard: net.hearing, suspicions };
  });
}

/**
 * Returns the suspected faults: first the nodes from which nothing is received, then the silent NICs. If no frames are
 * received at all, local NICs without carrier are not listed.
 */
function suspectedFaults(
  { node, nics: own, peers }: DaemonStatus['status'],
  nics: readonly string[],
  hearing: NetworkConnectivity['heard'],
  hints: NicsBySwitch,
): SuspectedFault[] {
  // Check for poll frames (layer 2 test frames) from the node. They may still arrive from a node that counts as offline
  // because a firewall drops its heartbeats.
  const isHeard = (name: string): boolean => hearing.some(({ from }) => from.startsWith(`${name}/`));
  const gone = peers
    .filter(({ node: name, health }) => (health === 'lost' || health === 'left') && !isHeard(name))
    .map((peer) => peer.node);
  const down =
    hearing.length > 0 ? [] : own.filter(({ reason }) => ['carrier', 'admin', 'missing'].includes(reason ?? ''));
  const isExplained = (nic: string): boolean =>
    gone.includes(nic.split('/')[0]!) || down.some(({ name }) => nic === `${node}/${name}`);
  const silent = gone.map((name): SuspectedFault => {
    const theirs = nics.filter((nic) => nic.startsWith(`${name}/`));
    return {
      what: 'node',
      nics: theirs,
      text: `Nothing is received from ${name}. The node is powered off or disconnected, or its batond is stopped.`,
    };
  });
  const suspects = nics.filter((nic) => !isExplained(nic));
  return [...silent.filter((one) => one.nics.length > 0), ...locateFaults(suspects, hearing, hints)];
}

export function connectivityMatrixText(matrix: NetworkConnectivity, paint: Colorizer): string[] {
  const age = new Map(matrix.heard.map(({ from, to, agoMs }) => [`${from} ${to}`, agoMs]));
  const width = Math.max(...matrix.nics.map(visibleWidth));
  const columns = [
    { title: 'sender ↓ receiver →'.padEnd(width) },
    ...matrix.nics.map((title) => ({ title, align: 'right' as const })),
  ];
  const rows = matrix.nics.map((from) => [
    from,
    ...matrix.nics.map((to) => {
      if (from === to) return paint.dim('-');
      const agoMs = age.get(`${from} ${to}`);
      if (agoMs !== undefined) return paint.good(formatTimeSpan(agoMs));
      return matrix.polling === 'full' ? paint.bad('lost') : paint.dim('.');
    }),
  ]);
  const lines = [
    paint.bold(`network ${matrix.net}, ${matrix.polling} polling`),
    ...formatTable(columns, rows, paint.dim),
  ];
  if (matrix.polling === 'light')
    lines.push(
      paint.dim(
        'While no fault is suspected, only one interface per node sends poll frames, so an empty cell does not indicate a fault.',
      ),
    );
  else if (matrix.suspicions.length === 0) lines.push(paint.good('Every interface can reach every other interface.'));
  else lines.push(...matrix.suspicions.map(({ text }) => paint.bad(text)));
  return lines;
}
