/** Remembers where each NIC is plugged in. LLDP falls silent just when that matters: when a cable, a switch or a node fails. */

import type { Attachment, SwitchPort } from '../../reporting/link-status.js';
import { nameSwitches } from '../../reporting/switch-identity.js';
import type { NetState } from '../interfaces/nic-state.js';
import type { HealthContextWithoutActions } from '../state.js';
import type { NetQuality } from './state.js';

type Member = NetState['members'][number];

/** Returns the neighbor of the NIC, or of each port of a bond, by device. It is kept until LLDP names others. */
function lastNeighbors(
  { env, state }: HealthContextWithoutActions,
  net: NetState,
  { node, nic, key }: Member,
): Record<string, SwitchPort> | undefined {
  const remembered = state.quality?.nets[net.name]?.neighbors?.[key];
  const link = node === env.self.name ? state.links.own[nic]?.shared : state.links.peers[node]?.[nic];
  if (link === undefined || (link.neighbor ?? link.candidates ?? link.ports) === undefined) return remembered;
  const known = Object.entries(link.ports ?? { [nic]: link }).flatMap(([device, details]) => {
    const neighbor = details.neighbor ?? (details.candidates ? undefined : remembered?.[device]);
    return neighbor ? [[device, neighbor] as const] : [];
  });
  return known.length === 0 && link.neighbor ? { [nic]: link.neighbor } : Object.fromEntries(known);
}

export function rememberNeighbors(context: HealthContextWithoutActions, net: NetState, quality: NetQuality): void {
  for (const member of net.members) {
    const neighbors = lastNeighbors(context, net, member);
    if (neighbors) (quality.neighbors ??= {})[member.key] = neighbors;
  }
}

/** Returns the attachments of the network's NICs. LLDP takes precedence over `switches` in the configuration file. */
export function listAttachments(context: HealthContextWithoutActions, net: NetState): Record<string, Attachment[]> {
  const neighbors = net.members.map((member) => Object.entries(lastNeighbors(context, net, member) ?? {}));
  const nameOf = nameSwitches(neighbors.flat().map(([, neighbor]) => neighbor));
  const attachmentOf = (neighbor: SwitchPort): Attachment => {
    const { chassisId: _chassisId, managementAddress: _managementAddress, ...names } = neighbor;
    return { ...names, switch: nameOf(neighbor) };
  };
  const attachments: Record<string, Attachment[]> = {};
  for (const [i, { key, nic }] of net.members.entries()) {
    if (neighbors[i]!.length > 0) {
      attachments[key] = neighbors[i]!.map(([device, neighbor]) => ({
        ...attachmentOf(neighbor),
        ...(device !== nic && { bondPort: device }),
      }));
    }
  }
  for (const [name, nics] of Object.entries(context.env.cluster.switches ?? {})) {
    const keys = net.members.filter(({ node, nic }) => nics.includes(`${node}.${nic}`)).map(({ key }) => key);
    // The file may have another name for a switch than LLDP has.
    const reported = new Set(keys.flatMap((key) => attachments[key] ?? []).map((it) => it.switch));
    for (const key of keys) attachments[key] ??= [{ switch: reported.size === 1 ? [...reported][0]! : name }];
  }
  return attachments;
}
