/** Chooses the networks of this host that a generated file describes. The functions are pure. */

import type { IpPrefix } from '../../base/cluster.js';
import type { HostNic } from '../../host/host.js';
import { CommandFailure, EXIT } from '../command.js';
import { subnetHolds, whyNicIsUnusable, type DiscoveredNet, type HostNetworkSurvey } from './survey.js';

export interface NetworkWishes {
  /** The primary interfaces that the user has named. If one has an address, they take precedence over `addresses`. */
  interfaces: readonly string[];
  /** The virtual IPs or peers whose networks are wanted. */
  addresses: readonly string[];
  /** Interfaces that are wanted in addition, with or without an address. */
  also?: readonly string[];
}

export const formatPrefix = ({ address, prefixLength }: IpPrefix): string => `${address}/${prefixLength}`;

/** Returns the first network with the address in a subnet. That may be a subnet from a router advertisement. */
export function findNetOfAddress(
  nets: readonly DiscoveredNet[],
  host: readonly HostNic[],
  address: string,
): DiscoveredNet | undefined {
  return nets.find(({ primary }) =>
    host.some(({ nic, addresses }) => nic === primary && addresses.some((it) => subnetHolds(it, address))),
  );
}

const describeNet = ({ primary, addresses }: DiscoveredNet): string =>
  `${primary} (${addresses.map(formatPrefix).join(', ') || 'no address'})`;

/** Keeps the wanted networks, or else the most likely one. Throws `CommandFailure` if the host lacks a wanted network. */
export function chooseNetworks(
  { nets, notes }: HostNetworkSurvey,
  host: readonly HostNic[],
  { interfaces, addresses, also = [] }: NetworkWishes,
): HostNetworkSurvey {
  const refuse = (problem: string, fix: string): never => {
    throw new CommandFailure(`${problem}\nThis host has ${nets.map(describeNet).join(', ')}. ${fix}`, EXIT.usage);
  };
  const netOfNic = (name: string): DiscoveredNet => {
    const nic = host.find((it) => it.nic === name);
    const why = nic === undefined ? 'it does not exist' : whyNicIsUnusable(nic);
    const net = nets.find(({ primary }) => primary === name);
    return net ?? refuse(`interface ${name} cannot be used, because ${why}`, 'Choose one of these.');
  };
  const hasAddress = (net: DiscoveredNet): boolean => net.addresses.length > 0;
  const named = interfaces.map(netOfNic);
  const netOf = (address: string): DiscoveredNet =>
    findNetOfAddress(nets, host, address) ??
    named[0] ??
    refuse(
      `${address} is in no subnet of this host`,
      'Correct the address, or name its network with --interface. That interface needs no address of its own.',
    );
  const wanted = [...(named.some(hasAddress) ? [] : addresses.map(netOf)), ...named, ...also.map(netOfNic)];
  // The first network has the address at which other hosts join this one.
  const chosen = [...new Set([wanted.find(hasAddress) ?? nets[0]!, ...wanted])];
  const suggestions = nets
    .filter((net) => !chosen.includes(net))
    .map(
      (net) =>
        `${describeNet(net)} was left out because it is on another network; to use it instead, add --interface ${net.primary}, or give that flag once for each network`,
    );
  return { nets: chosen, notes: [...suggestions, ...notes] };
}
