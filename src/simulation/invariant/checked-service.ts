import { checkedLinkState, combineServiceStates, type ServiceState } from '../../../drivers/simulator/host/services.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';

/**
 * Returns the true state of the services behind a package's checks on a node, whatever its daemon has found so far.
 * `all` selects the checks that decide whether the node is healthy, which excludes the weighted ones. `serving`
 * selects every check that is more than a preference.
 */
export function actualServiceState(
  lab: SimulatorLab,
  node: string,
  { name, checks = [] }: Package,
  which: 'all' | 'required' | 'weighted' | 'serving',
): ServiceState {
  const host = lab.network.hosts.get(node);
  return combineServiceStates(
    checks.flatMap(({ required, weight, preference, target, nodes }, i) => {
      const isSelected = { all: weight === undefined, required, weighted: weight !== undefined, serving: !preference }[
        which
      ];
      return host && isSelected && (nodes?.includes(node) ?? true)
        ? [host.services.stateForCheck(name, i + 1), checkedLinkState(host.nics, target)]
        : [];
    }),
  );
}
