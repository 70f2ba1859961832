/**
 * Owns the known obstacles to relayed moves. The paths whose last test failed serve only the status and the answers to
 * operators. No decision depends on them, because every move tests its paths again (`takeover/relay/path-test.ts`).
 */

import type { Package } from '../../../base/cluster.js';
import { ipFamily, isLinkLocal } from '../../../base/ip.js';
import type { Ms } from '../../../base/time.js';
import type { PathTestResult, RelayPath } from '../../wire/path-test.js';

interface RelayPathFailure {
  path: RelayPath;
  length: number;
  failure: string;
  /** The time at which this node learned of the failure. */
  at: Ms;
}

export interface RelayFailures {
  /** The kernel's reason for refusing the rules of a relayed move. It is absent if the kernel accepts them. */
  kernelError?: string;
  /** The failures by `relayPathKey`. It is absent instead of empty. */
  failedPaths?: Readonly<Record<string, RelayPathFailure>>;
}

export function initialRelayFailures(): RelayFailures {
  return {};
}

export function kernelRefusedRelays(relays: RelayFailures, error: string): void {
  relays.kernelError = error;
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

export function recordPathTestResult(relays: RelayFailures, { path, length, failure }: PathTestResult, at: Ms): void {
  if (failure !== null) {
    relays.failedPaths = { ...relays.failedPaths, [relayPathKey(path)]: { path, length, failure, at } };
  }
  const failed: Record<string, RelayPathFailure> | undefined = relays.failedPaths;
  if (failure !== null || failed === undefined) return;
  delete failed[relayPathKey(path)];
  // The test for a drain has proved both directions, for packets up to its length.
  const reverse = relayPathKey({ ...path, from: path.to, to: path.from });
  if (path.drains && (failed[reverse]?.length ?? Infinity) <= length) delete failed[reverse];
  if (Object.keys(failed).length === 0) delete relays.failedPaths;
}

/** Returns the newest failure of a path of the package. With `move`, it must lead to that node and be that recent. */
export function lastRelayPathFailure(
  relays: RelayFailures,
  pkg: Package,
  move?: { to: string | null | undefined; since: Ms },
): RelayPathFailure | undefined {
  const failures = Object.values(relays.failedPaths ?? {}).filter(
    ({ path, at }) =>
      (move === undefined || (at >= move.since && path.to === move.to)) &&
      [path.from, path.to].every((node) => pkg.nodes.includes(node)) &&
      relayPathsOf(pkg, path.from, path.to).some((it) => relayPathKey(it) === relayPathKey(path)),
  );
  return failures.sort((a, b) => b.at - a.at)[0];
}
