/** Runs the new health checks of a configuration once before it is applied, so that a mistyped one is noticed in time. */
import { isDeepStrictEqual } from 'node:util';
import { runCheck } from '../../../drivers/agent/check-runner.js';
import type { Cluster, HealthCheck, Package } from '../../config/cluster.js';
import type { NodeConfigValidation } from '../../core/configured/revision.js';
import type { CheckFailure, Ms } from '../../core/input.js';
import { describeCheck, describeCheckFailure } from '../../render/wording/checks.js';

/** The trial must end long before the validation times out, and its result must fit in one heartbeat. */
const WITHIN_MS: Ms = 3000;
const TRIALS_MAX = 8;

interface Trial {
  name: string;
  check: HealthCheck;
  replaced: HealthCheck | undefined;
}

export async function tryNewChecks(
  running: Cluster,
  next: Cluster,
  node: string,
): Promise<Pick<NodeConfigValidation, 'warnings' | 'failedChecks'>> {
  const trials = listTrials(running, next, node).slice(0, TRIALS_MAX);
  const results = await Promise.all(
    trials.map(({ name, check, replaced }) => Promise.all([runOnce(name, check), replaced && runOnce(name, replaced)])),
  );
  const warnings: string[] = [];
  const failedChecks: NonNullable<NodeConfigValidation['failedChecks']> = {};
  for (const [i, { name, check, replaced }] of trials.entries()) {
    const [result, before] = results[i]!;
    if (typeof result === 'string') continue;
    if (before === 'passes') failedChecks[name] = 'old-passes';
    else if (replaced) failedChecks[name] ??= 'both-fail';
    // Some checks are meant to fail on a standby.
    if (before !== 'passes' && (check.leader || check.preference)) continue;
    const subject = `the new health check of package ${name} (${describeCheck(check.target)})`;
    warnings.push(`${subject} fails: ${describeCheckFailure(result)}`);
  }
  return { warnings, ...(Object.keys(failedChecks).length > 0 && { failedChecks }) };
}

/** Pairs each new check with the one that it replaces. Those that replace one come first. */
function listTrials(running: Cluster, next: Cluster, node: string): Trial[] {
  const checksHere = (pkg: Package | undefined): HealthCheck[] =>
    pkg?.checks?.filter((check) => (check.nodes ?? pkg.nodes).includes(node)) ?? [];
  const without = (checks: HealthCheck[], others: HealthCheck[]): HealthCheck[] =>
    checks.filter(({ target }) => !others.some((other) => isDeepStrictEqual(other.target, target)));
  const trials = next.packages.flatMap((pkg) => {
    const before = checksHere(running.packages.find(({ name }) => name === pkg.name));
    const removed = without(before, checksHere(pkg));
    return without(checksHere(pkg), before).map((check, i) => ({ name: pkg.name, check, replaced: removed[i] }));
  });
  return trials.sort((a, b) => Number(a.replaced === undefined) - Number(b.replaced === undefined));
}

async function runOnce(name: string, { target, timeoutMs }: HealthCheck): Promise<CheckFailure | 'passes' | 'unknown'> {
  const withinMs = Math.min(timeoutMs, WITHIN_MS);
  const { result, failure } = await runCheck({ kind: 'run-check', id: 0, package: name, check: target, withinMs });
  if (result !== 'fails') return result;
  const wasCutShort = withinMs < timeoutMs && 'withinMs' in failure!;
  return wasCutShort ? 'unknown' : failure!;
}
