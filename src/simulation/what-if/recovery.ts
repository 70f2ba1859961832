/**
 * Decides when a simulation can end early, because the cluster has recovered from its faults. A run in which a service
 * is still down never ends early, so a slow recovery is not mistaken for a permanent outage.
 */

import { isReachabilityFault, parseFault, type Fault, type Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { eventTraits } from '../../core/event-catalog.js';
import { programTimeoutMs } from '../../core/placement/programs.js';
import { programsOfPackage } from '../../core/takeover/program/stack.js';
import { measureDowntime } from '../downtime/downtime.js';
import { interruptionsByFaults, lastingCauses } from './outcome.js';
import { maxHealthCheckDetectionMs } from './reproduce-state.js';

/** The faults that take full effect at once and then stay unchanged, unlike a restart or random packet loss. */
const STEADY_FAULTS: readonly Fault['fault'][] = [
  'power-off',
  'kill',
  'freeze',
  'stop',
  'cut',
  'drop',
  'switch-off',
  'switch-mute',
  'trunk',
  'client-off',
  'arbiter-off',
  'arbiter-freeze',
  'provider-fail',
  'provider-throttle',
];

/**
 * Returns the time from which a quiet cluster can be assumed to stay as it is. Returns Infinity if a fault may have
 * delayed effects, as it can with a watchdog, with fencing, or with nodes that take over without a quorum.
 */
export function steadyFrom({ watchdog, fenceAgents, quorum, packages }: Cluster, { steps }: Scenario): Ms {
  if (watchdog || fenceAgents.length > 0 || (quorum === 'none' && packages.length > 0)) return Infinity;
  const isSteady = steps.every(({ fault }) => fault !== undefined && STEADY_FAULTS.includes(parseFault(fault).fault));
  return isSteady && steps.length > 0 ? Math.max(...steps.map(({ at }) => at)) : Infinity;
}

/** Returns whether no node has acted after `from` for as long as it takes to detect a failed interface and then a failed node. */
export function isQuiet(lab: SimulatorLab, { timing }: Cluster, from: Ms): boolean {
  const since = lab.now() - timing.pollMs * timing.pollMisses - timing.nodeTimeoutMs;
  return from <= since && lab.eventsAfter(since).every((event) => eventTraits(event).passive);
}

/** Returns whether clients can reach every address that they could reach before and that baton might restore. */
export function hasRecovered(lab: SimulatorLab, { nodes, packages }: Cluster, fromMs: Ms): boolean {
  const beyondRepair = nodes.flatMap(({ name, nets }) =>
    nets
      .filter(({ standby }) => !lab.network.hosts.get(name)!.powered || (packages.length > 0 && standby.length === 0))
      .flatMap(({ addresses }) => addresses.map(({ address }) => address)),
  );
  const now = lab.now();
  return (
    (lab.network.provider?.pendingClaims ?? 0) === 0 &&
    lab.ownershipIntervals().every(({ address, toMs }) => toMs < fromMs || lab.currentOwner(address) !== null) &&
    lab
      .probes()
      .every(
        ({ address, answered, gaps }) =>
          answered === 0 || beyondRepair.includes(address) || gaps.every(({ toMs }) => toMs < now),
      )
  );
}

/** Returns whether the clients of each package are served, unless that had ended before the faults. */
export function isServedAgain(lab: SimulatorLab, fromMs: Ms, harmless: readonly Fault[]): boolean {
  return measureDowntime(lab, lab.scenario, harmless).every(
    ({ interruptions }) => lastingCauses(interruptionsByFaults(interruptions, fromMs, true), lab.now()).length === 0,
  );
}

/**
 * Returns the time that faults of a service need in addition to that for detecting a dead node. With the default settings, a health
 * check or a monitor takes longer than the cluster does.
 */
export function serviceRecoveryMs(cluster: Cluster, steps: Scenario['steps']): Ms {
  const faults = steps.flatMap(({ fault }) => (fault === undefined ? [] : parseFault(fault)));
  const checksMs = faults.some((fault) => fault.fault === 'service-off' || isReachabilityFault(fault))
    ? maxHealthCheckDetectionMs(cluster)
    : 0;
  return checksMs + faults.reduce((sum, fault) => sum + programRecoveryMs(cluster, fault), 0);
}

function programRecoveryMs(cluster: Cluster, fault: Fault): Ms {
  if (!fault.fault.startsWith('program-') || !('package' in fault)) return 0;
  const programs = programsOfPackage(cluster, fault.package);
  if (fault.fault === 'program-slow') return fault.byMs * programs.length;
  if (fault.fault === 'program-restart') return fault.afterMs;
  if (fault.fault !== 'program-hang') return Math.max(0, ...programs.map(({ everyMs }) => everyMs));
  return programs.reduce((sum, program) => sum + programTimeoutMs(program, fault.command), 0);
}
