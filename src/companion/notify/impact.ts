/** The part of a notification that says whether clients are affected. src/render/alarm decides that; this file only selects from it. */
import { networksDown, servicesSummary, type ServiceState, type Severity } from '../../render/alarm/service-state.js';
import type { NodeStatus } from '../../core/status.js';

/** Returns full sentences about the package `name`, or about all packages if it is not given. */
export function clientImpactText(status: NodeStatus, services: readonly ServiceState[], name?: string): string {
  if (services.length > 0) return servicesSummary(services.filter((one) => one.name === (name ?? one.name)));
  const down = networksDown(status);
  if (down.length > 0) return `Clients cannot reach ${status.node} on network ${down.join(', ')}.`;
  return `${status.node} has a working interface on each of its networks.`;
}

/** Returns the severity of a fault that concerns these packages. */
export function severityForPackages(services: readonly ServiceState[]): Severity {
  return services.some(({ severity }) => severity === 'critical') ? 'critical' : 'warning';
}
