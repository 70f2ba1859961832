/**
 * Decides whether a package is up. The status, the alarms, the metrics, the console, the notifications and the uptime log
 * only map this record to their own values. The facts come from the state machine, or from a status of any version.
 */

import type { Ms } from '../../base/time.js';
import type { PackageStatus, ProgramStatus, ProviderStatus, ReachabilityStatus } from '../status.js';
import type { AlarmName } from './cause.js';
import { isHostPort } from './host-ports.js';
import { causeTraits } from './placement-causes.js';
import type { Doubt, SilenceDoubt } from './status-details.js';

/** The kinds of reason why a package is not fully up. `changing` means that a start or stop is in progress. */
export type PackageNotUpReason =
  | 'quorum'
  | 'node'
  | 'network'
  | 'route'
  | 'address'
  | 'provider'
  | 'unreachable'
  | 'check'
  | 'program'
  | 'changing'
  | 'operator'
  | 'maintenance'
  | 'other';

export interface AvailabilityRecord {
  /** `down` is an outage, even if it is in doubt. `unknown` means that nothing suggests a fault, but this node cannot see the package. */
  state: 'up' | 'down' | 'stopped' | 'unknown';
  /** The node on which the package runs, last ran or is to run. */
  node: string | null;
  cause: PackageNotUpReason | null;
  /** Whether the package is down only for a move or a start that was asked for. */
  isPlanned: boolean;
  /** Why clients may be served although the package is not up. */
  doubt: Doubt | null;
  /** What is wrong with a package that is running. */
  fault: ServiceFault | null;
}

/** Every field is required, so that no caller can forget a new one. */
export interface AvailabilityFacts extends Pick<PackageStatus, 'state' | 'node' | 'enabled'> {
  /** For how long the package has had that state. */
  forMs: Ms;
  nodeHealth: 'online' | 'lost' | 'absent';
  /** The cause of the coordinator's latest decision about the package. */
  decision: string | undefined;
  isStopped: boolean;
  isInMaintenance: boolean;
  isServedByOther: boolean;
  /** Whether the package has not been running for longer than a failover takes. */
  isOverdue: boolean;
  mayServe: SilenceDoubt | null;
  /** Why this node does not speak for the cluster. `lost` means that no other nodes can have a quorum either. */
  isolation: 'lost' | 'quorum-elsewhere' | 'not-member' | null;
  fault: ServiceFault | null;
}

/** A planned start or stop that takes longer than this counts as a failure. */
const PLANNED_TAKES_MS: Ms = 120_000;

export function assessAvailability(facts: AvailabilityFacts): AvailabilityRecord {
  const { state, node, nodeHealth, mayServe, isolation, fault } = facts;
  const record = (
    state: AvailabilityRecord['state'],
    cause: PackageNotUpReason | null,
    doubt: Doubt | null = null,
  ): AvailabilityRecord => ({ state, node, cause, isPlanned: false, doubt, fault: null });
  if (state === 'running' && nodeHealth === 'online') {
    if (fault === null) return record('up', null);
    return { ...record('down', fault.cause, doubtDespite(fault)), fault };
  }
  const isNodeAway = node !== null && nodeHealth !== 'online';
  if (isStoppedByOperator(facts)) return record('stopped', 'operator');
  // Nothing fails over in maintenance mode, so the death of the active node is very likely an outage.
  if (isNodeAway && facts.isInMaintenance) {
    return record(
      nodeHealth === 'lost' && mayServe !== 'restarting' ? 'down' : 'unknown',
      'maintenance',
      'maintenance',
    );
  }
  if (mayServe === 'restarting') return record('unknown', 'maintenance', mayServe);
  if (facts.isServedByOther) return record('unknown', 'address', 'other-software');
  if (isolation === 'not-member') return record('unknown', 'quorum', isolation);
  if (isolation !== null) return record('down', 'quorum', isolation === 'lost' ? mayServe : isolation);
  if (state === 'unclean' || state === 'failed') return record('down', 'program');
  if (isNodeAway) return record('down', 'node', mayServe);
  if (node === null || facts.isOverdue) return record('down', 'other', mayServe);
  if (facts.isInMaintenance) return record('down', 'changing', 'maintenance');
  const isPlanned = causeTraits(facts.decision ?? 'operator').kind === 'planned' && facts.forMs < PLANNED_TAKES_MS;
  return { ...record('down', 'changing', mayServe), isPlanned };
}

function doubtDespite(fault: ServiceFault): Doubt | null {
  if (fault.cause === 'network' && fault.addressesUp) return 'other-network';
  if (fault.cause === 'network' && fault.isProbable) return 'probably-cut-off';
  if (fault.cause === 'route' || (fault.cause === 'address' && (fault.isContested || fault.refused))) {
    return 'some-clients';
  }
  if (fault.cause === 'unreachable' && fault.reachability.state === 'partial') return 'some-clients';
  // An answered connection does not prove that the service works, but it disproves that clients cannot reach it.
  return fault.cause === 'check' && fault.isAnswering ? 'clients-answered' : null;
}

