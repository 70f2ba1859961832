/** Tests the components of the kernel state mirror without a kernel. */

import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { LinkTable } from '../../../drivers/linux/host-network/link-table.js';
import { parseMulticastGroups } from '../../../drivers/linux/host-network/multicast.js';
import { NeighborCache } from '../../../drivers/linux/host-network/neighbour-view.js';
import { isWritableSysctl } from '../../../drivers/linux/host-network/sysctl.js';
import type { Link } from '../../../drivers/linux/netlink/link.js';
import { readRunDirectoryFiles, writeRunDirectoryFiles } from '../../../drivers/linux/storage/run-directory.js';
import type { Neighbour, Route } from '../../../src/core/input.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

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

describe('the link table', () => {
  it('the link table finds a renamed link only under its new name', () => {
    const table = new LinkTable();
    table.put(link(3, 'eth0'));
    table.put(link(3, 'lan0'));
    expect([table.indexOf('eth0'), table.indexOf('lan0'), table.nameOf(3)]).toEqual([undefined, 3, 'lan0']);
  });
  it('the link table handles two links that swap names through a temporary name', () => {
    const table = new LinkTable();
    for (const each of [link(3, 'eth0'), link(4, 'eth1'), link(3, 'tmp'), link(4, 'eth0'), link(3, 'eth1')]) {
      table.put(each);
    }
    expect([table.indexOf('eth0'), table.indexOf('eth1'), table.indexOf('tmp')]).toEqual([4, 3, undefined]);
  });
  it('the link table keeps a name that a new link has taken when the old link is deleted', () => {
    const table = new LinkTable();
    table.put(link(3, 'eth0'));
    table.put(link(9, 'eth0'));
    table.delete(3);
    expect(table.indexOf('eth0')).toBe(9);
  });
  it('the children of a link are the devices stacked on it, and do not include its veth peer', () => {
    const table = new LinkTable();
    const kinds = { v7: 'vlan', mv0: 'macvlan', peer0: 'veth', iv0: 'ipvlan' };
    Object.entries(kinds).forEach(([name, kind], i) => table.put(link(10 + i, name, { kind, below: 3 })));
    table.put(link(3, 'eth0'));
    expect(table.childNames(3)).toEqual(['iv0', 'mv0', 'v7']);
  });
});

describe('the neighbor table view', () => {
  const entry = (address: string, state: number, mac = '02:00:00:00:00:09', flags = 0): Neighbour => ({
    family: 4,
    address,
    mac,
    state,
    flags,
  });
  const route: Route = {
    family: 4,
    destination: '0.0.0.0/0',
    table: 254,
    protocol: 4,
    scope: 0,
    type: 1,
    tos: 0,
    nic: 'eth0',
    flags: 0,
    gateway: '10.0.0.254',
  };
  const view = () => {
    const made = new NeighborCache(['10.0.0.2']);
    made.trackGateways([route]);
    made.replace('eth0', []);
    return made;
  };
  it.each<[string, Neighbour, number | null]>([
    ['keeps a permanent entry', entry('10.0.0.99', 0x80), 0x80],
    ['keeps a proxy entry', entry('10.0.0.98', 0, '', 8), 0],
    ['keeps a reachable gateway', entry('10.0.0.254', 0x02), 0x04],
    ['keeps a peer that is being probed', entry('10.0.0.2', 0x10), 0x04],
    ['ignores an unrelated host', entry('10.0.0.3', 0x02), null],
    ['ignores a gateway that does not answer', entry('10.0.0.254', 0x20), null],
    ['ignores a gateway that is still being resolved', entry('10.0.0.254', 0x01, ''), null],
  ])(
    "baton's copy of the kernel's neighbor table keeps only the entries that a failover needs: it %s",
    (_what, neighbour, state) => {
      const made = view();
      expect(made.applyNotification('eth0', neighbour, true)).toBe(state !== null);
      expect(made.entriesFor('eth0').map((each) => each.state)).toEqual(state === null ? [] : [state]);
      expect(made.applyNotification('eth0', neighbour, true)).toBe(false);
    },
  );
  it("a gateway whose neighbor entry fails is removed from baton's copy of the neighbor table", () => {
    const made = view();
    made.applyNotification('eth0', entry('10.0.0.254', 0x02), true);
    expect(made.applyNotification('eth0', entry('10.0.0.254', 0x20), true)).toBe(true);
    expect(made.entriesFor('eth0')).toEqual([]);
  });
  it('a new MAC in a learned neighbor entry counts as a change, but a new state does not', () => {
    const made = view();
    made.applyNotification('eth0', entry('10.0.0.254', 0x02), true);
    expect(made.applyNotification('eth0', entry('10.0.0.254', 0x08), true)).toBe(false);
    expect(made.applyNotification('eth0', entry('10.0.0.254', 0x08, '02:00:00:00:00:0a'), true)).toBe(true);
    expect(made.applyNotification('eth0', entry('10.0.0.254', 0x08), false)).toBe(true);
  });
  it("baton's copy of the neighbor table reports whether a list of routes has a new gateway", () => {
    const made = view();
    expect(made.trackGateways([route])).toBe(false);
    expect(made.trackGateways([])).toBe(false);
    expect(
      made.trackGateways([{ ...route, nextHops: [{ nic: 'eth0', gateway: '10.0.0.7', flags: 0, hops: 0 }] }]),
    ).toBe(true);
  });
});

