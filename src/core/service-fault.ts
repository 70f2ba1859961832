/**
 * Decides whether clients are cut off from a package that is running. `serviceStates` applies this rule to a status,
 * which may come from another version of batond, and the uptime log applies it after each step of the state machine.
 */
import type { AlarmName } from './cause.js';
import type { PackageStatus, ProgramStatus, ProviderStatus, ReachabilityStatus } from './status.js';

/** What a node knows about a running package. Every field is required, so that no caller can forget a new one. */
export interface ServiceFacts {
  /** The node that runs the package. */
  node: string;
  netsDown: readonly string[];
  checks: PackageStatus['checks'];
  priorities: PackageStatus['priorities'];
  provider: ProviderStatus['state'] | undefined;
  reachability: ReachabilityStatus | undefined;
  /** Returns whether the placement stage has raised that alarm about the package. */
  hasAlarm: (what: AlarmName) => boolean;
  /** The facts that only the active node knows. It is null on other nodes. */
  local: { isGateBlocked: boolean; cannotAnswer: boolean; programs: PackageStatus['programs'] } | null;
}

export type ServiceFault = { node: string } & (
  | { cause: 'network'; nets: readonly string[] }
  | { cause: 'check'; check: string | undefined }
  | { cause: 'address'; isGateBlocked: boolean }
  | { cause: 'program'; program: string }
  | { cause: 'provider' }
  | { cause: 'unreachable'; reachability: ReachabilityStatus }
);

/** Returns why no client can use the package, or null. The probes come last, because they do not name a cause. */
export function findServiceFault(facts: ServiceFacts): ServiceFault | null {
  const { node, netsDown, local, reachability, hasAlarm } = facts;
  if (netsDown.length > 0 || hasAlarm('net-down-nowhere-to-go')) return { cause: 'network', node, nets: netsDown };
  const result = facts.checks?.[node];
  const check = result?.fails ?? facts.priorities?.[node]?.serviceFails;
  if (check !== undefined || result?.passes === false || hasAlarm('check-failed-nowhere-to-go'))
    return { cause: 'check', node, check };
  if (local?.isGateBlocked || local?.cannotAnswer)
    return { cause: 'address', node, isGateBlocked: local.isGateBlocked };
  const broken = findBrokenProgram(local?.programs ?? []);
  if (broken) return { cause: 'program', node, program: broken.name };
  if (facts.provider === 'waiting') return { cause: 'provider', node };
  return reachability?.state === 'unreachable' ? { cause: 'unreachable', node, reachability } : null;
}

/** A program that starts without having failed was added by a new configuration, which interrupts nothing. */
function findBrokenProgram(programs: readonly ProgramStatus[]): ProgramStatus | undefined {
  const hasRestarted = programs.some(({ restarts }) => restarts > 0);
  return programs.find(
    ({ state }) => state === 'failed' || (hasRestarted && state !== 'running' && state !== 'degraded'),
  );
}