function isStoppedByOperator(facts: AvailabilityFacts): boolean {
  const { state, node, enabled, decision = '' } = facts;
  if (state === 'failed' || state === 'unclean') return false;
  if (facts.isStopped) return true;
  if (state === 'starting' || facts.isOverdue) return false;
  const { isCommand, isMove } = causeTraits(decision);
  if ((isCommand && !isMove) || (!enabled && node === null)) return true;
  const isAtRest = state === 'halted' && facts.nodeHealth === 'online' && facts.isolation === null;
  return !enabled && isAtRest && decision !== 'check-failed';
}

/** What a node knows about a running package. */
export interface ServiceFacts {
  /** The node that runs the package. */
  node: string;
  netsDown: readonly string[];
  addressesUp?: PackageStatus['addressesUp'];
  addressesRefused?: PackageStatus['addressesRefused'];
  checks: PackageStatus['checks'];
  priorities: PackageStatus['priorities'];
  provider: ProviderStatus['state'] | undefined;
  reachability: ReachabilityStatus | undefined;
  ports: PackageStatus['ports'];
  /** Returns whether the placement stage has raised that alarm about the package. */
  hasAlarm: (what: AlarmName) => boolean;
  /** The facts that only the active node knows. It is null on other nodes. */
  local: LocalServiceFacts | null;
}

export interface LocalServiceFacts {
  isGateBlocked: boolean;
  cannotAnswer: boolean;
  /** Whether another host uses one of the virtual IPs. */
  isContested: boolean;
  /** Whether the node has lost its peers and its ping targets together. */
  isProbablyCutOff: boolean;
  /** Whether the default route of an address family that the package uses does not work. */
  lacksDefaultRoute: boolean;
  programs: PackageStatus['programs'];
}

export type ServiceFault = { node: string } & (
  | { cause: 'network'; nets: readonly string[]; addressesUp?: readonly string[]; isProbable?: true }
  | { cause: 'check'; check: string | undefined; isAnswering: boolean }
  | { cause: 'address'; isGateBlocked: boolean; isContested?: true; refused?: readonly string[] }
  | { cause: 'route' }
  | { cause: 'program'; program: string }
  | { cause: 'provider' }
  | { cause: 'unreachable'; reachability: ReachabilityStatus }
);

/** Returns why some or all clients cannot use the package, or null. The probes come last, because they do not name a cause. */
export function findServiceFault(facts: ServiceFacts): ServiceFault | null {
  const { node, netsDown, addressesUp, local, reachability, hasAlarm } = facts;
  if (!addressesUp && (netsDown.length > 0 || hasAlarm('net-down-nowhere-to-go'))) {
    return { cause: 'network', node, nets: netsDown };
  }
  const result = facts.checks?.[node];
  const check = result?.fails ?? facts.priorities?.[node]?.serviceFails;
  if (check !== undefined || result?.passes === false || hasAlarm('check-failed-nowhere-to-go')) {
    return {
      cause: 'check',
      node,
      check,
      isAnswering: facts.ports?.some((it) => it.state === 'serving' && it.answered > 0 && !isHostPort(it)) === true,
    };
  }
  if (facts.addressesRefused && !local?.isGateBlocked) {
    return { cause: 'address', node, isGateBlocked: false, refused: facts.addressesRefused };
  }
  if (local?.isGateBlocked || local?.cannotAnswer) {
    return { cause: 'address', node, isGateBlocked: local.isGateBlocked };
  }
  const broken = findBrokenProgram(local?.programs ?? []);
  if (broken) return { cause: 'program', node, program: broken.name };
  if (facts.provider === 'waiting') return { cause: 'provider', node };
  if (addressesUp) return { cause: 'network', node, nets: netsDown, addressesUp };
  if (reachability?.state === 'unreachable') return { cause: 'unreachable', node, reachability };
  if (local?.isContested) return { cause: 'address', node, isGateBlocked: false, isContested: true };
  if (local?.isProbablyCutOff) return { cause: 'network', node, nets: [], isProbable: true };
  if (local?.lacksDefaultRoute) return { cause: 'route', node };
  return reachability?.state === 'partial' ? { cause: 'unreachable', node, reachability } : null;
}

/** A program that starts without having failed was added by a new configuration, which interrupts nothing. */
function findBrokenProgram(programs: readonly ProgramStatus[]): ProgramStatus | undefined {
  const hasRestarted = programs.some(({ restarts }) => restarts > 0);
  return programs.find(
    ({ state }) => state === 'failed' || (hasRestarted && state !== 'running' && state !== 'degraded'),
  );
}