describe('multicast groups', () => {
  it("multicast groups are parsed from /proc/net/igmp and igmp6, without the kernel's own groups (little-endian host)", () => {
    const igmp = [
      'Idx\tDevice    : Count Querier\tGroup    Users Timer\tReporter',
      '1\tlo        :     1      V3',
      '\t\t\t\t010000E0     1 0:00000000\t\t0',
      '3\teth0.7    :     2      V3',
      '\t\t\t\t070707EF     2 0:00000000\t\t0',
      '\t\t\t\t010000E0     1 0:00000000\t\t0',
    ].join('\n');
    const igmp6 = [
      '3    eth0.7          ff150000000000000000000000000077     1 00000004 0',
      '3    eth0.7          ff0200000000000000000001ff000001     2 00000004 0',
      '3    eth0.7          ff020000000000000000000000000001     1 0000000C 0',
      '5    eth1            ff0200000000000000000000000000fb     1 00000004 0',
      'nonsense',
    ].join('\n');
    expect([...parseMulticastGroups(igmp, igmp6)]).toEqual([
      [3, ['239.7.7.7', 'ff15::77']],
      [5, ['ff02::fb']],
    ]);
    expect(parseMulticastGroups('', '').size).toBe(0);
  });
});

describe('records in the run directory', () => {
  it('run directory records are replaced atomically and readable only by root, and a damaged record is read as absent', () => {
    const dir = createTempDirectory('run');
    try {
      expect(readRunDirectoryFiles(dir)).toBeNull();
      writeFileSync(join(dir, 'switch.json.new'), 'left by a killed one');
      writeRunDirectoryFiles(dir, { switch: { steps: [1] } });
      writeRunDirectoryFiles(dir, { ledger: ['a'] });
      expect(readRunDirectoryFiles(dir)).toEqual({ switch: { steps: [1] }, ledger: ['a'] });
      expect(readdirSync(dir).sort()).toEqual(['ledger.json', 'switch.json']);
      expect(statSync(join(dir, 'switch.json')).mode & 0o777).toBe(0o600);
      writeFileSync(join(dir, 'ledger.json'), '["a"');
      writeRunDirectoryFiles(dir, {});
      expect(readRunDirectoryFiles(dir)).toEqual({ switch: { steps: [1] }, ledger: null });
      expect(() => writeRunDirectoryFiles(join(dir, 'absent'), { switch: 1 })).toThrow(/ENOENT/);
    } finally {
      removeDirectory(dir);
    }
  });
});

describe('the allowlist of writable sysctls', () => {
  it.each([
    'ipv4/conf/eth0/arp_ignore',
    'ipv6/conf/eth0.100/accept_ra',
    'ipv4/neigh/eth0/app_solicit',
    'ipv6/neigh/bond0/retrans_time_ms',
  ])('the per-interface sysctl %s may be written', (name) => expect(isWritableSysctl(name)).toBe(true));
  it.each([
    'ipv4/ip_forward',
    'core/rmem_max',
    'ipv4/conf/../ip_forward',
    'ipv4/conf/eth0/../../x',
    '/etc/passwd',
    'ipv4/route/eth0/x',
    'ipv4/conf/./x',
    '',
  ])('the sysctl path %j may not be written', (name) => expect(isWritableSysctl(name)).toBe(false));
});
