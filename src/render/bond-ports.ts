/** Lists the ports of the cluster's bonds and teams, from the nodes' own statuses or from their heartbeats. */

import type { BondObservation } from '../core/io/bond-io.js';
import type { BondPortStatus } from '../core/reporting/bond-status.js';
import type { Attachment } from '../core/reporting/link-status.js';
import type { NodeStatus } from '../core/status.js';

/** A port as one configured interface sees it. Each VLAN of a bond has its own verdict on the port. */
export interface KnownPort extends BondPortStatus {
  node: string;
  /** The configured interface, which is the bond itself, or a VLAN or a bridge on it. */
  owner: string;
  nets: string[];
  bond: string;
  mode: BondObservation['mode'];
  minLinks?: number;
  attachment: Attachment | undefined;
}

export function isPortFaulty({ state, health }: BondPortStatus): boolean {
  return state === 'down' || health === 'failed';
}

/** Returns nothing for an offline node, whose last report is out of date. */
export function portsOfNode(status: NodeStatus, node: string = status.node): KnownPort[] {
  const peer = status.peers.find((it) => it.node === node && (it.health === 'alive' || it.health === 'suspect'));
  const owners =
    node === status.node
      ? status.nics.map(({ name, net, nets = [net], bond, ports, link }) => ({ name, nets, bond, ports, link }))
      : Object.entries(peer?.links ?? {}).map(([name, link]) => ({
          name,
          nets: link.bond ? netsOfNic(status, node, name) : [],
          bond: link.bond,
          ports: link.bond?.members,
          link,
        }));
  return owners.flatMap(({ name, nets, bond, ports = [], link }) =>
    ports.map((port) => ({
      ...port,
      node,
      owner: name,
      nets,
      bond: bond?.name ?? name,
      mode: bond?.mode ?? 'other',
      ...(bond?.minLinks && { minLinks: bond.minLinks }),
      attachment:
        status.nets
          .flatMap(({ quality }) => quality?.attachments?.[`${node}/${name}`] ?? [])
          .find(({ bondPort }) => bondPort === port.nic) ?? link?.ports?.[port.nic]?.neighbor,
    })),
  );
}

/** Heartbeats do not name the network of a peer's interface. Without a measured path, the local interface of that name decides. */
export function netsOfNic(status: NodeStatus, node: string, nic: string): string[] {
  const key = `${node}/${nic}`;
  const measured = status.nets.filter(({ quality }) =>
    quality?.paths.some(({ from, to }) => from === key || to === key),
  );
  if (measured.length > 0) return measured.map(({ name }) => name);
  return status.nics.filter(({ name }) => name === nic).flatMap(({ net, nets = [net] }) => nets);
}
