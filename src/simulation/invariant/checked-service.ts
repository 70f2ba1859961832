import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { checkedLinkState, combineServiceStates, type ServiceState } from '../../../drivers/simulator/services.js';
import type { Package } from '../../config/cluster.js';

/** Returns the true state of the services behind a package's checks on a node, whatever its daemon has found so far. */
export function actualServiceState(
  lab: SimulatorLab,
  node: string,
  { name, checks = [] }: Package,
  which: 'all' | 'required',
): ServiceState {
  const host = lab.network.hosts.get(node);
  return combineServiceStates(
    checks.flatMap(({ required, target, nodes }, i) =>
      host && (which === 'all' || required) && (nodes?.includes(node) ?? true)
        ? [host.services.stateForCheck(name, i + 1), checkedLinkState(host.nics, target)]
        : [],
    ),
  );
}
