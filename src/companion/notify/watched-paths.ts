/** Names the paths of a problem about a network. Only their measurements can end it, because other faults hide it at times. */

import { nodeOf } from '../../core/health/state.js';
import type { FaultPlace, FaultyPathState, PathQualityStatus } from '../../core/reporting/link-status.js';
import type { NodeStatus } from '../../core/status.js';
import type { Fact } from '../../render/diagnosis/fact.js';
import { pathsOfFault } from '../../render/fault-parts.js';
import { pathKey } from '../../render/measured-paths.js';

/** It is stored with the problem. */
export interface WatchedPaths {
  /** The key that the problem has if it is the only one of its kind on the network. */
  family: string;
  net: string;
  /** With `heartbeats`, the paths lead from this node to the names of its peers. */
  state: FaultyPathState | 'heartbeats';
  /** How bad each path was when it was reported: its loss ratio, or its round-trip time if it is slow. */
  paths: Record<string, number>;
  place?: FaultPlace;
  /** Whether all paths are known to have one cause, so that some of them can prove its repair. */
  hasOneCause: boolean;
}

/** Returns undefined if the fact is not about paths, or the status shows none of them. */
export function watchedPathsOf(status: NodeStatus, fact: Fact, family: string): WatchedPaths | undefined {
  const watched = findPaths(status, fact);
  return watched && Object.keys(watched.paths).length > 0 ? { family, ...watched } : undefined;
}

function findPaths(status: NodeStatus, { kind, about, fault }: Fact): Omit<WatchedPaths, 'family'> | undefined {
  const { net = '' } = about;
  if (kind === 'path-down') {
    const isAlive = (peer: string): boolean => status.peers.some((it) => it.node === peer && it.health === 'alive');
    const down = status.paths.filter((it) => it.net === net && it.state === 'down' && isAlive(it.peer));
    const paths = Object.fromEntries(down.map(({ peer }) => [pathKey({ from: status.node, to: peer }), 1]));
    return { net, state: 'heartbeats', paths, hasOneCause: true };
  }
  const quality = status.nets.find(({ name }) => name === net)?.quality;
  if (quality === undefined) return undefined;
  if (kind === 'pair-dead') {
    const pairs = quality.faults.flatMap((it) => (it.kind === 'path' && it.state === 'dead' ? it : []));
    const paths = Object.fromEntries(
      pairs.filter(({ to }) => nodeOf(to) === status.node).map((it) => [pathKey(it), 1]),
    );
    return { net, state: 'dead', paths, hasOneCause: false };
  }
  if (fault === undefined) return undefined;
  const { state = 'lossy', alternatives, lossRatio: _lossRatio, roundTripMs: _roundTripMs, ...place } = fault;
  const levels = pathsOfFault(quality, fault).map((path) => [pathKey(path), levelOf(path, state)] as const);
  const paths = Object.fromEntries(levels);
  if (place.kind === 'path') return { net, state, paths, hasOneCause: false };
  const isClear = ({ state: other = 'lossy', kind: otherKind }: typeof fault): boolean =>
    other !== state || otherKind === 'interface';
  // Beside a faulty trunk or a fault that is not located, the paths may have several causes.
  const unclear = quality.faults.filter((it) => !isClear(it)).length - Number(!isClear(fault));
  const hasOneCause = state === 'dead' || (alternatives === undefined && place.kind !== 'network' && unclear <= 0);
  return { net, state, paths, place, hasOneCause };
}

function levelOf({ lossRatio, lastRoundTripMs = 0 }: PathQualityStatus, state: FaultyPathState): number {
  return state === 'slow' ? lastRoundTripMs : lossRatio;
}
