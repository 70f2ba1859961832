/** The running cluster in the terms of the drills' pictures. */
import { arbiterOf } from '../../config/arbiter.js';
import type { ClusterNode } from '../../config/cluster.js';
import type { Setting, SettingNic } from '../../drill/setting.js';
import type { Sight } from '../sight.js';

export function settingOf(sight: Sight): Setting {
  const { cluster, wiring, daemon } = sight;
  const arbiter = arbiterOf(cluster);
  const switches = Object.entries(wiring.switches).map(([name, { nets }]) => ({
    name,
    private: nets.every((net) => isPrivate(sight, net)),
  }));
  const targets = cluster.nets.flatMap(({ name, targets: all }) =>
    all.map(({ address }) => targetOf(sight, name, address)),
  );
  const front = switches.find((one) => !one.private)?.name ?? '';
  const etcd = arbiter?.kind === 'etcd' ? arbiter.endpoints.map((url) => new URL(url).hostname) : null;
  // That switches of one net are joined is known, but not how.
  const trunks = wiring.segments.flatMap(({ bridges }) =>
    bridges.slice(1).map((one, i): [string, string] => [bridges[i]!.switch, one.switch]),
  );
  return {
    switches,
    trunks: trunks.map((ends) => ({ name: ends.join('-'), ends })),
    nodes: cluster.nodes.map((node) => ({ name: node.name, nics: nicsOf(sight, node), addresses: [] })),
    serial: cluster.nodes.filter(({ serial }) => serial !== undefined).map(({ name }) => name),
    clients: [...targets, ...(etcd ? [{ name: 'arbiter', switch: front, addresses: etcd, arbiter: true }] : [])],
    disks: arbiter?.kind === 'disk' ? arbiter.paths.length : 0,
    packages: daemon.status.packages.map(({ name, addresses }) => ({
      name,
      nodes: cluster.packages.find((one) => one.name === name)?.nodes ?? [],
      addresses: addresses.map((address) => address.split('/')[0]!),
    })),
  };
}

function isPrivate({ cluster }: Sight, net: string): boolean {
  return cluster.nets.some(({ name, heartbeat }) => name === net && heartbeat === 'private');
}

function switchOf({ wiring }: Sight, node: string, nic: string): string {
  return Object.entries(wiring.switches).find(([, { nics }]) => nics.includes(`${node}.${nic}`))?.[0] ?? '';
}

/** A standby of several nets is there once. */
export function nicsOf(sight: Sight, { name: node, nets }: ClusterNode): SettingNic[] {
  const all = nets.flatMap(({ net, primary, standby }) =>
    [primary, ...standby].map((name): SettingNic => ({
      name,
      cables: [{ card: name, switch: switchOf(sight, node, name) }],
      net,
      role: name === primary ? 'primary' : 'standby',
      private: isPrivate(sight, net),
    })),
  );
  return all.filter(({ name }, i) => all.findIndex((one) => one.name === name) === i);
}

/** It is drawn at the switch of a NIC that it answers. */
function targetOf(sight: Sight, net: string, address: string): Setting['clients'][number] {
  const { node, nics } = sight.daemon.status;
  const near = nics.find(({ targets }) => targets[address]?.answers);
  const first = sight.wiring.segments.find(({ nets }) => nets.includes(net))?.bridges[0]?.switch ?? '';
  return {
    name: 'target',
    switch: near ? switchOf(sight, node, near.name) : first,
    addresses: [address],
    arbiter: false,
  };
}
