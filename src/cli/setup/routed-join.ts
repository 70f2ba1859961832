/** Lets a host join a link monitor from another subnet, with `baton join --routed`. The functions are pure. */

import type { Cluster, Net, NodeNet } from '../../base/cluster.js';
import { pingTargetsOf } from '../../base/configured/routed.js';
import { ConfigEditor } from '../../config/editor.js';
import { parseCluster } from '../../config/parse.js';
import { subnetCidr } from '../../config/values/address.js';
import { joinWithAnd } from '../../render/text/words.js';
import { CommandFailure, EXIT } from '../command.js';
import { addNodeToConfig, type ConfigDraft } from './draft.js';
import type { DiscoveredNet, HostNetworkSurvey } from './survey.js';

/** Says what the hosts of a routed network lose, in sentences without a final period. */
export const describeRoutedLimits = (net: string): string =>
  `On the routed network ${net}, baton does not test the MTU, and cannot blame a single interface for lost frames. To test the MTU, run: baton test`;

function membersOf({ nodes }: Cluster, name: string): (NodeNet & { node: string })[] {
  return nodes.flatMap((node) => node.nets.filter(({ net }) => net === name).map((it) => ({ ...it, node: node.name })));
}

function subnetsOf(cluster: Cluster, name: string): string[] {
  return [...new Set(membersOf(cluster, name).flatMap(({ addresses }) => addresses.map(subnetCidr)))];
}

function listNetworks(cluster: Cluster): string {
  return joinWithAnd(cluster.nets.map(({ name }) => `${name} (${subnetsOf(cluster, name).join(', ')})`));
}

/** Returns the lines that tell a host in an unknown subnet how it can join, and what that costs. */
export function adviseOnRoutedJoin(cluster: Cluster): string {
  const { name, routed } = cluster.nets[0]!;
  const others = cluster.nets.length > 1 ? `, or name another network. The monitor has ${listNetworks(cluster)}` : '';
  const advice = `If a router lies between the hosts, add --routed ${name}${others}.`;
  return routed ? advice : `${advice}\nThat makes the network routed for all its hosts. ${describeRoutedLimits(name)}`;
}

/** Throws `CommandFailure` unless the node may join this network with `--routed`, or has already done so. */
export function assertMayJoinRouted(cluster: Cluster, node: string, name: string): void {
  const net = cluster.nets.find((it) => it.name === name);
  if (net === undefined) {
    throw new CommandFailure(`the monitor has no network ${name}\nIt has ${listNetworks(cluster)}.`, EXIT.usage);
  }
  const isListed = cluster.nodes.some((it) => it.name === node);
  if (isListed && !membersOf(cluster, name).some((it) => it.node === node)) {
    throw new CommandFailure(
      `${node} has already joined without network ${name}\nEdit the configuration file as docs/configuring/routed-networks.md describes, and run: baton apply`,
    );
  }
}

/** Adds a new node like `addNodeToConfig`, and puts its interface in an unknown subnet on the network `name`. */
export function addRoutedNodeToConfig(
  text: string,
  cluster: Cluster,
  node: string,
  survey: HostNetworkSurvey,
  known: ReadonlyMap<string, string>,
  name: string,
): ConfigDraft | null {
  const net = cluster.nets.find((it) => it.name === name)!;
  const own = findRoutedInterface(cluster, net, survey.nets);
  if (own === null) {
    const draft = addNodeToConfig(text, cluster, node, survey, known);
    if (!net.routed) draft?.notes.push(`--routed has no effect, because ${node} brings no new subnet to ${name}`);
    return draft;
  }
  const routed = net.routed ? text : makeRouted(text, cluster, net);
  const draft = addNodeToConfig(routed, parseCluster(routed), node, survey, new Map([...known, [own.primary, name]]));
  if (!net.routed) draft?.notes.push(`${name} becomes a routed network for all its hosts`);
  return draft;
}

/** Returns null if the host is in a subnet that the network already has, or has no interface in an unknown subnet. */
function findRoutedInterface(cluster: Cluster, { name }: Net, found: readonly DiscoveredNet[]): DiscoveredNet | null {
  const isOn = ({ addresses }: DiscoveredNet, net: string): boolean =>
    addresses.some((it) => subnetsOf(cluster, net).includes(subnetCidr(it)));
  if (found.some((it) => isOn(it, name))) return null;
  const unknown = found.filter((it) => it.addresses.length > 0 && !cluster.nets.some((net) => isOn(it, net.name)));
  if (unknown.length <= 1) return unknown[0] ?? null;
  // The ping targets of a monitor are the routers of its hosts' default routes.
  const members = membersOf(cluster, name);
  const hasRouter = members.some(({ node }) => pingTargetsOf(cluster, node, name).length > 0);
  const sameRole = unknown.filter(({ isUplink = false }) => isUplink === hasRouter);
  if (sameRole.length === 1) return sameRole[0]!;
  throw new CommandFailure(
    `${joinWithAnd(unknown.map(({ primary }) => primary))} could each be on ${name}\nName the interfaces to watch with --interface, and leave out those that are in other new subnets.`,
  );
}

/** The network's ping targets pass to its present hosts, because they are in the subnet of those. */
function makeRouted(text: string, cluster: Cluster, { name, targets }: Net): string {
  const members = membersOf(cluster, name);
  const withStandby = members.filter(({ standby }) => standby.length > 0).map(({ node }) => node);
  if (withStandby.length > 0) {
    throw new CommandFailure(
      `${name} cannot become a routed network while it has standby interfaces\nRemove those of ${joinWithAnd(withStandby)} from the configuration file, run "baton apply", and retry.`,
    );
  }
  const file = new ConfigEditor(text);
  file.set(['nets', name, 'routed'], 'true');
  if (targets.length === 0) return file.text();
  file.remove(['nets', name, 'targets']);
  const addresses = targets.map(({ address }) => address);
  for (const { node } of members) file.set(['nodes', node, name, 'targets'], addresses);
  return file.text();
}
