/** Describes why clients are cut off from a package that is running. */

import type { ServiceFault } from '../../core/reporting/availability.js';

/** Returns a clause without a capital or a period. */
export function describeServiceFault(fault: ServiceFault): string {
  const { node } = fault;
  switch (fault.cause) {
    case 'network':
      if (fault.addressesUp) {
        return `it answers only on ${fault.addressesUp.join(', ')}, because network ${fault.nets.join(', ')} is down on ${node}`;
      }
      return `${fault.nets.length > 0 ? `network ${fault.nets.join(', ')}` : 'its network'} is down on ${node}`;
    case 'check':
      return `its health check${fault.check === undefined ? '' : ` (${fault.check})`} fails on ${node}${fault.isAnswering ? ', although clients get answers' : ''}`;
    case 'route':
      return 'only clients in the same subnet can reach it, because the default route does not work';
    case 'address':
      if (fault.refused) return `the kernel of ${node} refuses to add ${fault.refused.join(', ')}`;
      if (fault.isContested) {
        return 'another host also uses its virtual IP, so some clients may reach that host instead';
      }
      return fault.isGateBlocked
        ? `the gate on ${node} blocks its virtual IPs`
        : `${node} cannot answer on its virtual IP`;
    case 'program':
      return `its program ${fault.program} is not running on ${node}`;
    case 'provider':
      return `it is waiting for the provider to direct its address to ${node}`;
    case 'unreachable':
      return fault.reachability.text;
  }
}
