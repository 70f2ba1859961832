/** Compares `bondPorts` with this host's bonds, and names the backup ports that cannot be tested. */

import { bridgedNetConfig, bridgedNetName } from '../../core/health/poller/bridged.js';
import { assessSteering, describeObstacle, STEERING_BENEFIT } from '../../host/network/bond-steering.js';
import { portsOfNode } from '../../render/bond-ports.js';
import { formatAttachment } from '../../render/text/fault-text.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

export function diagnoseSteering(facts: Pick<HostFacts, 'cluster' | 'self' | 'host'>): Diagnosis[] {
  return facts.self.nets.flatMap(({ net, primary, standby }): Diagnosis | [] => {
    const { routed, targets, bondPorts = 'watch' } = bridgedNetConfig(facts, bridgedNetName(facts, net));
    const steering = assessSteering([primary, ...standby], facts.host);
    if (steering === undefined || routed || targets.length === 0) return [];
    if (bondPorts === 'steer' && steering.obstacle) {
      return {
        what: 'bond-steering-limited',
        severity: 'note',
        text: `network ${net} has bondPorts: steer, but ${describeObstacle(steering)}`,
        fix: `To have bad ports only reported, on all nodes, set on network ${net}: bondPorts: watch`,
      };
    }
    if (bondPorts !== 'watch' || steering.obstacle) return [];
    return {
      what: 'bond-not-steered',
      severity: 'note',
      text: `a bad port of ${steering.bond} is only reported. With steering, ${STEERING_BENEFIT}`,
      fix: `Unless the bond of another node carries virtual machines or containers, set on network ${net}: bondPorts: steer`,
    };
  });
}

export function diagnoseUnheardPorts({ daemon }: Pick<HostFacts, 'daemon'>): Diagnosis[] {
  if (daemon === null) return [];
  return portsOfNode(daemon.status)
    .filter(({ reason }) => reason === 'unheard')
    .map(({ nic, bond, owner, attachment }) => ({
      what: 'bond-port-unheard',
      severity: 'warning',
      text: `the backup port ${nic} of ${bond} has never received a poll frame from ${owner}, so it is untested. Its switch port may lack the VLAN, or be isolated`,
      fix: `Check that ${attachment ? formatAttachment(attachment) : `the switch port of ${nic}`} is in the same VLANs as that of the active port. If it is isolated on purpose, no action is needed.`,
    }));
}
