/**
 * Tests what `baton doctor` reports about unreachable nodes: the likely cause, and no advice to force a quorum while
 * one of them is alive.
 */

import { describe, expect, test } from 'vitest';
import { diagnoseHost } from '../../../src/cli/doctor/diagnose.js';
import type { HostFacts } from '../../../src/cli/doctor/host-facts.js';
import { parseCluster } from '../../../src/config/parse.js';
import type { Alarm, MembershipStatus, NodeStatus } from '../../../src/core/status.js';
import { emptyNodeStatus } from '../bare-status.js';
import { healthyEvidence } from '../healthy-host.js';

const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
quorum: none
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
`);

const membership: MembershipStatus = {
  coordinator: null,
  role: 'candidate',
  term: 3,
  quorum: false,
  waiting: 'waiting for beta',
  version: '3.4',
  committed: '3.4',
  voters: ['alpha', 'beta'],
  hasVote: true,
  fences: [],
  leaseLeftMs: null,
};

interface PeerEvidence {
  health?: 'lost' | 'unheard' | 'left';
  alarms?: Alarm[];
  dropped?: Record<string, number>;
  signs?: Record<string, string>;
  /** Whether poll frames from beta arrive. */
  frames?: boolean;
  processes?: HostFacts['processes'];
}

const alarm = (what: string, text: string): Alarm => ({ since: 0, what, about: { node: 'beta' }, text, details: {} });

function findings({
  health = 'lost',
  alarms = [],
  dropped = {},
  signs = {},
  frames = false,
  processes = [],
}: PeerEvidence): string[] {
  const status: NodeStatus = {
    ...structuredClone(emptyNodeStatus),
    membership,
    alarms,
    dropped,
    peers: [{ node: 'beta', health, since: 0 }],
    nics: [
      {
        name: 'eth0',
        net: 'public',
        role: 'primary',
        health: 'up',
        since: 0,
        carrying: [],
        poller: true,
        rxPackets: 1,
        txPackets: 1,
        hears: frames ? { 'beta/eth0': 20 } : {},
        polls: { heard: 0, lost: 0 },
        heardBy: {},
        targets: {},
      },
    ],
  };
  const evidence: HostFacts = {
    ...healthyEvidence,
    cluster,
    self: cluster.nodes[0]!,
    processes,
    signs,
    daemon: {
      version: '0.1.0',
      pid: 1,
      uptimeMs: 1,
      lateness: { p99Ms: 1, maxMs: 1 },
      shadow: false,
      inputs: 1,
      status,
    },
  };
  return diagnoseHost(evidence)
    .filter(({ what }) => ['unheard', 'path', 'no-quorum', 'other-key'].includes(what))
    .map(({ what, text, fix }) => `${what}: ${text}; ${fix}`);
}

const BLOCKED = alarm('heartbeats-blocked', 'poll frames from beta arrive, but no heartbeats: check the firewall');

describe('an unreachable node', () => {
  test.each<[string, PeerEvidence, RegExp]>([
    ['a firewall', { alarms: [BLOCKED] }, /^unheard: .*the firewall; .*On both nodes, allow incoming UDP port 7789/],
    [
      'firewalld',
      { alarms: [BLOCKED], processes: [{ pid: 7, name: 'firewalld', args: ['python3', '/usr/sbin/firewalld'] }] },
      /On both nodes, open the heartbeat port: firewall-cmd --permanent --add-port=7789\/udp/,
    ],
    ['poll frames but no alarm yet', { frames: true }, /^unheard: poll frames from beta are arriving, .*UDP port 7789/],
    ['a different configuration file', { alarms: [alarm('other-file', 'beta has another cluster file')] }, /digest/],
    ['another key', { alarms: [alarm('other-key', 'in the name of beta: another key')] }, /sha256sum \/k/],
    ['another version', { dropped: { 'heartbeat-version': 9 } }, /incompatible version .*baton --version/],
    [
      'a ping reply',
      { signs: { beta: '10.77.0.2 answers ping' } },
      /answers ping.*On beta, run "systemctl status batond"/,
    ],
    ['no sign of life', {}, /^unheard: beta is unreachable.*the power and the network cables/],
  ])('baton doctor names the likely cause of an unreachable node given %s', (_what, seen, expected) => {
    expect(findings(seen).find((line) => line.startsWith('unheard'))).toMatch(expected);
  });

  test('baton doctor reports a key mismatch only once', () => {
    const alarms = [alarm('other-key', 'in the name of beta: another key')];
    expect(findings({ alarms, dropped: { 'poll-seal': 9 } }).map((line) => line.split(':')[0])).toEqual([
      'no-quorum',
      'other-key',
    ]);
  });

  test('baton doctor reports a failed heartbeat path with its cause and a fix', () => {
    const text = 'heartbeats fail on network hb: hb0 is down';
    expect(findings({ alarms: [alarm('path-down', text)] })).toContain(
      `path: ${text}; Check the cables, switches and firewalls on that network. To see all heartbeat paths, run: baton links`,
    );
  });
});

describe('without quorum', () => {
  test.each<[string, PeerEvidence]>([
    ['its poll frames', { frames: true }],
    ['a firewall alarm', { alarms: [BLOCKED] }],
    ['an answer to ping', { signs: { beta: '10.77.0.2 answers ping' } }],
    [
      'an ARP reply after its daemon was stopped',
      { health: 'left', signs: { beta: '10.77.0.2 answers ARP or neighbor discovery' } },
    ],
  ])('baton doctor advises against forcing a quorum if the peer is alive according to %s', (_what, seen) => {
    const all = findings(seen).join('\n');
    expect(all).toMatch(/^no-quorum: .*Do not force/m);
    expect(all).not.toContain('--force');
  });

  test('baton doctor suggests --force only if the other nodes show no sign of life', () => {
    expect(findings({}).join('\n')).toMatch(
      /Only if you are certain that they are powered off, run: baton cluster run --force/,
    );
  });
});
