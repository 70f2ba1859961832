/** Converts the running cluster into the topology model that the HTML reports use. */

import type { ClusterNode } from '../../../base/cluster.js';
import { pingTargetsOf } from '../../../base/configured/routed.js';
import { configuredArbiter } from '../../../base/model/arbiter.js';
import type { ScenarioLayout, ScenarioLayoutNic } from '../../../render/charts/site-layout.js';
import { isLinkMonitor, type ConsoleSnapshot } from '../snapshot.js';
import { bondPortsOf } from './link-marks.js';

export function buildTopologyModel(snapshot: ConsoleSnapshot): ScenarioLayout {
  const { cluster, wiring, daemon } = snapshot;
  const arbiter = configuredArbiter(cluster);
  const nodes = cluster.nodes.map((node) => ({ name: node.name, nics: topologyNics(snapshot, node), addresses: [] }));
  const nics = nodes.flatMap((node) => node.nics);
  // The further ports of a bond may lead to switches that the wiring does not have.
  const switchesOf = (some: readonly ScenarioLayoutNic[]): string[] =>
    some.flatMap(({ cables }) => cables.map((cable) => cable.switch));
  const publicSwitches = switchesOf(nics.filter((nic) => !nic.private));
  const switches = [...new Set([...Object.keys(wiring.switches), ...switchesOf(nics)])].map((name) => ({
    name,
    private: !publicSwitches.includes(name),
  }));
  const targets = cluster.nets
    .flatMap(({ name }) =>
      pingTargetsOf(cluster, daemon.status.node, name).map(({ address }) => pingTargetHost(snapshot, name, address)),
    )
    // The diagram finds the mark of a host by its name.
    .map((host, i, all) => (all.length === 1 ? host : { ...host, name: `${host.name} ${i + 1}` }));
  const front = switches.find((one) => !one.private)?.name ?? '';
  const etcd = arbiter?.kind === 'etcd' ? arbiter.endpoints.map((url) => new URL(url).hostname) : null;
  const hosts = arbiter?.kind === 'baton' ? [arbiter.host] : etcd;
  // The switches of one network are known to be connected, but not how, so they are shown as a chain.
  const trunks = wiring.segments.flatMap(({ bridges }) =>
    bridges.slice(1).map((one, i): [string, string] => [bridges[i]!.switch, one.switch]),
  );
  return {
    switches,
    trunks: trunks.map((ends) => ({ name: ends.join('-'), ends })),
    nodes,
    serial: cluster.nodes.filter(({ serial }) => serial !== undefined).map(({ name }) => name),
    clients: [...targets, ...(hosts ? [{ name: 'arbiter', switch: front, addresses: hosts, arbiter: true }] : [])],
    disks: arbiter?.kind === 'disk' ? arbiter.paths.length : 0,
    packages: daemon.status.packages.map(({ name, addresses }) => ({
      name,
      nodes: cluster.packages.find((pkg) => pkg.name === name)?.nodes ?? [],
      addresses: addresses.map((address) => address.split('/')[0]!),
    })),
  };
}

function isPrivate({ cluster }: ConsoleSnapshot, net: string): boolean {
  return cluster.nets.some(({ name, heartbeat }) => name === net && heartbeat === 'private');
}

function switchForNic({ wiring }: ConsoleSnapshot, node: string, nic: string): string {
  return Object.entries(wiring.switches).find(([, { nics }]) => nics.includes(`${node}.${nic}`))?.[0] ?? '';
}

/** Returns the cable of a NIC, or one for each port of a bond. A port without LLDP is drawn to the bond's switch. */
export function cablesOfNic(snapshot: ConsoleSnapshot, node: string, nic: string): ScenarioLayoutNic['cables'] {
  const assumed = { switch: switchForNic(snapshot, node, nic) };
  const ports = bondPortsOf(snapshot, node, nic);
  if (ports.length > 0) return ports.map((port) => ({ card: port.nic, ...(port.attachment ?? assumed) }));
  return (snapshot.attachments.get(`${node}/${nic}`) ?? [assumed]).map((attachment) => ({ card: nic, ...attachment }));
}

/** Returns the NICs of a node. A NIC that is a standby for several networks is listed once. */
export function topologyNics(snapshot: ConsoleSnapshot, { name: node, nets }: ClusterNode): ScenarioLayoutNic[] {
  const all = nets.flatMap(({ net, primary, standby }) =>
    [primary, ...standby].map((name): ScenarioLayoutNic => ({
      name,
      cables: cablesOfNic(snapshot, node, name),
      net,
      role: isLinkMonitor(snapshot.cluster) ? null : name === primary ? 'primary' : 'standby',
      private: isPrivate(snapshot, net),
    })),
  );
  return all.filter(({ name }, i) => all.findIndex((one) => one.name === name) === i);
}

/** Places a ping target at the switch of a NIC to which it replies. */
function pingTargetHost(snapshot: ConsoleSnapshot, net: string, address: string): ScenarioLayout['clients'][number] {
  const { node, nics } = snapshot.daemon.status;
  const near = nics.find(({ targets }) => targets[address]?.answers);
  const first = snapshot.wiring.segments.find(({ nets }) => nets.includes(net))?.bridges[0]?.switch ?? '';
  return {
    name: 'ping target',
    switch: near ? switchForNic(snapshot, node, near.name) : first,
    addresses: [address],
    arbiter: false,
  };
}
