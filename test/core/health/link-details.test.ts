import { beforeEach, describe, expect, it } from 'vitest';
import * as health from '../../../src/core/health/health.js';
import { requestLinkReadingIfDue } from '../../../src/core/health/link-details/readings.js';
import { qualityOf } from '../../../src/core/health/quality/access.js';
import { describeSwitchPort, nicLoad } from '../../../src/core/health/quality/link-facts.js';
import type { HealthContext } from '../../../src/core/health/state.js';
import type { DeviceReading } from '../../../src/core/io/link-reading.js';
import { HeartbeatNetwork, type HeartbeatNode } from './heartbeat-network.js';

const neighbor = { switch: 'sw-a', port: 'Gi1/0/7', chassisId: '02:00:00:00:00:aa' };
const errors = { rx: 3, tx: 0, rxCrc: 2, rxDropped: 0, txDropped: 0 };
let wire: HeartbeatNetwork;
let alpha: HeartbeatNode;

beforeEach(() => {
  wire = new HeartbeatNetwork();
  alpha = wire.peers['alpha']!;
  wire.run(2000);
});

function contextOf(node: string): HealthContext {
  const { env, state } = wire.peers[node]!;
  return { env, state, now: wire.now, out: [] };
}

/** Reports alpha's eth1, with ports named p0, p1 and so on. */
function read(device: Partial<DeviceReading>, ports?: Partial<DeviceReading>[]): void {
  const named = ports?.map((port, i) => ({ name: `p${i}`, ifindex: 10 + i, ...port }));
  const link = { nic: 'eth1', device: { name: 'eth1', ifindex: 3, ...device }, ...(named && { ports: named }) };
  alpha.handleInput({ kind: 'links-read', readAt: wire.now, links: [link] });
}

describe('the load of a NIC', () => {
  it('is the rate in one direction between the last two readings', () => {
    read({ speedMbps: 100, bytes: { rx: 0, tx: 0 } });
    expect(nicLoad(contextOf('alpha'), 'eth1', 'tx')).toBeNull();
    wire.run(2000);
    read({ speedMbps: 100, bytes: { rx: 1000, tx: 12.5e6 } });
    expect(nicLoad(contextOf('alpha'), 'eth1', 'tx')).toEqual({ bitsPerSecond: 50e6, utilization: 0.5 });
    wire.run(10);
    read({ bytes: { rx: 1000, tx: 12.5e6 } });
    expect(nicLoad(contextOf('alpha'), 'eth1', 'tx')).toEqual({ bitsPerSecond: 50e6, utilization: null });
    wire.run(1000);
    read({ bytes: { rx: 0, tx: 0 } });
    expect(nicLoad(contextOf('alpha'), 'eth1', 'tx')).toBeNull();
  });

  it('is requested once a second, and only during a loss test', () => {
    const context = contextOf('alpha');
    const requestsInThreeSeconds = (): number => {
      for (let ms = 0; ms < 3000; ms += 100) requestLinkReadingIfDue({ ...context, now: wire.now + 1000 + ms });
      return context.out.length;
    };
    qualityOf(alpha.state).testing = {};
    expect(requestsInThreeSeconds()).toBe(0);
    qualityOf(alpha.state).testing = { public: wire.now };
    expect(requestsInThreeSeconds()).toBe(3);
  });

  it('of a bond has the utilization of the busiest port', () => {
    for (const rx of [0, 12.5e6]) {
      const bytes = { rx, tx: 0 };
      read({ speedMbps: 200, bytes }, [{ speedMbps: 100, bytes }, { speedMbps: 100 }]);
      wire.run(1000);
    }
    expect(nicLoad(contextOf('alpha'), 'eth1', 'rx')).toEqual({ bitsPerSecond: 100e6, utilization: 1 });
  });
});

describe('the alarm link-slow', () => {
  const texts = (): string[] => alpha.status().alarms.flatMap(({ what, text }) => (what === 'link-slow' ? text : []));

  it.each<[string, Partial<DeviceReading>, string[]]>([
    ['a lower speed', { speedMbps: 100 }, ['eth1 runs at 100 Mbit/s, but ran at 1 Gbit/s before']],
    ['half duplex', { speedMbps: 1000, duplex: 'half' }, ['eth1 runs at 1 Gbit/s and half duplex']],
    ['an unknown speed', {}, []],
    ['a new device', { speedMbps: 100, ifindex: 9 }, []],
    ['a virtual NIC', { speedMbps: 10, duplex: 'half', isVirtual: true }, []],
  ])('after %s', (_, device, expected) => {
    read({ speedMbps: 1000 });
    read({});
    read(device);
    expect(texts()).toEqual(expected);
    read({ speedMbps: 1000 });
    expect(texts()).toEqual([]);
  });

  it('names the port of a bond that has become slower, but not one that always was', () => {
    read({ isVirtual: true }, [{ speedMbps: 10_000 }, { speedMbps: 2500 }]);
    expect(texts()).toEqual([]);
    read({ isVirtual: true }, [{ speedMbps: 10_000 }, { speedMbps: 100 }]);
    expect(texts()).toEqual(['p1, which carries eth1, runs at 100 Mbit/s, but ran at 2.5 Gbit/s before']);
  });

  it('accepts a standby that is slower than its primary, and ends when the NIC is removed', () => {
    const cluster = structuredClone(wire.cluster);
    cluster.nodes[0]!.nets[1]!.standby = ['eth2'];
    alpha = wire.boot('alpha', cluster);
    const links = [100, 10_000, 1000].map((speedMbps, i) => ({
      nic: `eth${i}`,
      device: { name: `eth${i}`, ifindex: 2 + i, speedMbps },
    }));
    alpha.handleInput({ kind: 'links-read', readAt: 0, links });
    expect(texts()).toEqual([]);
    const slower = { nic: 'eth2', device: { name: 'eth2', ifindex: 4, speedMbps: 100 } };
    alpha.handleInput({ kind: 'links-read', readAt: 0, links: [...links.slice(0, 2), slower] });
    expect(texts()).toEqual(['eth2 runs at 100 Mbit/s, but ran at 1 Gbit/s before']);
    const env = { ...alpha.env, cluster: wire.cluster, self: wire.cluster.nodes[0]! };
    health.applyConfig({ ...contextOf('alpha'), env }, cluster);
    expect(texts()).toEqual([]);
  });
});

