/**
 * Remembers the relay paths whose last test failed, for the status and for the answers to operators. No decision
 * depends on this record, because every move tests its paths again (`takeover/relay/path-test.ts`).
 */
import type { Package } from '../../../config/cluster.js';
import type { Ms } from '../../base/time.js';
import { ipFamily, isLinkLocal } from '../../wire/ip.js';
import type { PathTestResult, RelayPath } from '../../wire/path-test.js';

interface RelayPathFailure {
  path: RelayPath;
  length: number;
  failure: string;
  /** The time at which this node learned of the failure. */
  at: Ms;
}

export interface FailedRelayPaths {
  /** The failures by `relayPathKey`. */
  failedRelayPaths?: Record<string, RelayPathFailure>;
}

export function relayPathKey({ from, to, net, family, drains }: RelayPath): string {
  return `${from} ${to} ${net} ${family} ${drains}`;
}

/** Lists the paths that a move of the package between these nodes needs. Several addresses can have the same path. */
export function relayPathsOf({ resources, drainMs }: Package, from: string, to: string): RelayPath[] {
  const drains = drainMs !== undefined;
  return resources.flatMap((it) =>
    it.kind === 'address' && !isLinkLocal(it.address.address)
      ? { from, to, net: it.net, family: ipFamily(it.address.address), drains }
      : [],
  );
}

export function recordPathTestResult(state: FailedRelayPaths, { path, length, failure }: PathTestResult, at: Ms): void {
  if (failure !== null) (state.failedRelayPaths ??= {})[relayPathKey(path)] = { path, length, failure, at };
  const failed = state.failedRelayPaths;
  if (failure !== null || failed === undefined) return;
  delete failed[relayPathKey(path)];
  // The test for a drain has proved both directions, for packets up to its length.
  const reverse = relayPathKey({ ...path, from: path.to, to: path.from });
  if (path.drains && (failed[reverse]?.length ?? Infinity) <= length) delete failed[reverse];
  if (Object.keys(failed).length === 0) delete state.failedRelayPaths;
}

/** Returns the newest failure of a path of the package. With `move`, it must lead to that node and be that recent. */
export function lastRelayPathFailure(
  state: FailedRelayPaths,
  pkg: Package,
  move?: { to: string | null | undefined; since: Ms },
): RelayPathFailure | undefined {
  const failures = Object.values(state.failedRelayPaths ?? {}).filter(
    ({ path, at }) =>
      (move === undefined || (at >= move.since && path.to === move.to)) &&
      [path.from, path.to].every((node) => pkg.nodes.includes(node)) &&
      relayPathsOf(pkg, path.from, path.to).some((it) => relayPathKey(it) === relayPathKey(path)),
  );
  return failures.sort((a, b) => b.at - a.at)[0];
}
