/** Tests the findings of `baton doctor` for given host evidence, with one table row per situation. */

import { describe, expect, test } from 'vitest';
import { diagnoseHost } from '../../src/cli/doctor/diagnose.js';
import type { HostFacts } from '../../src/cli/doctor/host-facts.js';
import { KeyError } from '../../src/config/key.js';
import type { DaemonStatus } from '../../src/core/reporting/daemon-status.js';
import type { Alarm, MembershipStatus } from '../../src/core/status.js';
import type { ManagedInterface } from '../../src/host/network/carrier/managed-interface.js';
import { emptyNodeStatus } from './bare-status.js';
import { doctorCluster, healthyEvidence, healthyNic } from './healthy-host.js';

const withoutStandby = {
  ...doctorCluster.nodes[0]!,
  nets: doctorCluster.nodes[0]!.nets.map((net) => ({ ...net, standby: [] })),
};

const OTHER_KEY = {
  since: 0,
  what: 'other-key',
  about: { node: 'beta' },
  text: 'heartbeats in the name of beta are sealed with another key; compare the key files',
  details: {},
};

const daemon = (maxMs: number, reason?: 'unproven'): DaemonStatus => ({
  version: '0.1.0',
  pid: 1,
  uptimeMs: 1,
  lateness: { p99Ms: 1, maxMs },
  shadow: false,
  inputs: 1,
  status: {
    ...structuredClone(emptyNodeStatus),
    nets: [
      {
        name: 'public',
        polling: 'light',
        switching: false,
        switches: 0,
        hearing: [],
        quality: { isTesting: false, paths: [], faults: [] },
      },
    ],
    nics: (['eth0', 'eth1'] as const).map((name) => ({
      name,
      net: 'public',
      role: name === 'eth0' ? 'primary' : 'standby',
      health: 'up',
      ...(reason === undefined ? {} : { reason }),
      since: 0,
      carrying: [],
      poller: false,
      rxPackets: 0,
      txPackets: 0,
      hears: {},
      polls: { heard: 0, lost: 0 },
      heardBy: {},
      targets: {},
    })),
  },
});

const learnt = { family: 6 as const, address: 'fd77::1', prefixLength: 64, linkLocal: false };

function carriedBy(carrier: string): DaemonStatus {
  const given = daemon(1);
  for (const nic of given.status.nics) if (nic.name === carrier) nic.carrying = ['10.77.0.1/24', 'fd77::1/64'];
  return given;
}

function withDropped(dropped: Record<string, number>): DaemonStatus {
  const given = daemon(1);
  given.status.dropped = dropped;
  return given;
}

function withKeys(keys: Partial<DaemonStatus['status']['keys']>): DaemonStatus {
  const given = daemon(1);
  Object.assign(given.status.keys, { file: ['aaaa0000', 'bbbb1111'], ...keys });
  return given;
}

const process = (name: string, ...args: string[]): Partial<HostFacts> => ({
  processes: [{ pid: 99, name, args: [name, ...args] }],
});
const managedBy = (manager: ManagedInterface['manager'], nic: string, settings = {}): Partial<HostFacts> => ({
  ...process(manager.slice(0, 15)),
  managed: [
    { manager, nic, file: '10-lan.network', usesDhcp: false, ignoresCarrier: false, ...settings } as ManagedInterface,
  ],
});
const rp = { nic: 'eth1', role: 'standby' as const, name: 'ipv4/conf/{nic}/rp_filter', value: '1' };

const firewallWith = (text: string) => ({ firewall: [{ table: 'inet filter', chain: 'input', listed: text, text }] });

