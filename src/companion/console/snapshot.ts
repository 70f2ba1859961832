/**
 * Defines a snapshot of the cluster as this node sees it, and gives the state of each part as a label and a color. The
 * most recent failover is found in the logs. Planned moves and failbacks do not count.
 */

import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { Attachment } from '../../core/reporting/link-status.js';
import { causeTraits } from '../../core/reporting/placement-causes.js';
import type { NodeStatus, PackageStatus } from '../../core/status.js';
import { onlyMonitors } from '../../core/takeover/host/involvement.js';
import { isNodeOnline } from '../../render/alarm/heard.js';
import type { Severity } from '../../render/alarm/service-state.js';
import type { NodeLogEntry } from '../../render/charts/node-history.js';
import { lookUpCode, nicStateLabel, nodeStateLabel } from '../../render/events/states.js';
import type { NetworkConnectivity } from '../../render/text/connectivity.js';
import type { InferredWiring } from '../../simulation/what-if/wiring.js';
import type { PackagePeriod, RecentPeriods } from '../../uptime/recent.js';

/** The status that another node has reported, or a sentence that explains why it has not and how to fix that. */
export type PeerStatusOrError = { status: NodeStatus } | { error: string };

export interface ConsoleSnapshot {
  cluster: Cluster;
  daemon: DaemonStatus;
  /** The wall-clock time of the status, in milliseconds since 1970. */
  wallMs: number;
  wiring: InferredWiring;
  /** The known switch ports of each NIC, by `node/nic`. */
  attachments: ReadonlyMap<string, Attachment[]>;
  matrices: NetworkConnectivity[];
  /**
   * The reports of the other online nodes. A node is missing while its report is being requested. The times in a report
   * are on that node's own clock.
   */
  accounts: ReadonlyMap<string, PeerStatusOrError>;
  /** The history of the packages in the uptime log, which includes what this node has missed. */
  periods: RecentPeriods;
  /** The most recent failover, or null if the logs contain none. */
  failover: Failover | null;
}

export interface DisplayState {
  tone: 'good' | 'warn' | 'bad' | 'quiet';
  text: string;
}

export const UNKNOWN_STATE = 'unknown';

/**
 * Maps each reason for an interface's state to a label that is short enough for the interface's box in the topology
 * diagram.
 */
const SHORT_REASONS: Readonly<Record<string, string>> = {
  admin: 'disabled',
  carrier: 'no carrier',
  silent: 'no traffic',
  deaf: 'no receive',
  mute: 'no send',
  unreachable: 'no ping',
  unproven: 'unverified',
  'small-frames': 'MTU fault',
  lossy: 'lossy',
  impaired: 'impaired',
  missed: 'suspect',
  waiting: 'recovering',
};

/** Returns the label that operators see for the state of a package or a program. */
export function stateLabel(state: string): string {
  return lookUpCode({ halted: 'stopped', halting: 'stopping', unclean: 'not fully stopped' }, state) ?? state;
}

/**
 * The limits of a small cluster. With more nodes, the topology diagram is wider than a screen. With more packages,
 * their cards are taller than a screen.
 */
const SMALL_CLUSTER_MAX = { nodes: 5, packages: 6 };

export function isLargeCluster({ nodes, packages }: Cluster): boolean {
  return nodes.length > SMALL_CLUSTER_MAX.nodes || packages.length > SMALL_CLUSTER_MAX.packages;
}

/** Returns whether nothing in the cluster can fail over, because it has neither packages nor standby interfaces. */
export function isLinkMonitor(cluster: Cluster): boolean {
  return cluster.nodes.every((self) => onlyMonitors({ cluster, self }));
}

export function hasFewNodes({ nodes }: Cluster): boolean {
  return nodes.length <= SMALL_CLUSTER_MAX.nodes;
}

/** Returns the status that a node, local or remote, reports about itself, or undefined if it is not known. */
export function statusReportedBy(
  { daemon: { status }, accounts }: ConsoleSnapshot,
  node: string,
): NodeStatus | undefined {
  if (node === status.node) return status;
  const report = accounts.get(node);
  return report && 'status' in report ? report.status : undefined;
}

/** Returns the reason why an online node's status could not be fetched, if there is one. */
export function whyPeerStatusIsMissing({ accounts }: ConsoleSnapshot, node: string): string | undefined {
  const report = accounts.get(node);
  return report && 'error' in report ? report.error : undefined;
}

