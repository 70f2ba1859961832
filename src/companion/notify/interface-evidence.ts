/**
 * Decides whether an interface of this node has been measured as good. The daemon counts it as up as soon as nothing proves
 * its fault, as when the hosts that showed the fault are gone.
 */

import type { NicStatus, NodeStatus } from '../../core/status.js';
import { isNodeOnline } from '../../render/alarm/heard.js';
import { nicKey } from './conditions.js';

export class InterfaceEvidence {
  /** The interfaces that have been down because their ping targets did not answer, until one does. */
  readonly #unreachable = new Set<string>();
  #status!: NodeStatus;

  /** It must be called with each status. */
  observe(status: NodeStatus): void {
    this.#status = status;
    for (const nic of status.nics) {
      if (reachesTarget(nic)) this.#unreachable.delete(nic.name);
      else if (nic.reason === 'unreachable') this.#unreachable.add(nic.name);
    }
  }

  /** `key` is that of the problem. `isInherited` means that an earlier daemon reported it. */
  provesRepair(key: string, isInherited: boolean): boolean {
    const status = this.#status;
    const nic = status.nics.find(({ name }) => key === nicKey(status.node, name) || key === `nic ${name}`);
    if (nic === undefined || reachesTarget(nic)) return true;
    if (this.#unreachable.has(nic.name) && Object.keys(nic.targets).length > 0) return false;
    const peers = status.configuredNics.filter(({ net, node }) => net === nic.net && node !== status.node);
    if (peers.length === 0) return true;
    // A new daemon does not miss what it has never heard.
    if (isInherited && !peers.every(({ node }) => isNodeOnline(status, node))) return false;
    return exchangesFrames(nic);
  }
}

const reachesTarget = ({ targets }: NicStatus): boolean => Object.values(targets).some(({ answers }) => answers);

function exchangesFrames({ reason, hears, heardBy }: NicStatus): boolean {
  const isUnheard = Object.keys(hears).length > 0 && Object.keys(heardBy).length === 0;
  return !isUnheard && reason !== 'unproven' && reason !== 'isolated' && reason !== 'one-way';
}