describe('the reports to peers', () => {
  const seenByBeta = (): unknown => wire.peers['beta']!.status().peers[0]!.links;

  it('carry everything but the error counters, and follow the addresses', () => {
    read({ speedMbps: 1000, duplex: 'full', errors, neighbor });
    wire.run(1000);
    expect(alpha.status().nics[1]!.link).toEqual({ speedMbps: 1000, duplex: 'full', errors, neighbor });
    expect(seenByBeta()).toEqual({ eth1: { speedMbps: 1000, duplex: 'full', neighbor, isActive: true } });
    for (const node of ['alpha', 'beta']) {
      expect(describeSwitchPort(contextOf(node), 'alpha/eth1')).toBe('switch sw-a, port Gi1/0/7');
    }
    expect(describeSwitchPort(contextOf('alpha'), 'beta/eth1')).toBeNull();
    wire.run(70_000);
    alpha.host['eth1']!.addresses = [{ family: 6, local: 'fe80::1', prefixLength: 64, scope: 253, flags: 0 }];
    alpha.observe();
    wire.run(1500);
    expect(seenByBeta()).toEqual({ eth1: { speedMbps: 1000, duplex: 'full', neighbor } });
  });

  it('become rare, but reach a restarted peer soon', () => {
    read({ neighbor: { ...neighbor, switch: 'x'.repeat(64), port: 'y'.repeat(64), chassisId: 'z'.repeat(64) } });
    wire.run(70_000);
    wire.sent.length = 0;
    wire.run(61_000);
    expect(wire.sent.filter(({ nic, bytes }) => nic === 'eth0' && bytes.length > 300)).toHaveLength(2);
    wire.boot('beta');
    wire.run(2000);
    expect(seenByBeta()).toHaveProperty('eth1.neighbor');
  });
});

it.each<[string[], object]>([
  [['beta.example.com'], {}],
  [['beta', 'sw-a'], { neighbor }],
  [['sw-b', 'sw-a'], { candidates: ['sw-a', 'sw-b'] }],
])('of the neighbors %j, only a sole candidate that is not a node is the switch', (names, link) => {
  read({ neighbors: names.map((name) => ({ ...neighbor, switch: name })) });
  expect(alpha.status().nics[1]!.link).toEqual(link);
  wire.run(1000);
  expect(wire.peers['beta']!.status().peers[0]!.links).toEqual({ eth1: { ...link, isActive: true } });
});

it('long reports of several NICs all reach the peer', () => {
  const long = { ...neighbor, switch: '交'.repeat(64), portDescription: '换'.repeat(60) };
  const links = ['eth0', 'eth1'].map((nic, i) => ({ nic, device: { name: nic, ifindex: 2 + i, neighbors: [long] } }));
  alpha.handleInput({ kind: 'links-read', readAt: wire.now, links });
  wire.run(3000);
  expect(wire.peers['beta']!.status().peers[0]!.links).toMatchObject({
    eth0: { neighbor: long },
    eth1: { neighbor: long },
  });
});

it('a switch port is remembered when LLDP falls silent, until LLDP hears several switches', () => {
  const attachmentsAfter = (device: Partial<DeviceReading>) => {
    read(device);
    wire.run(4000);
    const { nets } = wire.peers['beta']!.status();
    return nets.flatMap(({ quality }) => quality?.attachments?.['alpha/eth1'] ?? []);
  };
  expect(attachmentsAfter({ neighbors: [neighbor] })).toEqual([{ switch: 'sw-a', port: 'Gi1/0/7' }]);
  expect(attachmentsAfter({})).toEqual([{ switch: 'sw-a', port: 'Gi1/0/7' }]);
  expect(attachmentsAfter({ neighbors: [neighbor, { switch: 'sw-b', port: '1', chassisId: 'b' }] })).toEqual([]);
});
