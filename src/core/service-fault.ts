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

export interface ServiceFault {
  cause: 'network' | 'check' | 'address' | 'program' | 'provider' | 'unreachable';
  /** A clause without a capital or a period. */
  reason: string;
}

/** Returns why no client can use the package, or null. The probes come last, because they do not name a cause. */
export function findServiceFault(facts: ServiceFacts): ServiceFault | null {
  const { node, netsDown, local, reachability, hasAlarm } = facts;
  if (netsDown.length > 0) return { cause: 'network', reason: `network ${netsDown.join(', ')} is down on ${node}` };
  if (hasAlarm('net-down-nowhere-to-go')) return { cause: 'network', reason: `its network is down on ${node}` };
  const check = facts.checks?.[node];
  const failing = check?.fails ?? facts.priorities?.[node]?.serviceFails;
  if (failing !== undefined) return { cause: 'check', reason: `its health check (${failing}) fails on ${node}` };
  if (check?.passes === false || hasAlarm('check-failed-nowhere-to-go'))
    return { cause: 'check', reason: `its health check fails on ${node}` };
  if (local?.isGateBlocked) return { cause: 'address', reason: `the gate on ${node} blocks its virtual IPs` };
  if (local?.cannotAnswer) return { cause: 'address', reason: `${node} cannot answer on its virtual IP` };
  const broken = findBrokenProgram(local?.programs ?? []);
  if (broken) return { cause: 'program', reason: `its program ${broken.name} is not running on ${node}` };
  if (facts.provider === 'waiting')
    return { cause: 'provider', reason: `it is waiting for the provider to direct its address to ${node}` };
  return reachability?.state === 'unreachable' ? { cause: 'unreachable', reason: reachability.text } : null;
}

/** A program that starts without having failed was added by a new configuration, which interrupts nothing. */
function findBrokenProgram(programs: readonly ProgramStatus[]): ProgramStatus | undefined {
  const hasRestarted = programs.some(({ restarts }) => restarts > 0);
  return programs.find(
    ({ state }) => state === 'failed' || (hasRestarted && state !== 'running' && state !== 'degraded'),
  );
}
