/** Says in a few words what is wrong with an interface of any host, for a cell of a table. */

import { namesSwitchOrTrunk } from '../../core/health/quality/dead-parts.js';
import { nodeOf } from '../../core/health/state.js';
import type { LinkFaultStatus, LinkQualityStatus, PathQualityStatus } from '../../core/reporting/link-status.js';
import type { NicCondition, NodeStatus } from '../../core/status.js';
import { nicCondition } from '../host-nics.js';
import { isTargetPath } from '../measured-paths.js';
import type { Colorizer } from './colors.js';
import { formatLatency, formatLoss } from './link-words.js';
import { nicHealthText } from './links-text.js';

const DEAD_DIRECTIONS = { sends: 'cannot send', receives: 'cannot receive', both: 'has no traffic' } as const;
const LINK_REASONS: readonly NicCondition['reason'][] = ['missing', 'admin', 'carrier'];
const NOT_MEASURED: LinkQualityStatus = { isTesting: false, paths: [], faults: [] };

/** Returns null if the interface, named `node/nic`, is up and nothing is held against it. */
export function nicFaultText(status: NodeStatus, net: string, key: string, paint: Colorizer): string | null {
  const condition = conditionOf(status, key);
  if (condition === undefined) return paint.dim('unknown');
  const quality = status.nets.find(({ name }) => name === net)?.quality ?? NOT_MEASURED;
  const farSide = beyondDeadTrunk(quality, key);
  // A dead trunk makes the interfaces on the side without the ping target look down, although they work.
  if (farSide && !LINK_REASONS.includes(condition.reason)) return paint.bad(`split from ${hostsText(key, farSide)}`);
  if (condition.health === 'down') return nicHealthText(condition, paint);
  const fault = faultLocatedAt(quality, key);
  if (fault?.state === 'dead') return paint.bad(DEAD_DIRECTIONS[fault.direction]);
  const paths = unexplainedPaths(status, quality, key);
  const dead = deadPathsText(key, paths);
  if (dead !== null) return paint.bad(dead);
  if (fault?.state === 'slow') return paint.warn(`slow (${formatLatency(fault.roundTripMs ?? 0)})`);
  if (fault) return paint.bad(`loses ${formatLoss(fault.lossRatio)}${fault.isOnlyLarge ? ' of large frames' : ''}`);
  const degraded = degradedPathsText(key, paths);
  if (degraded !== null) return paint.warn(degraded);
  return condition.health === 'up' && condition.reason === undefined ? null : nicHealthText(condition, paint);
}

function conditionOf(status: NodeStatus, key: string): NicCondition | undefined {
  const node = nodeOf(key);
  return nicCondition(status, node, key.slice(node.length + 1));
}

/** With only two hosts, the interface at the other end may explain the same paths, and then neither is blamed. */
function faultLocatedAt(
  { faults }: LinkQualityStatus,
  key: string,
): Extract<LinkFaultStatus, { kind: 'interface' }> | undefined {
  return faults
    .filter((fault) => fault.kind === 'interface')
    .find(({ nic, alternatives = [] }) => nic === key && !alternatives.some(({ kind }) => kind === 'interface'));
}

/** Returns the faulty paths of an interface, except those whose other end shows the fault in its own cell. */
function unexplainedPaths(status: NodeStatus, quality: LinkQualityStatus, key: string): PathQualityStatus[] {
  const isToBlame = (other: string): boolean => {
    const condition = conditionOf(status, other);
    return condition === undefined || condition.health === 'down' || faultLocatedAt(quality, other) !== undefined;
  };
  return [...quality.paths, ...(quality.targetPaths ?? [])].filter((path) => {
    if (path.state === 'clean' || path.state === 'congested' || (path.from !== key && path.to !== key)) return false;
    return isTargetPath(path) || !isToBlame(otherEnd(key, path));
  });
}

/** Returns the interfaces from which a trunk that is dead in both directions separates this one. */
function beyondDeadTrunk({ faults }: LinkQualityStatus, key: string): string[] | undefined {
  const far = faults
    .filter((fault) => fault.kind === 'trunk')
    .filter((trunk) => trunk.state === 'dead' && trunk.failsFrom === undefined && namesSwitchOrTrunk(trunk))
    .flatMap(({ sides: [first, second] }) => (first.includes(key) ? second : second.includes(key) ? first : []));
  return far.length > 0 ? far : undefined;
}

function otherEnd(key: string, { from, to }: PathQualityStatus): string {
  return from === key ? to : from;
}

/** Names the hosts of these interfaces, or counts them. If one is on the same host as `key`, it names the interfaces. */
function hostsText(key: string, nics: readonly string[]): string {
  const hasOwn = nics.some((nic) => nodeOf(nic) === nodeOf(key));
  const names = [...new Set(hasOwn ? nics : nics.map(nodeOf))].sort();
  return names.length > 2 ? `${names.length} ${hasOwn ? 'interfaces' : 'hosts'}` : names.join(', ');
}

/** A ping target is named only if no host is affected. */
function endsText(key: string, paths: readonly PathQualityStatus[]): string {
  const between = paths.filter((path) => !isTargetPath(path));
  if (between.length === 0) return paths.map(({ to }) => to).join(', ');
  const ends = between.map((path) => otherEnd(key, path));
  return hostsText(key, ends);
}

function deadPathsText(key: string, paths: readonly PathQualityStatus[]): string | null {
  const dead = paths.filter(({ state }) => state === 'dead');
  if (dead.length === 0) return null;
  const outbound = dead.filter(({ from }) => from === key);
  const inbound = dead.filter(({ to }) => to === key);
  return outbound.length > 0 ? `cannot reach ${endsText(key, outbound)}` : `cannot hear ${endsText(key, inbound)}`;
}

function degradedPathsText(key: string, paths: readonly PathQualityStatus[]): string | null {
  const lossy = paths.filter(({ state }) => state === 'lossy');
  if (lossy.length === 0) return paths.length === 0 ? null : `slow to ${endsText(key, paths)}`;
  // The path to a ping target is a round trip, which shows no direction.
  const between = lossy.filter((path) => !isTargetPath(path));
  const outbound = (between.length > 0 ? between : lossy).filter(({ from }) => from === key);
  const shown = outbound.length > 0 ? outbound : between;
  const loss = formatLoss(Math.max(...shown.map(({ lossRatio }) => lossRatio)));
  return `loses ${loss} ${outbound.length > 0 ? 'to' : 'from'} ${endsText(key, shown)}`;
}