describe('doctor', () => {
  test.each<[string, Partial<HostFacts>, string[]]>([
    ['a healthy host', {}, []],
    [
      'a new key that one node lacks',
      { daemon: withKeys({ taken: ['aaaa0000', 'bbbb1111'], lacking: ['beta'] }) },
      ['note key-rotation: Copy /k there. A running batond reloads the file within a second.'],
    ],
    ['a new key that all nodes have', { daemon: withKeys({ taken: ['aaaa0000', 'bbbb1111'] }) }, []],
    [
      'an old key that all nodes have retired',
      { daemon: withKeys({ taken: ['bbbb1111'] }) },
      ['note key-rotation: Run "baton keygen --rotate --finish" on one node, then copy /k to the other nodes.'],
    ],
    ['a missing ip command', { missingTools: ['ip'] }, ['error tool: Run: apt-get install iproute2']],
    ['a missing ping command', { missingTools: ['ping'] }, ['warning tool: Run: apt-get install iputils-ping']],
    ['no packet sockets', { packetSockets: false }, ['error kernel: Run: modprobe af_packet']],
    [
      'no nftables',
      { nftables: false },
      ['note kernel: Run "modprobe nf_tables", or set "fence: lifetime" in the configuration file.'],
    ],
    [
      'a key file readable by other users',
      { key: new KeyError('cluster key /k: other users have access to the file (mode 0644)', 'run: chmod 0600 /k') },
      ['error key: run: chmod 0600 /k'],
    ],
    [
      'a missing NIC',
      { host: [healthyNic('eth0', 2)] },
      ['error missing: correct the name in the configuration file, or install the interface'],
    ],
    [
      'a learned address that batond moved to the standby',
      {
        host: [healthyNic('eth0', 2), { ...healthyNic('eth1', 3), addresses: [learnt] }],
        daemon: carriedBy('eth1'),
      },
      [],
    ],
    [
      'an unexpected address on an inactive standby',
      {
        host: [
          { ...healthyNic('eth0', 2), addresses: [{ ...learnt, address: 'fd77::9' }] },
          { ...healthyNic('eth1', 3), addresses: [learnt] },
        ],
        daemon: carriedBy('eth0'),
      },
      [
        "error standby-address: add the address to this node's address list for network public, or run: ip address del fd77::1/64 dev eth1",
      ],
    ],
    [
      'a node with another key',
      { daemon: withDropped({ 'poll-seal': 7 }) },
      [
        'warning other-key: Compare the output of "sha256sum /k" on all nodes. Copy the correct key to the node that differs, and restart batond there.',
      ],
    ],
    [
      'a node with a different key whose frames do arrive',
      { daemon: { ...daemon(1, 'unproven'), status: { ...daemon(1, 'unproven').status, alarms: [OTHER_KEY] } } },
      [],
    ],
    [
      'a duplicate node name, malformed frames and another cluster',
      { daemon: withDropped({ 'poll-foreign-incarnation': 7, 'poll-short': 1, 'poll-cluster': 1 }) },
      [
        'error namesake: Find that host, and start batond there under its own node name: baton daemon --node NAME',
        'note other-cluster: No action is needed, unless that host should belong to this cluster. In that case, correct the "cluster" key in its configuration file.',
        'note unreadable: If a node runs a different version of baton, install the same version on all nodes. Otherwise, no action is needed.',
      ],
    ],
    [
      'frames that are dropped during every start',
      { daemon: withDropped({ 'poll-stale': 1, 'poll-unproven': 4 }) },
      [],
    ],
    [
      'a full state directory',
      { directories: [{ name: 'state', problem: '/var/lib/baton is full (0 KiB left)' }] },
      [
        'warning directory: Free up space or make the directory writable, or choose another directory with --state-dir.',
      ],
    ],
    ['a renamed NIC', { host: [healthyNic('eth0', 2), healthyNic('eth9', 3)] }, ['error missing: did you mean eth9?']],
    [
      'a wrong sysctl before the daemon starts',
      { settings: [rp] },
      [
        'note setting: No action is needed. batond changes these sysctl settings when it starts, and restores them when it stops.',
      ],
    ],
    ['a sysctl that batond could never write', { settings: [{ ...rp, isLocked: true }], daemon: daemon(1) }, []],
    [
      'no packet sockets in a container',
      { packetSockets: false, confinement: 'container' },
      ["error kernel: Run on the container's host: modprobe af_packet"],
    ],
    [
      'a sysctl that another program reverted',
      { settings: [rp], daemon: daemon(1) },
      [
        'warning setting: Find what changes the setting (try "grep -r eth1 /etc/sysctl.d"), then run: sysctl -w net/ipv4/conf/eth1/rp_filter=2',
      ],
    ],
    [
      'two wrong sysctls before the daemon starts',
      { settings: [rp, { ...rp, nic: 'eth0' }] },
      [
        'note setting: No action is needed. batond changes these sysctl settings when it starts, and restores them when it stops.',
      ],
    ],
    [
      'NIC-bound sockets of batond and of another program',
      {
        daemon: daemon(1),
        naming: [
          { nic: 'eth0', kind: 'socket', text: 'udp UNCONN 0 0 10.77.0.1%eth0:7789 0.0.0.0:*' },
          { nic: 'eth0', kind: 'socket', text: 'udp UNCONN 0 0 [fd77::1]%eth0:7789 [::]:*' },
          { nic: 'eth0', kind: 'socket', text: 'udp UNCONN 0 0 10.77.0.1%eth0:77890 0.0.0.0:*' },
        ],
      },
      ['note not-moved: Add an equivalent bound socket for eth1.'],
    ],
    ['a sysctl that is absent without IPv6', { settings: [{ ...rp, value: null }] }, []],
    [
      'a NIC managed by networkd',
      managedBy('systemd-networkd', 'eth0'),
      [
        "warning rival-manager: The following takes effect at the next boot. Run: mkdir -p /etc/systemd/network/10-lan.network.d && printf '[Network]\\nConfigureWithoutCarrier=yes\\nIgnoreCarrierLoss=yes\\n' > /etc/systemd/network/10-lan.network.d/baton.conf",
      ],
    ],
    ['networkd managing only other NICs', managedBy('systemd-networkd', 'eth9'), []],
    ['a manager that ignores the carrier', managedBy('NetworkManager', 'eth0', { ignoresCarrier: true }), []],
    ['a primary whose lease needs the carrier', managedBy('NetworkManager', 'eth0', { usesDhcp: true }), []],
    [
      "a NIC managed by NetworkManager, without touching the manual's baton.conf",
      managedBy('NetworkManager', 'eth0'),
      [
        "warning rival-manager: Run: printf '[device-baton-carrier-eth0]\\nmatch-device=interface-name:eth0\\nignore-carrier=yes\\n' > /etc/NetworkManager/conf.d/baton-carrier-eth0.conf && nmcli general reload conf",
      ],
    ],
    [
      'a standby for which NetworkManager would lease an address',
      managedBy('NetworkManager', 'eth1', { usesDhcp: true, ignoresCarrier: true }),
      [
        "warning rival-manager: Run: printf '[device-baton-unmanaged-eth1]\\nmatch-device=interface-name:eth1\\nmanaged=0\\n' > /etc/NetworkManager/conf.d/baton-unmanaged-eth1.conf && nmcli general reload conf && nmcli device set eth1 managed no",
      ],
    ],
    [
      'a standby managed by networkd',
      managedBy('systemd-networkd', 'eth1'),
      [
        "warning rival-manager: The following takes effect at the next boot. Run: printf '[Match]\\nName=eth1\\n[Link]\\nUnmanaged=yes\\n' > /etc/systemd/network/05-baton-eth1.network",
      ],
    ],
    [
      'dhclient for one NIC',
      process('dhclient', '-4', 'eth1'),
      ['warning rival-manager: Stop dhclient on eth1, because a standby interface must have no address.'],
    ],
    [
      'an ifupdown allow-hotplug line',
      { interfaces: [{ nic: 'eth0', line: 'allow-hotplug eth0' }] },
      ['warning rival-manager: Replace that line with "auto eth0".'],
    ],
    ['a static ifupdown interface', { interfaces: [{ nic: 'eth0', line: 'iface eth0 inet static' }] }, []],
    [
      'DHCP by ifupdown',
      { interfaces: [{ nic: 'eth0', line: 'iface eth0 inet dhcp' }] },
      ['warning rival-manager: Replace that line with "iface eth0 inet static", followed by a static address.'],
    ],
    [
      'DHCP on a network without a standby',
      { ...process('dhclient'), self: withoutStandby, interfaces: [{ nic: 'eth0', line: 'iface eth0 inet dhcp' }] },
      [],
    ],
    [
      'ucarp',
      process('ucarp'),
      [
        "warning rival: Configure ucarp to leave baton's interfaces alone. If nothing on this host needs it any more, run: systemctl disable --now ucarp",
      ],
    ],
    ['a keepalived that only manages IPVS', process('keepalived'), []],
    [
      'a keepalived that moves addresses',
      { vrrpPid: 7 },
      [
        'warning rival: To replace keepalived without an outage, run "baton cutover" on its backup, and then on its master. If it manages only other addresses, no action is needed.',
      ],
    ],
    [
      'a keepalived that is stopped but still enabled for a virtual IP',
      { claimedAtBoot: ['10.77.0.100'] },
      ['warning rival: remove the address from its configuration, or run: systemctl disable keepalived'],
    ],
    ['the gate of a stopped batond, which blocks nothing', { daemon: null, closedGate: ['10.77.0.100'] }, []],
    [
      'an unsupported network manager that the host depends on',
      process('connmand'),
      [
        'warning rival: Configure the interfaces that baton uses with ifupdown, systemd-networkd or NetworkManager instead. Stop connmand only after that.',
      ],
    ],
    [
      'DHCP on the alternative name of a NIC',
      {
        ...process('dhclient', 'enp2s0'),
        host: [healthyNic('eth0', 2), { ...healthyNic('eth1', 3), altnames: ['enp2s0'] }],
      },
      ['warning rival-manager: Stop dhclient on eth1, because a standby interface must have no address.'],
    ],
    [
      'a policy rule',
      { naming: [{ nic: 'eth0', kind: 'rule', text: 'from all iif eth0 lookup 7' }] },
      ['note not-moved: Add an equivalent policy rule for eth1.'],
    ],
    [
      'a firewall rule',
      firewallWith('iifname "eth0" accept'),
      ['note not-moved: Make that rule or its set apply to both eth0 and eth1.'],
    ],
    [
      'a firewall rule that blocks',
      firewallWith('iifname "eth0" drop'),
      ['warning not-moved: Make that rule or its set apply to both eth0 and eth1.'],
    ],
    ['a firewall rule that also names the standby', firewallWith('iifname { "eth0", "eth1" } accept'), []],
    [
      'a firewall rule on a node without a standby',
      {
        self: { name: 'alpha', nets: [{ net: 'public', primary: 'eth0', standby: [], addresses: [] }] },
        ...firewallWith('iifname "eth0" accept'),
      },
      [],
    ],
    [
      'a multicast group',
      { multicastGroups: [{ nic: 'eth0', group: '239.1.0.1' }] },
      ['note not-moved: Test an interface failover. If the program fails, use a bond instead of a standby interface.'],
    ],
    [
      'a multicast group on an interface without a standby',
      { multicastGroups: [{ nic: 'hb0', group: '239.1.0.1' }] },
      [],
    ],
    ['a routing daemon', process('bird'), ['note not-moved: Configure bird for the standby interfaces as well.']],
    [
      'a high scheduling delay',
      { daemon: daemon(101) },
      [
        'warning late: Make sure that batond has CAP_SYS_NICE and reduce the load on this host, or set "timing: calm" in the configuration file.',
      ],
    ],
    ['an acceptable scheduling delay', { daemon: daemon(100) }, []],
    [
      'a fabric that drops the EtherType',
      { daemon: daemon(1, 'unproven') },
      [
        'warning fabric: Configure the switches of network public to forward EtherType 0x88B5, or add ping targets to the network with the "targets" key.',
      ],
    ],
  ])(
    'baton doctor reports each problem that it finds on the node, and nothing else (case: %s)',
    (_what, seen, expected) => {
      expect(
        diagnoseHost({ ...healthyEvidence, ...seen }).map(({ severity, what, fix }) => `${severity} ${what}: ${fix}`),
      ).toEqual(expected);
    },
  );

  test('baton doctor reports a sysctl setting that is wrong on several NICs only once', () => {
    const [note] = diagnoseHost({ ...healthyEvidence, settings: ['eth0', 'eth1'].map((nic) => ({ ...rp, nic })) });
    expect(note?.text).toBe('net/ipv4/conf/{eth0,eth1}/rp_filter is 1, not 2');
  });

  test('when all peers are offline, baton doctor suspects the switches only if the node has two NICs that cannot reach each other', () => {
    const seen = daemon(1, 'unproven');
    seen.status.peers = [{ node: 'beta', health: 'lost', since: 0 }];
    const findings = (): string[] => diagnoseHost({ ...healthyEvidence, daemon: seen }).map(({ what }) => what);
    expect(findings()).toContain('fabric');
    seen.status.nics.pop();
    expect(findings()).not.toContain('fabric');
  });

  test('baton doctor lists errors first and notes last', () => {
    const found = diagnoseHost({ ...healthyEvidence, nftables: false, ...process('ucarp'), packetSockets: false });
    expect(found.map(({ severity }) => severity)).toEqual(['error', 'warning', 'note']);
  });
});

