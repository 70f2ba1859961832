/**
 * Restores service after a failed drill move. Normally the cluster finds a node for the package by itself, and the
 * drill waits to report which. However, no node takes a package whose failover is manual, or that a program has
 * disabled with exit code 1. Because the drill caused that, it starts the package on a node where it has just run
 * successfully.
 */

import type { Ms } from '../../base/time.js';
import { causeTraits } from '../../core/reporting/placement-causes.js';
import type { PackageStatus } from '../../core/status.js';
import { findPackageStatus } from './blockers.js';
import type { DrillEnvironment } from './drill-environment.js';

/** The extra time, beyond the drill's downtime limit, that the drill waits for a package to run again. */
const RECOVERY_MS: Ms = 10_000;
const POLL_INTERVAL_MS: Ms = 100;
/** A second start attempt is allowed, because the first may come while the cluster is still electing a coordinator. */
const STARTS_MAX = 2;

/** Returns whether the package is running, or is stopped because an operator wants that. */
const isSettled = (pkg: PackageStatus): boolean =>
  pkg.state === 'running' || (pkg.reasons ?? []).some(({ cause }) => causeTraits(cause).isHeld);

const hasDisabledItself = ({ state, enabled }: PackageStatus): boolean => state === 'failed' && !enabled;

/**
 * Waits for the package to run, and starts it if necessary on the first of `nodes` that works. Returns a description of
 * what was done, or null if nothing was needed.
 */
export async function ensurePackageRunning(
  environment: DrillEnvironment,
  name: string,
  nodes: readonly string[],
  withinMs: Ms,
): Promise<string | null> {
  const isManual = environment.cluster.packages.some((it) => it.name === name && it.failover === 'manual');
  const isStranded = (pkg: PackageStatus): boolean =>
    hasDisabledItself(pkg) || (isManual && (pkg.state === 'failed' || pkg.state === 'halted'));
  let pkg = await waitFor(environment, name, withinMs + RECOVERY_MS, (it) => isSettled(it) || isStranded(it));
  let done: string | null = null;
  for (let starts = 0; starts < STARTS_MAX && pkg !== undefined && !isSettled(pkg); starts++) {
    done = await startOnFirstAvailable(environment, pkg, nodes);
    pkg = await waitFor(environment, name, RECOVERY_MS, isSettled);
  }
  return done;
}

/**
 * Waits until the condition holds or the time is up, and returns the package's last status. Returns undefined if the
 * package is no longer configured.
 */
async function waitFor(
  environment: DrillEnvironment,
  name: string,
  ms: Ms,
  condition: (pkg: PackageStatus) => boolean,
): Promise<PackageStatus | undefined> {
  for (let waitedMs = 0; ; waitedMs += POLL_INTERVAL_MS) {
    const pkg = findPackageStatus(await environment.status(), name);
    if (pkg === undefined || condition(pkg) || waitedMs >= ms) return pkg;
    await environment.sleep(POLL_INTERVAL_MS);
  }
}

async function startOnFirstAvailable(
  environment: DrillEnvironment,
  { name, enabled }: PackageStatus,
  nodes: readonly string[],
): Promise<string> {
  const refusals: string[] = [];
  for (const node of nodes) {
    const { ok, text } = await environment.ask({ ask: 'package-start', package: name, to: node });
    if (!ok) {
      refusals.push(`${name} did not start on ${node}: ${text}`);
      continue;
    }
    const started = `the drill started ${name} on ${node}`;
    if (enabled) return started;
    const answer = await environment.ask({ ask: 'package-enable', package: name });
    return answer.ok
      ? `${started} and enabled its failover again`
      : `${started}, but its failover is still disabled: ${answer.text}`;
  }
  return refusals.join('; ');
}
