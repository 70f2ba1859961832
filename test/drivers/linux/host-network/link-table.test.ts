/** Tests how the ports of bonds and teams are derived from netlink notifications. */

import { describe, expect, it } from 'vitest';
import { observeBond } from '../../../../drivers/linux/host-network/bond-observation.js';
import { LinkTable } from '../../../../drivers/linux/host-network/link-table.js';
import type { BridgeVlanRange } from '../../../../drivers/linux/netlink/bridge-vlans.js';
import { decodeLink, type Link } from '../../../../drivers/linux/netlink/link.js';
import { attribute, attributeString } from '../../../../drivers/linux/netlink/message.js';

const link = (ifindex: number, name: string, more: Partial<Link> = {}): Link => ({
  ifindex,
  name,
  mac: '02:00:00:00:00:01',
  mtu: 1500,
  linkType: 1,
  admin: true,
  carrier: true,
  ...more,
});

function tableOf(...links: Link[]): LinkTable {
  const table = new LinkTable();
  table.replaceAll(links);
  return table;
}

describe('ports of bonds and teams', () => {
  const bond = link(4, 'bond0', { kind: 'bond' });
  const ports = [
    link(3, 'eth2', { master: 4, bondPort: 'backup' }),
    link(2, 'eth1', { master: 4, bondPort: 'active' }),
    link(1, 'eth0', { master: 4, bondPort: 'active', carrier: false }),
  ];

  it('the ports of a bond are listed by name with their bond state, and a port without carrier is always down', () => {
    expect(tableOf(bond, ...ports).lagPorts(bond)).toEqual([
      { nic: 'eth0', state: 'down' },
      { nic: 'eth1', state: 'active' },
      { nic: 'eth2', state: 'backup' },
    ]);
  });

  it('a VLAN on a bond reports the ports of that bond', () => {
    const vlan = link(9, 'bond0.7', { kind: 'vlan', below: 4 });
    expect(tableOf(bond, vlan, ...ports).lagPorts(vlan)).toHaveLength(3);
  });

  it('a team port is reported only as up, because the kernel does not show which port is active', () => {
    const team = link(4, 'team0', { kind: 'team' });
    expect(tableOf(team, link(1, 'eth0', { master: 4 })).lagPorts(team)).toEqual([{ nic: 'eth0', state: 'up' }]);
  });

  it('a bridge and a plain NIC report no ports', () => {
    const bridge = link(4, 'br0', { kind: 'bridge' });
    const table = tableOf(bridge, link(1, 'eth0', { master: 4 }));
    expect([table.lagPorts(bridge), table.lagPorts(link(1, 'eth0', { master: 4 }))]).toEqual([undefined, undefined]);
  });

  it('VLANs that name each other as parent report no ports and cause no endless loop', () => {
    const one = link(1, 'a', { kind: 'vlan', below: 2 });
    expect(tableOf(one, link(2, 'b', { kind: 'vlan', below: 1 })).lagPorts(one)).toBeUndefined();
  });
});

describe('previous names of links', () => {
  it('a previous name resolves to the renamed link until it is deleted, and not to a new link that reuses its ifindex', () => {
    const table = tableOf(link(1, 'eth0'), link(2, 'eth1'));
    table.put(link(1, 'lan0'));
    expect(table.indexByPreviousName('eth0')).toBe(1);
    table.delete(1);
    table.put(link(1, 'veth7'));
    expect(table.indexByPreviousName('eth0')).toBeUndefined();
  });

  it('previous link names are also learned from a full link dump, and forgotten when a dump no longer has the link', () => {
    const table = tableOf(link(1, 'eth0'), link(2, 'eth1'));
    table.replaceAll([link(1, 'eth1'), link(2, 'lan0')]);
    expect([table.indexOf('eth1'), table.indexByPreviousName('eth0')]).toEqual([1, 1]);
    table.replaceAll([]);
    table.replaceAll([link(1, 'veth7')]);
    expect(table.indexByPreviousName('eth0')).toBeUndefined();
  });
});