export function colorForSeverity(severity: Severity): DisplayState['tone'] {
  return severity === 'critical' ? 'bad' : 'warn';
}

export function healthDisplayState(health: string): DisplayState {
  if (health === 'unheard') return { tone: 'bad', text: nodeStateLabel(health) };
  return { tone: health === 'alive' ? 'good' : health === 'lost' ? 'bad' : 'warn', text: nodeStateLabel(health) };
}

export function nodeDisplayState({ node, peers, halted }: NodeStatus, name: string): DisplayState {
  const peer = peers.find((one) => one.node === name);
  if (halted.includes(name)) return { tone: 'quiet', text: 'out of service' };
  if (peer?.isRestarting) return { tone: 'warn', text: 'restarting' };
  return healthDisplayState(name === node ? 'alive' : (peer?.health ?? 'unheard'));
}

/**
 * Returns a NIC's health and reason, such as `up` or `down carrier`. It is unknown for an offline node, whose last
 * report may be out of date.
 */
export function nicHealthAndReason(status: NodeStatus, node: string, nic: string): string {
  if (node !== status.node) {
    return (
      (isNodeOnline(status, node) ? status.peers.find((peer) => peer.node === node)?.nics?.[nic] : undefined) ??
      UNKNOWN_STATE
    );
  }
  const own = status.nics.find(({ name }) => name === nic);
  return own === undefined ? UNKNOWN_STATE : [own.health, own.reason ?? []].flat().join(' ');
}

/**
 * Converts a NIC's health into a color and labels. For example, `down carrier` becomes `down (no carrier)`, with the
 * short form `no carrier`.
 */
export function nicDisplayState(verdict: string): DisplayState & { short: string } {
  if (verdict === UNKNOWN_STATE) return { tone: 'quiet', text: verdict, short: verdict };
  const [health = '', reason] = verdict.split(' ');
  const short = reason === undefined ? health : (lookUpCode(SHORT_REASONS, reason) ?? reason);
  const tone = health === 'down' ? 'bad' : verdict === 'up' ? 'good' : 'warn';
  return { tone, text: nicStateLabel(verdict), short };
}

/**
 * Returns the color and label of a package. The cluster state may still assign a package to an offline node, which does
 * not prove that it is running.
 */
export function packageDisplayState(status: NodeStatus, { state, node, enabled }: PackageStatus): DisplayState {
  if (node !== null && state !== 'halted' && !isNodeOnline(status, node)) return { tone: 'bad', text: UNKNOWN_STATE };
  if (state === 'running') return { tone: 'good', text: state };
  if (state === 'starting' || state === 'halting') return { tone: 'warn', text: state };
  return { tone: state === 'halted' && !enabled ? 'quiet' : 'bad', text: state };
}

export interface Failover {
  at: Ms;
  /** A description of the failover, for example "web: alpha → beta". */
  text: string;
}

/** Matches the event causes that mean that addresses were moved off an interface because it failed. */
const INTERFACE_FAULT =
  /^(?:missing|admin|carrier|silent|deaf|mute|unreachable|small-frames|lossy|impaired|standby-trial|down)$/;

/** Returns the most recent failover, or null if there is none. `events` must be ordered oldest first. */
export function lastFailover(events: readonly NodeLogEntry[], periods: RecentPeriods): Failover | null {
  const ofInterfaces = events
    .filter(({ event, from, to, cause }) => event === 'switch-done' && from !== to && INTERFACE_FAULT.test(cause))
    .map(({ at, node, from, to }) => ({ at, text: `${node}: ${from} → ${to}` }));
  const ofPackages = [...periods].flatMap(([name, all]) => packageFailovers(name, all));
  return [...ofInterfaces, ...ofPackages].reduce<Failover | null>(
    (last, it) => (last && last.at > it.at ? last : it),
    null,
  );
}

function packageFailovers(name: string, periods: readonly PackagePeriod[]): Failover[] {
  let before: string | undefined;
  return periods.flatMap(({ kind, from: at, node, cause }, i) => {
    if (kind !== 'served') return [];
    const from = before ?? node;
    before = node;
    // After a time that no node has recorded, the package may have moved at any moment.
    const isDated = periods[i - 1]?.kind !== 'unknown';
    const isFailover = from !== node && cause !== 'placed' && causeTraits(cause).kind === 'failure';
    return isDated && isFailover ? { at, text: `${name}: ${from} → ${node}` } : [];
  });
}