describe('voter findings', () => {
  const membership: MembershipStatus = {
    coordinator: 'beta',
    role: 'follower',
    term: 3,
    quorum: true,
    version: '3.4',
    committed: '3.4',
    voters: ['alpha', 'beta', 'gamma'],
    hasVote: true,
    fences: [],
    leaseLeftMs: 500,
  };
  const findings = (change: Partial<MembershipStatus>, halted: string[] = [], alarms: Alarm[] = []): string[] => {
    const running = daemon(1);
    const status = { ...running.status, membership: { ...membership, ...change }, halted, alarms };
    return diagnoseHost({ ...healthyEvidence, daemon: { ...running, status } })
      .filter(({ what }) => what === 'voters' || what === 'no-quorum')
      .map(({ severity, text, fix }) => `${severity}: ${text}; ${fix}`);
  };

  test.each<[string, Partial<MembershipStatus>, string[], RegExp]>([
    [
      'no quorum',
      { quorum: false, waiting: 'waiting for beta, because only beta has the latest cluster state' },
      [],
      /^error: Node alpha has no quorum \(waiting for beta, because only beta has .*--force/,
    ],
    [
      'a voter change in progress',
      { previousVoters: ['alpha', 'beta'] },
      [],
      /^note: a voter is being added or removed/,
    ],
    [
      'no vote',
      { hasVote: false },
      [],
      /^warning: this node has no vote yet; The coordinator normally adds .* run on beta: /,
    ],
    [
      'removed',
      { hasVote: false },
      ['alpha'],
      /^warning: .*removed from the cluster; .*stop batond on this node.*baton node run alpha$/,
    ],
    [
      'only two voters',
      { voters: ['alpha', 'beta'] },
      [],
      /^note: alpha and beta are the only voters, .*baton node remove/,
    ],
  ])(
    "baton doctor explains a problem or change in the cluster's voting membership (case: %s)",
    (_what, change, halted, expected) => {
      expect(findings({})).toEqual([]);
      expect(findings(change, halted)[0]).toMatch(expected);
    },
  );

  test('if a key mismatch costs the quorum, baton doctor advises fixing the key and does not suggest --force', () => {
    const [found] = findings({ quorum: false }, [], [OTHER_KEY]);
    expect(found).toContain(`Restore contact with it first: ${OTHER_KEY.text}`);
    expect(found).not.toContain('--force');
  });

  test.each([
    ['arbiter-foreign', [], true],
    ['arbiter-unreachable', ['@arbiter'], true],
    ['arbiter-unreachable', ['beta', '@arbiter'], false],
  ] as const)(
    'without a quorum, baton doctor advises fixing the arbiter first only if that would restore the quorum (alarm %s, waiting for %j)',
    (what, awaited, isFirst) => {
      const alarm: Alarm = { what, about: {}, text: 'its words', since: 0, details: {} };
      const [found] = findings({ quorum: false, awaited: [...awaited] }, [], [alarm]);
      expect(found?.endsWith('; Fix the arbiter first: its words')).toBe(isFirst);
    },
  );
});

test('a key mismatch is reported as current only while its alarm is active', () => {
  const given = withDropped({ 'poll-seal': 468 });
  const found = () => diagnoseHost({ ...healthyEvidence, daemon: given }).find(({ what }) => what === 'other-key');
  given.status.peers = [{ node: 'beta', health: 'alive', since: 0 }];
  expect(found()).toMatchObject({ severity: 'note', text: expect.stringContaining('ignored earlier') as string });
  given.status.peers[0]!.health = 'lost';
  expect(found()?.text).toContain('have been ignored');
  given.status.alarms = [OTHER_KEY];
  expect(found()?.text).toContain('uses a different cluster key');
});