describe('IFLA_LINKINFO of a port (if_link.h; drivers/net/bonding/bond_netlink.c)', () => {
  const IFLA_IFNAME = 3;
  const IFLA_LINKINFO = 18;
  const SLAVE_KIND = 4;
  const SLAVE_DATA = 5;
  const fixed = Buffer.alloc(16);

  function decoded(kind: string, state: number, mii: number): Link['bondPort'] {
    const data = Buffer.concat([attribute(1, Buffer.of(state)), attribute(2, Buffer.of(mii))]);
    const info = Buffer.concat([attributeString(SLAVE_KIND, kind), attribute(SLAVE_DATA, data)]);
    return decodeLink(Buffer.concat([fixed, attributeString(IFLA_IFNAME, 'eth0'), attribute(IFLA_LINKINFO, info)]))
      ?.bondPort;
  }

  it.each([
    ['bond', 0, 0, 'active'],
    ['bond', 1, 0, 'backup'],
    ['bond', 0, 2, 'down'],
    ['bond', 1, 3, 'down'],
    ['bridge', 0, 0, undefined],
  ] as const)(
    'the link attributes of a %s port with state %i and MII status %i decode to the bond port state %s',
    (kind, state, mii, wanted) => {
      expect(decoded(kind, state, mii)).toBe(wanted);
    },
  );
});

describe('the bond beneath a NIC', () => {
  const bond: Partial<Link> = { kind: 'bond', bond: { mode: 'lacp', hasArpMonitor: false }, aggregator: 1 };
  const bridge: Partial<Link> = { kind: 'bridge' };
  const aware: Partial<Link> = { kind: 'bridge', filtersVlans: true };
  const vlan = (vlanId: number): Partial<Link> => ({ kind: 'vlan', vlanId });
  const native = (id: number): BridgeVlanRange => ({ first: id, last: id, isPvid: true, isUntagged: true });
  const trunk: BridgeVlanRange = { first: 1, last: 20, isPvid: false, isUntagged: false };
  const untestable = { isUntestable: true };

  it.each<[why: string, above: Partial<Link>[], portVlans: BridgeVlanRange[], expected: object]>([
    ['a bridge adds no tag', [bridge], [], {}],
    ['a VLAN above the bridge', [vlan(7), bridge], [], { vlan: 7 }],
    ['a VLAN below the bridge', [bridge, vlan(7)], [], { vlan: 7 }],
    ['a VLAN-aware bridge keeps the tag on a trunk', [vlan(7), aware], [trunk], { vlan: 7 }],
    ["it removes the tag of the bond's native VLAN", [vlan(7), aware], [native(7)], {}],
    ['it adds the tag of its own native VLAN', [aware], [trunk], { vlan: 1 }],
    ['the bond is not in the VLAN', [vlan(21), aware], [trunk], untestable],
    ['frames leave untagged, but return in another VLAN', [aware], [{ ...native(1), isPvid: false }], untestable],
    ['two tags', [vlan(7), vlan(8)], [], untestable],
    ['an 802.1ad tag', [{ ...vlan(7), hasServiceTags: true }], [], untestable],
  ])('%s', (_why, above, portVlans, expected) => {
    const stack = [...above, bond].map((more, i) =>
      link(i + 1, more.kind!, { ...more, below: i + 2, ...(above[i - 1]?.kind === 'bridge' && { master: i }) }),
    );
    const table = tableOf(...stack, link(9, 'eth0', { master: stack.length }));
    expect(observeBond(table, stack[0]!, ({ kind }) => (kind === 'bridge' ? [native(1)] : portVlans))).toEqual({
      bond: { name: 'bond', ...bond.bond, ...expected },
      portIfindexes: { eth0: 9 },
    });
  });

  it('a bridge with two bonds has no ports', () => {
    const table = tableOf(link(1, 'br0', bridge), ...[2, 3].map((i) => link(i, `bond${i}`, { ...bond, master: 1 })));
    expect(table.lagPorts(table.get(1)!)).toBeUndefined();
  });

  it.each<[why: string, port: Partial<Link>, isOutside: true | undefined]>([
    ['distributes in the active aggregator', { bondPort: 'active', aggregator: 1 }, undefined],
    ['does not distribute', { bondPort: 'backup', aggregator: 1 }, true],
    ['is in another aggregator', { bondPort: 'active', aggregator: 2 }, true],
    ['is down', { bondPort: 'down' }, undefined],
  ])('an LACP port that %s', (_why, port, isOutside) => {
    const table = tableOf(link(1, 'bond0', bond), link(2, 'eth0', { ...port, master: 1 }));
    expect(table.lagPorts(table.get(1)!)![0]!.isOutsideAggregate).toBe(isOutside);
  });
});
