/**
 * batond beside Debian's network managers, under a real systemd, with the shipped units and the default timing.
 */

import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { REPAIR_BACK_OFF_RESET_MS } from '../../src/base/back-off.js';
import { hasSystemd } from '../daemon/systemd.js';
import { asRoot } from '../drivers/linux/inside.js';
import { PRIMARY_NICS, type PrimaryNic, DebianServer } from './server.js';

const PATIENCE = { timeout: 40_000, interval: 200 };

interface Manager {
  name: string;
  /** A program that must be installed on this host for the case to run. */
  program: string;
  /** A package that is downloaded for the test, because installing it could change this host's network. */
  unpack?: string;
  unit: string;
  /** The command that applies the configuration again, if that is not a restart of the unit. */
  restart?: string;
  files: Record<string, string>;
  /** The commands that take all primary interfaces down and bring them up again. */
  down: string;
  up: string;
  /**
   * Whether `down` only removes the addresses, so that nothing moves to a standby. docs/configuring/host-network.md
   * describes the resulting limitation.
   */
  keepsLinkUp?: true;
}

const NICS = PRIMARY_NICS.map(({ nic }) => nic).join(' ');

const stanzas = ({ nic, net, metric, hasIpv6 }: PrimaryNic): string => `auto ${nic}
iface ${nic} inet static
  address 10.${net}.0.1/24
  gateway 10.${net}.0.254
  ${metric > 0 ? `metric ${metric}` : ''}
  up ip route add 10.1${net}.0.0/16 via 10.${net}.0.254 dev ${nic}
${hasIpv6 ? `iface ${nic} inet6 static\n  address fd${net}::1/64\n  gateway fd${net}::fe\n  metric ${metric + 100}` : ''}
`;

const networkFile = ({ nic, net, metric, hasIpv6 }: PrimaryNic): string => `[Match]
Name=${nic}
[Network]
Address=10.${net}.0.1/24
IPv6AcceptRA=no
${hasIpv6 ? `Address=fd${net}::1/64\n[Route]\nGateway=fd${net}::fe\nMetric=${metric + 100}` : ''}
[Route]
Gateway=10.${net}.0.254
Metric=${metric}
[Route]
Destination=10.1${net}.0.0/16
Gateway=10.${net}.0.254
`;

const connection = ({ nic, net, metric, hasIpv6 }: PrimaryNic): string => `[connection]
id=${nic}
type=ethernet
interface-name=${nic}
[ipv4]
method=manual
address1=10.${net}.0.1/24,10.${net}.0.254
route1=10.1${net}.0.0/16,10.${net}.0.254
route-metric=${metric + 100}
[ipv6]
${hasIpv6 ? `method=manual\naddress1=fd${net}::1/64,fd${net}::fe\nroute-metric=${metric + 100}` : 'method=link-local'}
`;

const netplanEntry = ({ nic, net, metric, hasIpv6 }: PrimaryNic): string => `    ${nic}:
      accept-ra: false
      ignore-carrier: true
      addresses: [10.${net}.0.1/24${hasIpv6 ? `, 'fd${net}::1/64'` : ''}]
      routes:
        - { to: default, via: 10.${net}.0.254, metric: ${metric} }
        - { to: 10.1${net}.0.0/16, via: 10.${net}.0.254 }
${hasIpv6 ? `        - { to: default, via: 'fd${net}::fe', metric: ${metric + 100} }\n` : ''}`;

/** The manual's lines that keep networkd away from eth1. The other standby, eth4, is not mentioned to netplan. */
const UNMANAGED_STANDBY = /```ini\n(\[Match.*?)```/s.exec(
  readFileSync('docs/configuring/host-network.md', 'utf8'),
)![1]!;

const filesOf = (path: (nic: string) => string, content: (primary: PrimaryNic) => string): Record<string, string> =>
  Object.fromEntries(PRIMARY_NICS.map((primary) => [path(primary.nic), content(primary)]));

const MANAGERS: Manager[] = [
  {
    name: 'ifupdown',
    program: '/sbin/ifup',
    unit: 'networking',
    files: { '/etc/network/interfaces': PRIMARY_NICS.map(stanzas).join('') },
    down: `ifdown ${NICS}`,
    up: `ifup ${NICS}`,
  },
  {
    name: 'systemd-networkd',
    program: '/lib/systemd/systemd-networkd',
    unit: 'systemd-networkd',
    files: filesOf((nic) => `/etc/systemd/network/${nic}.network`, networkFile),
    down: `networkctl down ${NICS}`,
    up: `networkctl up ${NICS}`,
  },
  {
    name: 'netplan',
    program: '/lib/systemd/systemd-networkd',
    unpack: 'netplan.io',
    unit: 'systemd-networkd',
    // The machine runs no udev, which netplan asks to rename interfaces.
    restart: 'ln -sf /bin/true /usr/bin/udevadm; netplan apply',
    files: {
      '/etc/netplan/50-host.yaml': `network:\n  ethernets:\n${PRIMARY_NICS.map(netplanEntry).join('')}`,
      '/etc/netplan/60-installer.yaml': 'network: { ethernets: { eth1: { dhcp4: true, optional: true } } }',
      '/etc/systemd/network/05-baton.network': UNMANAGED_STANDBY,
      '/etc/network/interfaces': '',
    },
    down: `networkctl down ${NICS}`,
    up: `networkctl up ${NICS}`,
  },
  {
    name: 'NetworkManager',
    program: '/usr/bin/apt-get',
    unpack: 'network-manager',
    unit: 'NetworkManager',
    files: {
      ...filesOf((nic) => `/etc/NetworkManager/system-connections/${nic}.nmconnection`, connection),
      '/etc/network/interfaces': '',
      '/etc/NetworkManager/conf.d/baton.conf': '[keyfile]\nunmanaged-devices=interface-name:eth1;interface-name:eth4\n',
    },
    keepsLinkUp: true,
    down: `nmcli connection down ${NICS}`,
    up: `for nic in ${NICS}; do nmcli connection up $nic; done`,
  },
];

