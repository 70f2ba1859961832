/** Points out the client networks on which a split would need an operator, because they have no ping target. */

import { clientNetsByPackage } from '../../base/configured/client-nets.js';
import { bridgedNetConfig, bridgedNetName } from '../../core/health/poller/bridged.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

export function diagnoseMissingTargets(facts: Pick<HostFacts, 'cluster'>): Diagnosis[] {
  const { cluster } = facts;
  const movable = cluster.packages.filter(({ nodes }) => nodes.length > 1);
  const nets = new Set(movable.flatMap(({ name }) => clientNetsByPackage(cluster)[name]!));
  return [...nets].flatMap((name): Diagnosis | [] => {
    const { routed, targets } = bridgedNetConfig(facts, bridgedNetName(facts, name));
    if (routed || targets.length > 0) return [];
    return {
      what: 'no-target',
      severity: 'note',
      text: `network ${name} has no ping target. If it splits, baton cannot tell which side has the clients, and you may have to move the packages yourself`,
      fix: `To make that automatic, choose a device near the clients that is always on, and add to network ${name}: targets: [ADDRESS]`,
    };
  });
}
