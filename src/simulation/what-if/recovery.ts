/**
 * Decides when a simulation can end early, because the cluster has recovered from its faults. A run in which a service
 * is still down never ends early, so a slow recovery is not mistaken for a permanent outage.
 */
import { parseFault, type Fault, type Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../config/cluster.js';
import { eventTraits } from '../../core/event-catalog.js';
import type { Ms } from '../../core/input.js';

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
