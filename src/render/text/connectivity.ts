/** Collects what the status says about each network into its connectivity matrix. */

import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { LinkDetails, PathQualityStatus } from '../../core/reporting/link-status.js';
import type { NetStatus, NodeStatus } from '../../core/status.js';
import type { MeasuredNetwork } from './loss-findings.js';
import { suspicionOf, type SuspectedFault } from './suspicions.js';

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
 * configuration, so that a NIC from which nothing was received also has a row.
 */
export function connectivityByNetwork(
  { status, shadow }: DaemonStatus,
  known: Readonly<Record<string, readonly string[]>> = {},
): NetworkConnectivity[] {
  const allLinks = linksByNic(status);
  const measured = status.nets.filter(({ routed, quality }) => !routed || (quality?.paths.length ?? 0) > 0);
  return measured.map(({ name, routed, hearing, quality, polling }) => {
    const own = status.nics.filter((nic) => nic.net === name).map((nic) => `${status.node}/${nic.name}`);
    const ends = [...hearing, ...(quality?.paths ?? [])].flatMap(({ from, to }) => [from, to]);
    const nics = [...new Set([...own, ...(known[name] ?? []), ...ends])].sort();
    const links = Object.fromEntries(Object.entries(allLinks).filter(([nic]) => nics.includes(nic)));
    const located = (quality?.faults ?? []).flatMap((fault) => suspicionOf(fault, nics) ?? []);
    return {
      net: name,
      polling: routed ? 'light' : polling,
      nics,
      heard: hearing,
      suspicions: shadow ? [] : [...stoppedNodes(status, nics), ...located],
      links,
      ...(routed && { routed }),
      ...(quality && { quality }),
    };
  });
}

/** The paths of a node whose batond is stopped are unknown, so the locator has nothing to explain. */
function stoppedNodes({ peers }: NodeStatus, nics: readonly string[]): SuspectedFault[] {
  return peers.flatMap(({ node, health }): SuspectedFault[] => {
    const theirs = nics.filter((nic) => nic.startsWith(`${node}/`));
    const text = `Nothing is received from ${node}, because its batond is stopped.`;
    return health === 'left' && theirs.length > 0 ? [{ what: 'node', nics: theirs, text }] : [];
  });
}

/** Returns the link details that this node and its peers have reported, by `node/nic`. */
function linksByNic({ node, nics, peers }: NodeStatus): Record<string, LinkDetails> {
  return Object.fromEntries([
    ...nics.flatMap(({ name, link }) => (link ? [[`${node}/${name}`, link] as const] : [])),
    ...peers.flatMap((peer) =>
      Object.entries(peer.links ?? {}).map(([name, link]) => [`${peer.node}/${name}`, link] as const),
    ),
  ]);
}

export function pathLookup({ quality }: MeasuredNetwork): (from: string, to: string) => PathQualityStatus | undefined {
  const paths = new Map(
    [...(quality?.paths ?? []), ...(quality?.targetPaths ?? [])].map((path) => [`${path.from} ${path.to}`, path]),
  );
  return (from, to) => paths.get(`${from} ${to}`);
}

/** Returns whether any path of the network is dead, lossy or slow. */
export function hasFault({ suspicions, quality }: NetworkConnectivity): boolean {
  const { faults = [], paths = [] } = quality ?? {};
  return suspicions.length > 0 || faults.length > 0 || paths.some(({ state }) => state === 'lossy');
}
