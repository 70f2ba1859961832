import { describe, expect, test } from 'vitest';
import * as health from '../../../../src/core/health/health.js';
import { PART_KIND } from '../../../../src/core/wire/part.js';
import { heartbeatTestCluster, HeartbeatNetwork, type HeartbeatNode } from '../heartbeat-network.js';

const TWO_PRIVATE = { hb0: 'private', hb1: 'private', public: 'public' } as const;

function pair(wire: HeartbeatNetwork): { alpha: HeartbeatNode; beta: HeartbeatNode } {
  return wire.peers as { alpha: HeartbeatNode; beta: HeartbeatNode };
}

function settled(options: ConstructorParameters<typeof HeartbeatNetwork>[0] = {}): HeartbeatNetwork {
  const wire = new HeartbeatNetwork(options);
  wire.run(3050);
  return wire;
}

describe('heartbeats between two nodes', () => {
  test.each([4, 6] as const)(
    'soon after startup, both nodes see each other as alive and all heartbeat paths are up (IPv%i)',
    (family) => {
      const wire = new HeartbeatNetwork({ family });
      wire.run(601);
      const { alpha, beta } = pair(wire);
      for (const [own, other] of [
        [alpha, beta],
        [beta, alpha],
      ] as const) {
        expect(own.peer(other.name).health).toBe('alive');
        expect(own.peer(other.name).incarnation).toBe(other.incarnation);
        expect([own.path(other.name, 'private'), own.path(other.name, 'public')]).toEqual(['up', 'up']);
        expect(
          own.journal.map(({ event }) => event).filter((it) => it === 'peer-health' || it === 'path'),
        ).toHaveLength(3);
        expect(own.alarms()).toEqual([]);
      }
    },
  );

  test('the heartbeat header and other message parts are delivered once, even if they arrive over several paths', () => {
    const wire = settled({ nets: TWO_PRIVATE });
    const { alpha, beta } = pair(wire);
    health.setRecurringParts(alpha.state, [{ kind: PART_KIND.header, bytes: Uint8Array.of(0, 255, 3) }]);
    beta.heard.length = 0;
    alpha.sendHeartbeat('beta', [{ kind: PART_KIND.append, bytes: Uint8Array.of(9) }]);
    wire.run(1);
    const words = beta.heard.map(({ node, parts }) => [node, ...parts.map(({ kind, bytes }) => [kind, ...bytes])]);
    expect(words).toEqual([['alpha', [PART_KIND.header, 0, 255, 3], [PART_KIND.append, 9]]]);
    expect(beta.heard[0]!.incarnation).toBe(alpha.incarnation);
    expect(beta.state.dropped['heartbeat-duplicate']).toBeGreaterThan(0);
  });

  test('message parts that do not fit in one heartbeat are sent in several, in order', () => {
    const wire = settled();
    const { alpha, beta } = pair(wire);
    beta.heard.length = 0;
    const big = (fill: number): { kind: number; bytes: Uint8Array } => ({
      kind: PART_KIND.piece,
      bytes: new Uint8Array(900).fill(fill),
    });
    alpha.sendHeartbeat('beta', [big(1), big(2), big(3)]);
    wire.run(1);
    expect(beta.heard.flatMap(({ parts }) => parts.map(({ bytes }) => [bytes.length, bytes[0]]))).toEqual([
      [900, 1],
      [900, 2],
      [900, 3],
    ]);
    expect(Math.max(...wire.sent.map(({ bytes }) => bytes.length))).toBeLessThanOrEqual(1200);
  });

  test('a heartbeat sent on demand replaces the next periodic heartbeat', () => {
    const wire = settled();
    const { alpha } = pair(wire);
    const before = wire.sent.length;
    for (let i = 0; i < 10; i++) {
      alpha.sendHeartbeat('beta');
      wire.run(200);
    }
    const privately = wire.sent.slice(before).filter(({ node, nic }) => node === 'alpha' && nic === 'eth0');
    expect(privately).toHaveLength(10);
  });

  test('private paths carry every heartbeat, and public paths carry every fifth', () => {
    const wire = settled({ nets: TWO_PRIVATE });
    const before = wire.sent.length;
    wire.run(10_000);
    const count = (nic: string): number =>
      wire.sent.slice(before).filter((it) => it.node === 'alpha' && it.nic === nic).length;
    expect([count('eth0'), count('eth1'), count('eth2')]).toEqual([50, 50, 10]);
  });

  test('a cluster with only public networks sends heartbeats on them at the full rate', () => {
    const wire = settled({ nets: { public: 'public', other: undefined } });
    const before = wire.sent.length;
    wire.run(10_000);
    expect(wire.sent.slice(before).filter(({ node }) => node === 'alpha')).toHaveLength(50);
    expect(pair(wire).alpha.status().paths).toEqual([
      { peer: 'beta', net: 'public', kind: 'public', state: 'up', rerouted: false },
    ]);
  });

  test('a node without heartbeat networks sends no heartbeats and schedules none', () => {
    const wire = new HeartbeatNetwork({ nets: { public: undefined } });
    wire.run(2000);
    expect(wire.sent).toEqual([]);
    const { alpha } = pair(wire);
    expect(alpha.status().peers).toEqual([{ node: 'beta', health: 'unheard', since: 1000 }]);
    expect(alpha.state.beatDueAt).toBe(1e15);
  });

  test("a peer's network state follows its latest NIC report, and is null before the first report", () => {
    const wire = new HeartbeatNetwork({ nets: TWO_PRIVATE });
    const { alpha, beta } = pair(wire);
    const says = (net: string): boolean | null => health.isNetUp(alpha.env, alpha.state, 'beta', net);
    expect(says('public')).toBe(null);
    wire.run(3050);
    expect([says('public'), says('hb0'), says('hb9')]).toEqual([true, true, null]);
    beta.handleInput({ kind: 'carrier-changed', nic: 'eth2', state: 'down' });
    wire.run(250);
    expect([says('public'), says('hb0')]).toEqual([false, true]);
    expect(health.isNetUp(beta.env, beta.state, 'beta', 'public')).toBe(false);
    const said = alpha.status().peers.find(({ node }) => node === 'beta')!.nics!;
    expect(Object.values(said).filter((one) => one === 'down carrier')).toHaveLength(1);
    expect(said['eth2']).toBe('down carrier');
  });

  test('the NIC report of a node with hundreds of NICs is spread over several heartbeats and arrives completely', () => {
    const nets = Object.fromEntries([
      ['hb', 'private'],
      ...Array.from({ length: 250 }, (_, i) => [`net${i}`, undefined]),
    ]) as Record<string, 'private' | undefined>;
    const wire = new HeartbeatNetwork({ nets });
    wire.run(2000);
    const { alpha } = pair(wire);
    expect(alpha.state.peers['beta']!.nics).toHaveLength(251);
    expect(health.isNetUp(alpha.env, alpha.state, 'beta', 'net249')).toBe(true);
  });
});

