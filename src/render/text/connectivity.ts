/** Derives each network's connectivity matrix, with its measurements and suspected faults, from the status. */
import type { DaemonStatus } from '../../client/document.js';
import type { LinkDetails, PathQualityStatus } from '../../core/link-status.js';
import type { NetStatus, NodeStatus } from '../../core/status.js';
import { locateFaults, type SuspectedFault, type NicsBySwitch } from './fault-location.js';
import { lossFindings, type MeasuredNetwork } from './loss-findings.js';

export interface NetworkConnectivity extends MeasuredNetwork {
  net: string;
  /** Set on a routed network, which has measurements but no poll frames. */
  routed?: true;
  polling: NetStatus['polling'];
  /** The NICs as `node/nic`. They label both the rows and the columns. */
  nics: string[];
  heard: { from: string; to: string; agoMs: number }[];
  suspicions: SuspectedFault[];
}

/**
 * Returns the connectivity matrix of each network that is polled or measured. `known` lists each network's NICs from the
 * configuration, so that a NIC from which nothing was received also has a row. No faults are suspected in light polling
 * (the normal mode), because most pairs of NICs exchange no frames then.
 */
export function connectivityByNetwork(
  { status, shadow }: DaemonStatus,
  known: Readonly<Record<string, readonly string[]>> = {},
  hints: NicsBySwitch = {},
): NetworkConnectivity[] {
  const allLinks = linksByNic(status);
  const measured = status.nets.filter(({ routed, quality }) => !routed || (quality?.paths.length ?? 0) > 0);
  return measured.map(({ name, routed, hearing, quality, ...net }) => {
    const own = status.nics.filter((nic) => nic.net === name).map((nic) => `${status.node}/${nic.name}`);
    const listed = [...new Set([...own, ...(known[name] ?? []), ...hearing.flatMap(({ from, to }) => [from, to])])];
    const polling = routed ? 'light' : net.polling;
    const suspicions = polling === 'full' && !shadow ? suspectedFaults(status, listed.sort(), hearing, hints) : [];
    const nics = [...new Set([...listed, ...(quality?.paths.flatMap(({ from, to }) => [from, to]) ?? [])])].sort();
    const links = Object.fromEntries(Object.entries(allLinks).filter(([nic]) => nics.includes(nic)));
    const optional = { ...(routed && { routed }), ...(quality && { quality }) };
    return { net: name, polling, nics, heard: hearing, suspicions, links, ...optional };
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

/** Returns the link details that this node and its peers have reported, by `node/nic`. */
export function linksByNic({ node, nics, peers }: NodeStatus): Record<string, LinkDetails> {
  return Object.fromEntries([
    ...nics.flatMap(({ name, link }) => (link ? [[`${node}/${name}`, link] as const] : [])),
    ...peers.flatMap((peer) =>
      Object.entries(peer.links ?? {}).map(([name, link]) => [`${peer.node}/${name}`, link] as const),
    ),
  ]);
}

export function pathLookup({ quality }: MeasuredNetwork): (from: string, to: string) => PathQualityStatus | undefined {
  const paths = new Map(quality?.paths.map((path) => [`${path.from} ${path.to}`, path]));
  return (from, to) => paths.get(`${from} ${to}`);
}

/** Returns whether any path of the network is dead or lossy. */
export function hasFault(matrix: NetworkConnectivity): boolean {
  return matrix.suspicions.length > 0 || lossFindings(matrix).length > 0;
}
