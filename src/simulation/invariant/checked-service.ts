import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { combineServiceStates, type ServiceState } from '../../../drivers/simulator/services.js';
import type { Package } from '../../config/cluster.js';

/** Returns the true state of the services behind a package's checks on a node, whatever its daemon has found so far. */
export function actualServiceState(
  lab: SimulatorLab,
  node: string,
  { name, checks = [] }: Package,
  which: 'all' | 'required',
): ServiceState {
  const services = lab.network.hosts.get(node)?.services;
  return combineServiceStates(
    checks.flatMap(({ required }, i) => ((which === 'all' || required) && services?.stateForCheck(name, i + 1)) || []),
  );
}
