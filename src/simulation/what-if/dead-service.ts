/** Measures the time that a package spends on a node whose service has failed. Pings miss it, because the node still answers. */
import { parseFault } from '../../../drivers/scenario/scenario.js';
import type { Package } from '../../config/cluster.js';
import { checkRunsOn } from '../../core/health/checks/check.js';
import type { Ms } from '../../core/input.js';
import { testsService } from '../../core/placement/candidates/priorities.js';
import type { ScenarioReport } from '../report.js';
import type { WhatIfClusterInput } from './situation.js';

/** Maps each node on which the package's service has failed to the time of the failure, or to -Infinity if it precedes the run. */
export function serviceFailureTimes(
  { deviations }: WhatIfClusterInput,
  { timeline }: ScenarioReport,
  pkg: Package,
): Map<string, Ms> {
  const earlier = deviations.failingChecks
    .filter(({ package: name, kind, isUnverified }) => name === pkg.name && kind !== 'leader' && !isUnverified)
    .map(({ node, nth }) => ({ node, nth, at: -Infinity }));
  const injected = timeline.flatMap(({ at, what, text }) => {
    const fault = what === 'fault' ? parseFault(text) : null;
    return fault?.fault === 'service-off' && fault.package === pkg.name ? { node: fault.node, nth: fault.nth, at } : [];
  });
  const failures = [...earlier, ...injected];
  const failedAt = new Map<string, Ms>();
  for (const [i, { node, at }] of failures.entries()) {
    const soFar = failures.slice(0, i + 1).filter((it) => it.node === node);
    if (!failedAt.has(node) && isServiceDead(pkg, node, soFar)) failedAt.set(node, at);
  }
  return failedAt;
}

/**
 * Each failure is that of the n-th health check on the node, or of the whole service. As in `baton status`, weighted checks show an
 * outage only if every check of the service fails.
 */
export function isServiceDead(
  { checks = [] }: Package,
  node: string,
  failures: readonly { nth?: number | undefined }[],
): boolean {
  const numbers = failures.map(({ nth }) => nth);
  if (numbers.includes(undefined)) return true;
  const failing = checks.filter((check, i) => numbers.includes(i + 1) && checkRunsOn(check, node));
  const ofService = checks.filter((check) => testsService(check, node));
  return (
    failing.some(({ weight }) => weight === undefined) ||
    (ofService.length > 0 && ofService.every((check) => failing.includes(check)))
  );
}

/** Returns the longest time after `fromMs` from the address being on a failed service until it is on a working one. */
export function deadServiceOutage(
  { holds, endedAt }: ScenarioReport,
  address: string | undefined,
  failedAt: ReadonlyMap<string, Ms>,
  fromMs: Ms,
): { ms: Ms; forGood: boolean } {
  const own = holds.filter((hold) => hold.address === address && hold.toMs > fromMs);
  const failureOn = (node: string): Ms => failedAt.get(node) ?? Infinity;
  const outages = own
    .filter(({ node, toMs }) => failureOn(node) < toMs)
    .map((hold) => {
      const beganAt = Math.max(fromMs, hold.fromMs, failureOn(hold.node));
      const working = own.filter((next) => next.fromMs > beganAt && next.fromMs < failureOn(next.node));
      return { ms: Math.min(endedAt, ...working.map((next) => next.fromMs)) - beganAt, forGood: working.length === 0 };
    });
  return { ms: Math.max(0, ...outages.map(({ ms }) => ms)), forGood: outages.some(({ forGood }) => forGood) };
}