describe('silent peers', () => {
  test('a silent peer is suspect after half of nodeTimeout, is probed on all paths at four times the rate, and is offline after nodeTimeout', () => {
    const wire = settled();
    const { alpha, beta } = pair(wire);
    beta.off = true;
    const { heardAt } = alpha.peer('beta');
    const before = wire.sent.length;
    wire.run(heardAt + 501 - wire.now);
    expect(alpha.peer('beta')).toMatchObject({ health: 'suspect', since: heardAt + 500 });
    wire.run(500);
    expect(alpha.peer('beta')).toMatchObject({ health: 'lost', since: heardAt + 1000 });
    const asked = wire.sent.slice(before).filter(({ at }) => at >= heardAt + 500 && at < heardAt + 1000);
    expect(asked.filter(({ nic }) => nic === 'eth0')).toHaveLength(10);
    expect(asked.filter(({ nic }) => nic === 'eth1')).toHaveLength(10);
    expect(alpha.events('peer-health').slice(1)).toEqual(['beta alive→suspect silent', 'beta suspect→lost silent']);
    expect(alpha.alarms()).toEqual(['node-lost']);
    wire.run(2000);
    expect(wire.sent.filter(({ at }) => at > wire.now - 1000).length).toBeLessThanOrEqual(10);
  });

  test('a probed node replies immediately on the path on which the probe arrived', () => {
    const wire = settled();
    const { alpha } = pair(wire);
    wire.loses = (from) => from === 'beta';
    wire.run(800);
    expect(alpha.peer('beta').health).toBe('suspect');
    const suspectAt = alpha.peer('beta').since;
    const over = (nic: string): number =>
      wire.sent.filter((it) => it.node === 'beta' && it.nic === nic && it.at >= suspectAt).length;
    expect([over('eth0') > 3, over('eth1') > 3]).toEqual([true, true]);
  });

  test('one reply on any path immediately makes a suspect peer alive again', () => {
    const wire = settled();
    const { alpha } = pair(wire);
    let deaf = true;
    wire.loses = (from, _to, net) => from === 'beta' && (net === 'private' || deaf);
    wire.run(800);
    expect(alpha.peer('beta').health).toBe('suspect');
    deaf = false;
    wire.run(60);
    expect(alpha.peer('beta').health).toBe('alive');
  });

  test('an offline peer whose heartbeats return is marked alive, and its alarm clears', () => {
    const wire = settled();
    const { alpha } = pair(wire);
    wire.loses = () => true;
    wire.run(3000);
    expect(alpha.peer('beta').health).toBe('lost');
    wire.loses = () => false;
    wire.run(5000);
    expect(alpha.peer('beta').health).toBe('alive');
    expect(alpha.alarms()).toEqual([]);
  });

  test("a node's own stall does not make it suspect any peer or path", () => {
    const wire = settled();
    const { alpha } = pair(wire);
    wire.run(100);
    alpha.asleep = true;
    wire.run(3000);
    // All heartbeats that were queued during the stall are lost.
    alpha.waiting.length = 0;
    alpha.wake(3000);
    wire.run(5000);
    expect(alpha.events('peer-health')).toEqual(['beta unheard→alive heard']);
    expect(alpha.events('path')).toHaveLength(2);
    expect(alpha.events('rerouted')).toEqual([]);
  });

  test('a node that announces its shutdown is marked as stopped immediately and raises no alarm', () => {
    const wire = settled();
    const { alpha, beta } = pair(wire);
    const out: Parameters<typeof health.announceLeaving>[3] = [];
    health.announceLeaving(beta.env, beta.state, wire.now, out);
    beta.perform(out);
    beta.off = true;
    wire.run(1);
    expect(alpha.peer('beta').health).toBe('left');
    wire.run(5000);
    expect(alpha.peer('beta').health).toBe('left');
    expect(alpha.alarms()).toEqual([]);
    wire.boot('beta');
    wire.run(1000);
    expect(alpha.events('peer-health')).toEqual([
      'beta unheard→alive heard',
      'beta alive→left said-so',
      'beta left→alive heard',
    ]);
  });

  test('no node is marked offline during a minute of 20 % loss, duplication, jitter and reordering', () => {
    const wire = settled({ nodes: ['alpha', 'beta', 'gamma'], nets: TWO_PRIVATE });
    wire.loses = () => wire.random() < 0.2;
    wire.duplicate = 0.2;
    wire.jitterMs = 100;
    wire.run(60_000);
    for (const node of Object.values(wire.peers)) {
      expect(node.events('peer-health').filter((text) => text.includes('lost'))).toEqual([]);
      const seen = node.heard.map((beat) => `${beat.node} ${beat.sequence}`);
      expect(new Set(seen).size).toBe(seen.length);
    }
  });
});

