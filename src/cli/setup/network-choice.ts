/** Chooses the networks of this host that a generated file describes. The functions are pure. */
import type { IpPrefix } from '../../config/cluster.js';
import type { HostNic } from '../../host/host.js';
import { CommandFailure, EXIT } from '../command.js';
import { subnetHolds, whyNicIsUnusable, type DiscoveredNet, type HostNetworkSurvey } from './survey.js';

export interface NetworkWishes {
  /** The primary interfaces that the user has named. They take precedence over `addresses`. */
  interfaces: readonly string[];
  /** The virtual IPs or peers whose networks are wanted. */
  addresses: readonly string[];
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
  `${primary} (${addresses.map(formatPrefix).join(', ')})`;

/** Keeps the wanted networks, or else the most likely one. Throws `CommandFailure` if the host lacks a wanted network. */
export function chooseNetworks(
  { nets, notes }: HostNetworkSurvey,
  host: readonly HostNic[],
  { interfaces, addresses }: NetworkWishes,
): HostNetworkSurvey {
  const refuse = (problem: string, fix: string): never => {
    throw new CommandFailure(`${problem}\nThis host has ${nets.map(describeNet).join(', ')}. ${fix}`, EXIT.usage);
  };
  const named = interfaces.map((name) => {
    const nic = host.find((it) => it.nic === name);
    const why = nic === undefined ? 'it does not exist' : (whyNicIsUnusable(nic) ?? 'it has no lasting address');
    const net = nets.find(({ primary }) => primary === name);
    return net ?? refuse(`interface ${name} cannot be used, because ${why}`, 'Choose one of these.');
  });
  const netOf = (address: string): DiscoveredNet =>
    findNetOfAddress(nets, host, address) ??
    refuse(`${address} is in no subnet of this host`, 'Correct the address, or name its network with --interface.');
  const wanted = named.length > 0 ? named : addresses.map(netOf);
  const chosen = wanted.length > 0 ? [...new Set(wanted)] : nets.slice(0, 1);
  const suggestions = nets
    .filter((net) => !chosen.includes(net))
    .map(
      (net) =>
        `${describeNet(net)} was left out because it is on another network; to use it instead, add --interface ${net.primary}, or give that flag once for each network`,
    );
  return { nets: chosen, notes: [...suggestions, ...notes] };
}