/** Returns the node's own addresses and the virtual IPs of a network. */
function addressesOf({ net, hasIpv6 }: PrimaryNic): string[] {
  return [`10.${net}.0.1`, `10.${net}.0.100`, ...(hasIpv6 ? [`fd${net}::1`, `fd${net}::100`] : [])];
}

/**
 * Asserts that `nic` has all addresses and routes of the network, that no other NIC has any, and that a client reaches
 * each address.
 */
function expectOn(server: DebianServer, primary: PrimaryNic, nic: string): void {
  const { net, hasIpv6 } = primary;
  const lines = server.ip('-o address show').split('\n');
  for (const address of addressesOf(primary)) {
    const nics = lines.filter((line) => line.includes(` ${address}/`)).map((line) => line.split(/\s+/)[1]);
    expect(nics, address).toEqual([nic]);
  }
  const routes = server.ip('route show') + server.ip('-6 route show');
  const gateways = [`10.${net}.0.254`, ...(hasIpv6 ? [`fd${net}::fe`] : [])];
  for (const gateway of gateways) expect(routes).toContain(`default via ${gateway} dev ${nic} `);
  expect(routes).toContain(`10.1${net}.0.0/16 via 10.${net}.0.254 dev ${nic} `);
  expect(server.ip(`route get 10.${net}.0.254`)).toContain(`dev ${nic} src 10.${net}.0.1 `);
  expect(addressesOf(primary).filter((address) => !server.answers(address))).toEqual([]);
}

describe.each(MANAGERS)('network manager $name', (manager) => {
  const { name, program, unpack, unit, restart = `systemctl restart ${unit}`, files, down, up, keepsLinkUp } = manager;
  const runs = asRoot && hasSystemd && existsSync(program);
  let server: DebianServer;
  const run = (line: string): string => server.machine.run(line);
  const expectOnPrimaries = (): void => {
    for (const primary of PRIMARY_NICS) expectOn(server, primary, primary.nic);
    expect(server.ip('route show')).not.toMatch(/eth1|eth4|proto 182/);
  };
  const allHome = (patience = PATIENCE): Promise<void> =>
    vi.waitFor(() => {
      expectOnPrimaries();
      const { ok, text } = server.machine.try('baton status --check');
      expect(ok, text).toBe(true);
    }, patience);
  const onStandbys = (): Promise<void> =>
    vi.waitFor(() => {
      for (const primary of PRIMARY_NICS) if (primary.standby) expectOn(server, primary, primary.standby);
    }, PATIENCE);
  const cables = (state: 'up' | 'down'): void => {
    for (const { nic, standby } of PRIMARY_NICS) if (standby) server.lan.ip(`link set ${nic} ${state}`);
  };
  const reboot = async (): Promise<void> => {
    run('systemctl stop batond');
    await server.machine.end();
    await server.boot();
    await allHome();
  };

  const tags = name === 'ifupdown' ? [] : ['release'];
  describe.runIf(runs)('running alongside batond', { tags, timeout: 180_000 }, () => {
    beforeAll(() => void (server = new DebianServer({ files, unit, unpack })), 180_000);
    afterAll(() => server.remove());

    test('at boot, the network manager configures the primary interfaces and batond sets up the standbys', async ({
      onTestFailed,
    }) => {
      onTestFailed(() => console.log(server.machine.try('journalctl -b --no-pager -p warning -n 30').text));
      await server.boot();
      await allHome();
      expect(run(`systemctl is-active ${unit}`)).toBe('active');
    });

    test('restarting the network service succeeds and restores all addresses and routes', async () => {
      run(restart);
      await allHome();
    });

    if (!keepsLinkUp) {
      test(
        'the standby interfaces serve while the primaries are down, and the addresses return when the primaries come up',
        { tags: 'release' },
        async () => {
          run(down);
          await onStandbys();
          run(up);
          await allHome();
        },
      );
    }

    test('a reboot restores all addresses and routes', { tags: 'release' }, reboot);

    // The random histories in `histories` have the following cases for the other managers.
    if (name !== 'netplan') return;

    test(
      'all addresses and routes return when the primary interfaces are taken down and immediately brought up',
      { tags: 'release' },
      async () => {
        run(`${down}; ${up}`);
        await allHome();
      },
    );

    test(
      'the addresses stay on the standby interfaces if the network service restarts while the primaries are unplugged',
      { tags: 'release' },
      async () => {
        await reboot();
        cables('down');
        await onStandbys();
        run(restart);
        await onStandbys();
        cables('up');
        await vi.waitFor(expectOnPrimaries, PATIENCE);
        // netplan configures an unplugged interface twice, which can take enough repairs to raise `rival-manager`.
        await allHome({ ...PATIENCE, timeout: PATIENCE.timeout + REPAIR_BACK_OFF_RESET_MS });
      },
    );
  });
});