describe('heartbeat paths', () => {
  test('a public path that the peer marked up first raises no alarm while its next heartbeat is pending', () => {
    for (let lostMs = 0; lostMs <= 600; lostMs += 50) {
      const wire = new HeartbeatNetwork({ nets: TWO_PRIVATE });
      // This simulates the loss while the kernel is still resolving the peer's MAC.
      wire.loses = (from, _to, net) => from === 'alpha' && net === 'public';
      wire.run(lostMs);
      wire.loses = () => false;
      wire.run(3000);
      const { alpha, beta } = pair(wire);
      expect([lostMs, alpha.events('alarm-raised'), beta.events('alarm-raised')]).toEqual([lostMs, [], []]);
      expect([alpha.path('beta', 'public'), beta.path('alpha', 'public')]).toEqual(['up', 'up']);
    }
  });

  test('a heartbeat path that works in only one direction is marked down at both ends', () => {
    const wire = settled({ nets: TWO_PRIVATE });
    const { alpha, beta } = pair(wire);
    wire.loses = (from, _to, net) => from === 'alpha' && net === 'hb0';
    wire.run(2500);
    expect([alpha.path('beta', 'hb0'), beta.path('alpha', 'hb0')]).toEqual(['down', 'down']);
    expect([alpha.path('beta', 'hb1'), beta.path('alpha', 'hb1')]).toEqual(['up', 'up']);
    expect(alpha.events('path').at(-1)).toBe('beta hb0 up→down not-heard-there');
    expect(beta.events('path').at(-1)).toBe('alpha hb0 up→down silent');
    expect([alpha.alarms(), beta.alarms()]).toEqual([['path-down'], ['path-down']]);
    const said = [alpha, beta].map((peer) => peer.status().alarms[0]!.text.split(': ')[1]);
    expect(said).toEqual([
      'heartbeats from beta arrive, but beta receives none from this node. Check that its firewall allows UDP port 7789',
      'no poll frames arrive from alpha either. Check the cable, the switch port and the interface at both ends',
    ]);
    wire.loses = () => false;
    wire.run(1000);
    expect([alpha.path('beta', 'hb0'), beta.path('alpha', 'hb0')]).toEqual(['up', 'up']);
    expect([alpha.alarms(), beta.alarms()]).toEqual([[], []]);
  });

  test("setting a NIC down immediately takes its heartbeat path down, and that path's heartbeats are not sent through another NIC", () => {
    const wire = settled({ nets: TWO_PRIVATE });
    const { alpha } = pair(wire);
    alpha.handleInput({ kind: 'carrier-changed', nic: 'eth0', state: 'admin' });
    expect(alpha.path('beta', 'hb0')).toBe('down');
    const before = wire.sent.length;
    wire.run(3000);
    const addresses = wire.sent.slice(before).filter(({ node }) => node === 'alpha');
    expect(addresses.filter(({ from, to }) => from.startsWith('10.0.') || to.startsWith('10.0.'))).toEqual([]);
  });

  test("a heartbeat path follows the node's address to another NIC of the same network", () => {
    const cluster = heartbeatTestCluster();
    for (const node of cluster.nodes) node.nets[0]!.standby = ['eth9'];
    const wire = new HeartbeatNetwork();
    const alpha = wire.boot('alpha', cluster);
    const beta = wire.boot('beta', cluster);
    wire.run(1000);
    alpha.host['eth9'] = { ...alpha.host['eth0']!, nic: 'eth9', ifindex: 9 };
    alpha.host['eth0'] = { ...alpha.host['eth0']!, addresses: [] };
    alpha.observe();
    const before = wire.sent.length;
    wire.loses = () => true;
    wire.run(250);
    const nics = wire.sent.slice(before).filter(({ node, from }) => node === 'alpha' && from === '10.0.0.1');
    expect(new Set(nics.map(({ nic }) => nic))).toEqual(new Set(['eth9']));
    expect(beta.path('alpha', 'private')).toBe('up');
  });
});

describe('neighbor confirmation for peers', () => {
  test("heartbeats confirm a peer's MAC to the kernel while the path is up, except just after the local address was added and for one minute in ten", () => {
    const wire = new HeartbeatNetwork();
    const alpha = wire.peers['alpha']!;
    const confirmed = (forMs: number): boolean[] => {
      const from = wire.sent.length;
      wire.run(forMs);
      const sent = wire.sent.slice(from).filter(({ node }) => node === 'alpha');
      return [...new Set(sent.map(({ confirms }) => confirms === true))];
    };
    expect(confirmed(9000)).toEqual([false]);
    wire.run(2000);
    expect(confirmed(500_000)).toEqual([true]);
    wire.run(30_000);
    expect(confirmed(50_000)).toEqual([false]);
    wire.run(20_000);
    expect(confirmed(1000)).toEqual([true]);
    wire.loses = () => true;
    wire.run(4000);
    expect(alpha.peer('beta').health).toBe('lost');
    expect(confirmed(1000)).toEqual([false]);
  });
});
