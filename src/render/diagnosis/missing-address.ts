/** Explains what follows when the host takes a node's own address away, as it does when a DHCP lease ends. */

import type { AlarmFacts } from '../../core/reporting/alarm.js';
import type { Alarm, NodeStatus } from '../../core/status.js';
import { catalogEntry } from '../alarm/catalog.js';
import type { ServiceState } from '../alarm/service-state.js';
import type { PackageCause } from './finding.js';

const STOP_DAEMON = 'systemctl stop batond';

function missingAddressAlarms({ alarms }: NodeStatus): Alarm[] {
  return alarms.filter(
    ({ what, details }) =>
      what === 'address-missing' && (details as AlarmFacts['address-missing']).addresses.some((it) => !it.isLeftOver),
  );
}

/** Returns whether this node lacks its address on every network that carries its heartbeats. */
export function lacksHeartbeatAddresses(status: NodeStatus): boolean {
  const nets = missingAddressAlarms(status).map(({ about }) => about.net);
  return nets.length > 0 && status.paths.every(({ net, kind }) => kind === 'serial' || nets.includes(net));
}

/** Returns the cause with the given beginning, which ends with this node's missing addresses. */
export function blameMissingAddress(status: NodeStatus, consequence: string): PackageCause {
  const alarms = missingAddressAlarms(status);
  return {
    why: [consequence, ...alarms.map(({ text }) => text)],
    facts: ['address-missing', consequence],
    action: catalogEntry('address-missing').action,
    covers: ['alarm address-missing'],
  };
}

/** Explains a package that runs on this node, and cannot answer without the node's own address. */
export function explainUnansweredWithoutAddress(status: NodeStatus, service: ServiceState): PackageCause | undefined {
  const isAffected = status.alarms.some(
    ({ what, about, details }) =>
      what === 'unsuitable' && about.package === service.name && details['lacksOwnAddress'] === true,
  );
  if (service.cause !== 'address' || !isAffected || missingAddressAlarms(status).length === 0) return undefined;
  const cause = blameMissingAddress(status, service.reason);
  const [peer] = status.peers;
  // Without a quorum, this node's poll frames keep the other node from taking over.
  const blocksPeer = peer !== undefined && status.membership?.needsNoQuorum === true && lacksHeartbeatAddresses(status);
  return {
    ...cause,
    ...(blocksPeer && {
      fix: { command: STOP_DAEMON, condition: `If ${peer.node} has its address and should take over` },
    }),
    covers: ['alarm address-missing', 'alarm unsuitable', 'alarm no-way-out'],
  };
}

/** The standby of a pair without a quorum sees only that the active node's heartbeats have stopped. */
export function adviseOnPeerWithoutAddress({ membership, alarms }: NodeStatus): string | undefined {
  const peer = alarms.find(({ what }) => what === 'heartbeats-blocked')?.about.node;
  if (peer === undefined || membership?.needsNoQuorum !== true) return undefined;
  return `If clients get no answer because ${peer} has lost its address, run \`${STOP_DAEMON}\` on ${peer}, so that this node takes over.`;
}
