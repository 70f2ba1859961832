import { describe, expect, it } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import * as health from '../../../../src/core/health/health.js';
import { decodeArp } from '../../../../src/core/wire/arp.js';
import { decodeEthernet, readEtherType, ETHERTYPE_ARP } from '../../../../src/core/wire/ethernet.js';
import { Fabric, type FabricOptions } from '../fabric.js';

const PAIR = { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'A', eth1: 'B' } };

function settled(options: Partial<FabricOptions> = {}): Fabric {
  const fabric = new Fabric({ nodes: PAIR, targets: ['10.77.0.254'], ...options });
  fabric.run(3000);
  return fabric;
}

/** Returns whether the action probes a ping target, by ICMP echo or by ARP. */
function isTargetProbe(action: Action): boolean {
  if (action.kind === 'send-echo') return true;
  return action.kind === 'send-frame' && readEtherType(action.bytes) === ETHERTYPE_ARP;
}

const shown = (fabric: Fabric, nic: string) => {
  const { env, state } = fabric.hosts['alpha']!;
  return health.status(env, state, fabric.now).nics.find(({ name }) => name === nic)!.targets;
};

describe('ping targets', () => {
  it('a ping target still counts as reachable after a daemon stall prevented probing', () => {
    const fabric = settled();
    const { env, state } = fabric.hosts['alpha']!;
    const later = fabric.now + 5000;
    health.handleInput({ env, state, now: later, out: [] }, { kind: 'stalled', forMs: 5000 });
    expect(health.reachesPingTarget(env, state)).toBe(true);
    fabric.targetAlive = false;
    fabric.run(5000);
    expect(health.reachesPingTarget(env, state)).toBe(false);
  });

  it('a ping target is probed by ICMP echo from a NIC with an address, and by ARP from 0.0.0.0 from a NIC without one', () => {
    const fabric = settled();
    const asked: string[] = [];
    const perform = fabric.perform.bind(fabric);
    fabric.perform = (host, action) => {
      if (action.kind === 'send-echo') asked.push(`${action.nic} echo`);
      if (action.kind === 'send-frame') {
        const frame = decodeEthernet(action.bytes);
        if (typeof frame !== 'string' && frame.etherType === ETHERTYPE_ARP) {
          const arp = decodeArp(frame.payload);
          asked.push(`${action.nic} arp from ${typeof arp === 'string' ? arp : arp.spa}`);
        }
      }
      perform(host, action);
    };
    fabric.run(2000);
    expect(new Set(asked)).toEqual(new Set(['eth0 echo', 'eth1 arp from 0.0.0.0']));
    expect(shown(fabric, 'eth0')['10.77.0.254']).toMatchObject({ answers: true });
    expect(shown(fabric, 'eth1')['10.77.0.254']).toMatchObject({ answers: true });
  });

  it.each([
    ['from a link-local address', false],
    ['from the link-local address that its MAC address yields', true],
  ])(
    'a NIC without a global address probes an IPv6 ping target with a neighbor solicitation %s',
    (_, withoutLinkLocal) => {
      const fabric = settled({ targets: ['fd77::fe'], withoutLinkLocal });
      expect(shown(fabric, 'eth1')['fd77::fe']).toMatchObject({ answers: true });
    },
  );

  it('an echo reply from an address that was not probed is dropped', () => {
    const fabric = settled();
    const host = fabric.hosts['alpha']!;
    host.handleInput({ kind: 'echo-answered', nic: 'eth0', target: '10.77.0.253' });
    expect(host.state.dropped['target-unasked']).toBe(1);
  });

  it('after a trunk is cut, the NIC on the side without the ping target is marked down', () => {
    const fabric = settled({ side: 'B' });
    fabric.trunk = false;
    const tookMs = fabric.until(5000, () => fabric.verdicts()['alpha/eth0'] === 'down unreachable');
    expect(tookMs).toBeLessThan(700);
    expect(fabric.verdicts()['alpha/eth1']).toBe('up');
  });

  it('a failed NIC is not assumed to reach its ping target while its addresses are being moved', () => {
    const fabric = settled();
    const { env } = fabric.hosts['alpha']!;
    Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
    fabric.until(5000, () => fabric.verdicts()['alpha/eth0'] === 'down silent');
    Object.assign(env.moving, { eth0: 1, eth1: 1 });
    for (let looked = 0; looked < 400; looked++) {
      fabric.run(1);
      expect(fabric.verdicts()['alpha/eth0']).toBe('down silent');
    }
    expect(fabric.verdicts()['alpha/eth1']).toBe('up');
  });

  it('no NIC is marked down when the ping target answers none of them', () => {
    const fabric = settled();
    fabric.targetAlive = false;
    fabric.run(5000);
    expect(Object.values(fabric.verdicts())).toEqual(['up', 'up', 'up', 'up']);
    expect(fabric.hosts['alpha']!.state.nets['public']!.polling).toBe('light');
  });

  it("a node's only NIC is marked down if it cannot reach a ping target that a peer reports as reachable", () => {
    const fabric = settled({ nodes: { alpha: { eth0: 'A' }, beta: { eth0: 'B' } }, side: 'B' });
    expect(fabric.verdicts()['alpha/eth0']).toBe('up');
    fabric.run(1000);
    const reach = fabric.hosts['alpha']!;
    const perform = fabric.perform.bind(fabric);
    fabric.perform = (host, action) => {
      if (host !== reach || !isTargetProbe(action)) perform(host, action);
    };
    fabric.run(3000);
    expect(fabric.verdicts()['alpha/eth0']).toBe('down unreachable');
    expect(fabric.verdicts()['beta/eth0']).toBe('up');
  });

  it.each([
    [2900, 'up'],
    [6000, 'down unreachable'],
  ])(
    'S10: when the first pings are delayed for %i ms by address resolution, the NIC is reported as "%s"',
    (waitsMs, verdict) => {
      const fabric = new Fabric({ nodes: { alpha: { eth0: 'A' }, beta: { eth0: 'A' } }, targets: ['10.77.0.254'] });
      const reach = fabric.hosts['alpha']!;
      const perform = fabric.perform.bind(fabric);
      const from = fabric.now;
      fabric.perform = (host, action) => {
        const waits = host === reach && isTargetProbe(action) && fabric.now - from < waitsMs;
        if (!waits) perform(host, action);
      };
      const seen = new Set<string>();
      while (fabric.now - from < 5000) {
        fabric.run(10);
        seen.add(fabric.verdicts()['alpha/eth0']!.replace(/^up .*/, 'up'));
      }
      expect(seen.has('down unreachable')).toBe(verdict !== 'up');
      expect(fabric.verdicts()['alpha/eth0']).toBe(verdict);
    },
  );

  it('no NIC is marked down when a live ping target ignores ICMP echo requests', () => {
    const fabric = settled();
    const perform = fabric.perform.bind(fabric);
    fabric.perform = (host, action) => {
      if (action.kind !== 'send-echo') perform(host, action);
    };
    const seen = new Set<string>();
    for (let i = 0; i < 500; i++) {
      fabric.run(20);
      for (const verdict of Object.values(fabric.verdicts())) seen.add(verdict);
    }
    expect([...seen]).toEqual(['up']);
    expect(shown(fabric, 'eth0')['10.77.0.254']).toMatchObject({ answers: true });
  });

  it('a NIC is not marked down after its address moves away if the switch drops its ARP probes', () => {
    const fabric = new Fabric({ nodes: PAIR, targets: ['10.77.0.254'] });
    fabric.probesBlocked = true;
    fabric.run(5000);
    fabric.move('alpha');
    const seen = new Set<string>();
    for (let i = 0; i < 100; i++) {
      fabric.run(50);
      seen.add(fabric.verdicts()['alpha/eth0']!);
    }
    expect([...seen]).toEqual(['up']);
    expect(shown(fabric, 'eth0')['10.77.0.254']).toMatchObject({ answers: false, note: 'probe-blocked' });
  });

  it('a NIC that could not reach its ping target stays down after its address moves away', () => {
    const fabric = settled({ nodes: { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'B', eth1: 'A' } }, side: 'B' });
    expect(fabric.verdicts()['alpha/eth0']).toBe('up');
    fabric.inflict({ kind: 'trunk' });
    fabric.run(3000);
    expect(fabric.verdicts()['alpha/eth0']).toBe('down unreachable');
    fabric.move('alpha');
    fabric.run(10_000);
    expect(fabric.verdicts()['alpha/eth0']).toBe('down unreachable');
  });

  it('status shows `probe-blocked` when a switch drops ARP probes, and the NIC stays up', () => {
    const fabric = new Fabric({ nodes: PAIR, targets: ['10.77.0.254'] });
    fabric.probesBlocked = true;
    fabric.run(5000);
    expect(shown(fabric, 'eth1')['10.77.0.254']).toEqual({ answers: false, note: 'probe-blocked' });
    expect(fabric.verdicts()['alpha/eth1']).toBe('up');
  });
});
