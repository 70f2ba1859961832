import { describe, expect, it } from 'vitest';
import * as health from '../../../src/core/health/health.js';
import { failbackHeldUntil } from '../../../src/core/health/interfaces/verdict.js';
import { lightPollIntervalMs } from '../../../src/core/health/poller/poll-schedule.js';
import { makePackage } from '../placement/snapshots.js';
import { DEFAULT_TIMING, Fabric, FAST_TIMING, type FabricOptions } from './fabric.js';

const PAIR = { alpha: { eth0: 'A', eth1: 'B' }, beta: { eth0: 'A', eth1: 'B' } };

/** Returns a network that has reached the steady state, with light polling. */
function settled(options: Partial<FabricOptions> = {}): Fabric {
  const fabric = new Fabric({ nodes: PAIR, ...options });
  fabric.run(10 * (options.timing ?? DEFAULT_TIMING).pollMs);
  return fabric;
}

const alpha = (fabric: Fabric) => fabric.hosts['alpha']!;
const pollingOf = (fabric: Fabric, node = 'alpha') => fabric.hosts[node]!.state.nets['public']!.polling;

describe('NIC polling', () => {
  it('on a healthy network, NIC monitoring sends only one poll frame and one reply per node and interval, and a rare probe', () => {
    const fabric = settled();
    expect(pollingOf(fabric)).toBe('light');
    const before = fabric.sent;
    fabric.run(10 * lightPollIntervalMs(alpha(fabric).env));
    expect(fabric.sent - before).toBe(10 * 2 * 2 + 4 * 3);
    expect(Object.values(fabric.verdicts())).toEqual(['up', 'up', 'up', 'up']);
  });

  it('several networks are polled in the same wake-up, even after one of them polled from all its NICs for a while', () => {
    const eths = { eth0: 'A', eth1: 'B', hb0: 'private:C' };
    const fabric = settled({ nodes: { alpha: eths, beta: eths } });
    fabric.run(70);
    health.startFullRateNicPolling(
      { env: alpha(fabric).env, state: alpha(fabric).state, now: fabric.now, out: [] },
      'private',
    );
    fabric.run(20 * DEFAULT_TIMING.pollMs);
    const { nets } = alpha(fabric).state;
    expect(Object.values(nets).map(({ polling }) => polling)).toEqual(['light', 'light']);
    expect(nets['private']!.pollDueAt).toBe(nets['public']!.pollDueAt);
  });

  it('a node sends its link polls from the first healthy standby NIC in configuration order, or from the primary NIC if there is none', () => {
    const nodes = { alpha: { eth0: 'A', eth1: 'A', eth2: 'A' }, beta: { eth0: 'A' } };
    const fabric = settled({ nodes });
    const poller = () => alpha(fabric).state.nets['public']!.poller;
    expect(poller()).toBe('eth1');
    fabric.cut('alpha/eth1');
    expect(poller()).toBe('eth2');
    fabric.cut('alpha/eth2');
    expect(poller()).toBe('eth0');
    expect(fabric.hosts['beta']!.state.nets['public']!.poller).toBe('eth0');
  });

  it('a node keeps polling from a single NIC when that NIC loses its carrier, because the next NIC takes over before a poll is missed', () => {
    const fabric = settled();
    fabric.cut('alpha/eth1');
    fabric.run(5 * DEFAULT_TIMING.pollMs);
    for (const host of Object.values(fabric.hosts)) expect(host.events('polling').length).toBe(1);
  });

  it('one missed link poll makes every node poll from all its NICs, and later return to polling from one', () => {
    const fabric = settled();
    fabric.card('alpha/eth0').dropIn = true;
    fabric.until(5000, () => pollingOf(fabric) === 'full');
    fabric.run(1);
    expect(pollingOf(fabric, 'beta')).toBe('full');
    expect(fabric.hosts['beta']!.events('polling').at(-1)).toMatchObject({ cause: 'asked' });
    fabric.run(10 * DEFAULT_TIMING.pollMs);
    expect(pollingOf(fabric)).toBe('light');
    expect(pollingOf(fabric, 'beta')).toBe('light');
  });

  it("an operator's `poll-now` request makes all NICs on the network send link polls", () => {
    const fabric = settled();
    alpha(fabric).state.dropped = {};
    const out: Parameters<typeof health.handleInput>[0]['out'] = [];
    const request = { ask: 'poll-now', net: 'public' } as const;
    health.handleInput(
      { env: alpha(fabric).env, state: alpha(fabric).state, now: fabric.now, out },
      { kind: 'operator-asked', id: 7, request },
    );
    expect(out).toContainEqual(expect.objectContaining({ kind: 'answer-operator', id: 7 }));
    fabric.run(DEFAULT_TIMING.pollMs);
    expect(alpha(fabric).state.nets['public']!.polling).toBe('full');
    const seen = health.status(alpha(fabric).env, alpha(fabric).state, fabric.now);
    expect(seen.nets[0]!.hearing.length).toBe(12);
  });

  it('the health state can be serialized to JSON during fault detection and continue with the same result', () => {
    const fabric = settled();
    fabric.card('alpha/eth0').dropIn = true;
    fabric.run(300);
    const host = alpha(fabric);
    expect(JSON.parse(JSON.stringify(host.state))).toEqual(host.state);
    host.state = JSON.parse(JSON.stringify(host.state)) as health.HealthState;
    fabric.run(300);
    expect(host.verdict('eth0')).toBe('down deaf');
  });
});

describe('how quickly a failed NIC is marked down', () => {
  it.each([
    ['default', DEFAULT_TIMING, 450],
    ['fast', FAST_TIMING, 45],
  ])(
    'with the %s timing profile, a NIC that drops incoming, outgoing or all frames is marked down within the time bound',
    { tags: 'release' },
    (_, timing, boundMs) => {
      for (const [dropIn, dropOut] of [
        [true, false],
        [false, true],
        [true, true],
      ] as const) {
        for (const nic of ['eth0', 'eth1']) {
          for (let phase = 0; phase < 8; phase++) {
            const fabric = settled({ timing });
            fabric.run((phase * timing.pollMs) / 8);
            Object.assign(fabric.card(`alpha/${nic}`), { dropIn, dropOut });
            const tookMs = fabric.until(10 * timing.pollMs, () => alpha(fabric).verdict(nic).startsWith('down'));
            expect(tookMs).toBeLessThanOrEqual(boundMs);
          }
        }
      }
    },
  );

  it('a NIC that loses carrier, is set admin down or disappears is marked down immediately, without polling from all NICs', () => {
    const fabric = settled();
    fabric.cut('alpha/eth0');
    expect(alpha(fabric).verdict('eth0')).toBe('down carrier');
    alpha(fabric).handleInput({ kind: 'carrier-changed', nic: 'eth1', state: 'admin' });
    expect(alpha(fabric).verdict('eth1')).toBe('down admin');
    delete alpha(fabric).host['eth0'];
    alpha(fabric).handleInput({ kind: 'host-observed', nics: [], missing: ['eth0'] });
    expect(alpha(fabric).verdict('eth0')).toBe('down missing');
    expect(pollingOf(fabric)).toBe('light');
  });

  it('a stale host observation that still shows carrier does not override a carrier loss found by the carrier poll', () => {
    const fabric = settled();
    alpha(fabric).handleInput({ kind: 'carrier-changed', nic: 'eth0', state: 'down' });
    alpha(fabric).observe(fabric.card('alpha/eth0'));
    expect(alpha(fabric).verdict('eth0')).toBe('down carrier');
  });

  it('a stale host observation that still shows the NIC down does not override a recovery found by the carrier poll', () => {
    const fabric = settled();
    const card = fabric.card('alpha/eth0');
    for (const stale of [{ carrier: false }, { admin: false }]) {
      const observed = { ...fabric.observation(card), ...stale };
      alpha(fabric).handleInput({
        kind: 'host-observed',
        nics: [(alpha(fabric).host['eth0'] = observed)],
        missing: [],
      });
      expect(alpha(fabric).verdict('eth0')).toMatch(/^down/);
      fabric.reconnect('alpha/eth0');
      expect(alpha(fabric).verdict('eth0')).toBe('suspect waiting');
      const other = { ...observed, addresses: [] };
      alpha(fabric).handleInput({ kind: 'host-observed', nics: [(alpha(fabric).host['eth0'] = other)], missing: [] });
      expect(alpha(fabric).verdict('eth0')).toBe('suspect waiting');
      // A state that an observation shows for the first time does count as a change.
      alpha(fabric).observe(card);
    }
    card.carrier = false;
    alpha(fabric).observe(card);
    expect(alpha(fabric).verdict('eth0')).toBe('down carrier');
  });
});

describe('a healthy NIC is never marked down (S10)', () => {
  const never = (fabric: Fabric, polls: number): void => {
    const entries = () => Object.values(fabric.hosts).flatMap((host) => host.events('nic-health'));
    const before = entries().length;
    fabric.run(polls * fabric.cluster.timing.pollMs);
    expect(
      entries()
        .slice(before)
        .filter(({ to }) => to?.startsWith('down')),
    ).toEqual([]);
  };

  it.each([
    ['30 % loss on every cable', (it: Fabric) => (it.loss = 0.3)],
    ['30 % loss on one cable', (it: Fabric) => (it.card('alpha/eth0').loss = 0.3)],
    [
      '20 % loss, duplication, reordering by 100 ms of jitter',
      (it: Fabric) => Object.assign(it, { loss: 0.2, duplicate: 0.1, jitterMs: 100 }),
    ],
  ])('no NIC is marked down under %s, either at the onset or minutes later', { tags: 'release' }, (_, spoil) => {
    for (let seed = 1; seed <= 12; seed++) {
      const fabric = settled({ seed, timing: seed % 2 === 0 ? FAST_TIMING : DEFAULT_TIMING });
      spoil(fabric);
      never(fabric, seed === 1 ? 900 : 30);
    }
  });

  it('no NIC is marked down under 30 % loss when a ping target is configured', { tags: 'release' }, () => {
    for (let seed = 1; seed <= 6; seed++) {
      const fabric = settled({ seed, targets: ['10.77.0.254'] });
      fabric.loss = 0.3;
      never(fabric, 100);
    }
  });

  it('a NIC that fails on a lossy network is still detected, but later', { tags: 'release' }, () => {
    const fabric = settled();
    fabric.loss = 0.1;
    fabric.run(100 * DEFAULT_TIMING.pollMs);
    Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
    const tookMs = fabric.until(20_000, () => alpha(fabric).verdict('eth0') === 'down silent');
    expect(tookMs).toBeLessThan(3000);
  });

  it('no NIC is marked down because of silence while the daemon itself was stalled', () => {
    const fabric = settled();
    const host = alpha(fabric);
    host.stopped = true;
    fabric.run(2000);
    host.stopped = false;
    host.handleInput({ kind: 'stalled', forMs: 2000 });
    host.handleInput({ kind: 'woke' });
    fabric.run(2000);
    expect(host.events('nic-health').filter(({ at }) => at > 3000)).toEqual([]);
  });
});

describe('recovery of a NIC that could not transmit', () => {
  it("a NIC that could receive but not transmit is marked up again from its peers' reports, even while only one NIC per node sends polls", () => {
    const nodes = { alpha: { eth0: 'A' }, beta: { eth0: 'A' }, gamma: { eth0: 'A' } };
    const fabric = settled({ nodes });
    fabric.card('alpha/eth0').dropOut = true;
    fabric.run(30 * DEFAULT_TIMING.pollMs);
    expect(alpha(fabric).verdict('eth0')).toBe('down mute');
    fabric.until(30_000, () => ['alpha', 'beta', 'gamma'].every((node) => pollingOf(fabric, node) === 'light'));
    fabric.run(20 * DEFAULT_TIMING.pollMs);
    fabric.card('alpha/eth0').dropOut = false;
    fabric.run(10_000);
    expect(Object.values(fabric.verdicts())).toEqual(['up', 'up', 'up']);
  });
});

describe('failureDetection', () => {
  it.each([
    [false, true, 'up mute'],
    [true, false, 'up deaf'],
    [true, true, 'down silent'],
  ])(
    'with failureDetection `inout`, a NIC with inbound loss %s and outbound loss %s is reported as "%s"',
    (dropIn, dropOut, verdict) => {
      const fabric = settled({ net: { failureDetection: 'inout' } });
      fabric.readCounters();
      Object.assign(fabric.card('alpha/eth0'), { dropIn, dropOut });
      fabric.run(1500);
      expect(alpha(fabric).verdict('eth0')).toBe(verdict);
    },
  );

  it('with failureDetection `inout`, a NIC that fails under traffic is marked down regardless of when its counters were last read', () => {
    for (let phase = 0; phase < 1; phase += 0.1) {
      const fabric = settled({ net: { failureDetection: 'inout' } });
      let rxPackets = 1000;
      const read = (packets: number): void => {
        rxPackets += packets;
        alpha(fabric).handleInput({
          kind: 'counters-read',
          counters: [{ nic: 'eth0', rxPackets, txPackets: 0, rxLinkLocal: 0 }],
        });
      };
      read(1);
      fabric.run(phase * DEFAULT_TIMING.pollMs);
      Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
      fabric.run(0.95 * DEFAULT_TIMING.pollMs);
      read(1);
      for (let i = 0; i < 30; i++) {
        fabric.run(DEFAULT_TIMING.pollMs);
        read(0);
      }
      expect([phase, alpha(fabric).verdict('eth0')]).toEqual([phase, 'down silent']);
    }
  });

  it.each([
    ['is not marked down while other traffic arrives', true, 'up silent'],
    ['is marked down when other traffic stops too', false, 'down silent'],
  ])(
    'with failureDetection `inout`, a NIC that misses polls and whose packet counters update only once a second %s',
    (_, traffic, verdict) => {
      for (let phase = 0; phase < 1000; phase += 130) {
        const fabric = settled({ net: { failureDetection: 'inout' } });
        const card = fabric.card('alpha/eth0');
        let foreign = 0;
        let shown = 0;
        const run = (forMs: number, comes: boolean): string[] => {
          const verdicts: string[] = [];
          for (let ms = 0; ms < forMs; ms += DEFAULT_TIMING.pollMs) {
            const before = Math.floor((fabric.now + phase) / 1000);
            fabric.run(DEFAULT_TIMING.pollMs);
            if (comes) foreign += 7;
            if (Math.floor((fabric.now + phase) / 1000) > before) shown = card.rxPackets + foreign;
            const counters = [{ nic: 'eth0', rxPackets: shown, txPackets: 0, rxLinkLocal: 0 }];
            alpha(fabric).handleInput({ kind: 'counters-read', counters });
            verdicts.push(alpha(fabric).verdict('eth0'));
          }
          return verdicts;
        };
        run(4000, true);
        Object.assign(card, { dropIn: true, dropOut: true });
        const verdicts = run(6000, traffic);
        expect([phase, verdicts.at(-1)]).toEqual([phase, verdict]);
        if (traffic) expect(verdicts).not.toContain('down silent');
      }
    },
  );

  it('with failureDetection `inout`, a NIC whose receive counter advances is not marked down, unless only link-local multicast arrives', () => {
    for (const [rxLinkLocal, verdict] of [
      [0, 'up silent'],
      [1, 'down silent'],
    ] as const) {
      const fabric = settled({ net: { failureDetection: 'inout' } });
      Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
      for (let i = 1; i < 60; i++) {
        const counters = [{ nic: 'eth0', rxPackets: 1000 + i, txPackets: 0, rxLinkLocal: rxLinkLocal * i }];
        alpha(fabric).handleInput({ kind: 'counters-read', counters });
        fabric.run(25);
      }
      expect(alpha(fabric).verdict('eth0')).toBe(verdict);
    }
  });
});

describe('NIC recovery', () => {
  it('a reconnected NIC is marked up only after it has received frames for upDelay', () => {
    const fabric = settled();
    fabric.cut('alpha/eth0');
    fabric.run(1000);
    const card = fabric.card('alpha/eth0');
    Object.assign(card, { dropIn: true, dropOut: true });
    fabric.reconnect('alpha/eth0');
    // This simulates a spanning tree port that is not forwarding yet.
    fabric.run(30_000);
    expect(alpha(fabric).verdict('eth0')).toBe('suspect waiting');
    Object.assign(card, { dropIn: false, dropOut: false });
    const tookMs = fabric.until(20_000, () => alpha(fabric).verdict('eth0') === 'up');
    expect(tookMs).toBeGreaterThanOrEqual(5000);
    expect(tookMs).toBeLessThan(6000);
  });

  it.each(['waiting', 'up'])(
    'upDelay restarts when the carrier is lost and restored between two polls while the NIC is %s',
    (was) => {
      const fabric = settled();
      if (was === 'waiting') {
        fabric.cut('alpha/eth0');
        fabric.run(1000);
        fabric.reconnect('alpha/eth0');
        fabric.run(4000);
      }
      alpha(fabric).handleInput({ kind: 'carrier-changed', nic: 'eth0', state: 'blinked' });
      expect(alpha(fabric).verdict('eth0')).toBe('suspect waiting');
      const tookMs = fabric.until(20_000, () => alpha(fabric).verdict('eth0') === 'up');
      expect(tookMs).toBeGreaterThanOrEqual(5000);
      expect(tookMs).toBeLessThan(6000);
    },
  );

  it('the recovery of a NIC is detected without any carrier change', () => {
    for (const fault of [{ dropOut: true }, { dropIn: true }, { dropIn: true, dropOut: true }]) {
      const fabric = settled();
      Object.assign(fabric.card('alpha/eth0'), fault);
      fabric.run(3000);
      expect(alpha(fabric).verdict('eth0')).toMatch(/^down/);
      Object.assign(fabric.card('alpha/eth0'), { dropIn: false, dropOut: false });
      fabric.run(8000);
      expect(alpha(fabric).verdict('eth0')).toBe('up');
    }
  });

  it('the traffic beyond a cut trunk blames neither of two NICs that lose each other', () => {
    const fabric = settled();
    fabric.trunk = false;
    fabric.run(3000);
    Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
    fabric.run(2000);
    expect(fabric.verdicts()).toMatchObject({ 'alpha/eth0': 'up isolated', 'beta/eth0': 'up isolated' });
  });

  it('NIC failures are still detected while a trunk is cut, and repairing the trunk clears the split', () => {
    const cables = { eth0: 'A', eth1: 'B' };
    const fabric = settled({ nodes: { alpha: cables, beta: cables, gamma: cables } });
    fabric.trunk = false;
    fabric.run(3000);
    expect(Object.values(fabric.verdicts())).toEqual(Array(6).fill('up split'));
    Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
    fabric.run(2000);
    expect(alpha(fabric).verdict('eth0')).toBe('down silent');
    fabric.trunk = true;
    Object.assign(fabric.card('alpha/eth0'), { dropIn: false, dropOut: false });
    fabric.run(8000);
    expect(Object.values(fabric.verdicts())).toEqual(Array(6).fill('up'));
    expect(pollingOf(fabric)).toBe('light');
  });

  it('a reconnected NIC that is alone on its network is marked up, as unverified, after upDelay', () => {
    const fabric = settled({ nodes: { alpha: { eth0: 'A' } } });
    expect(alpha(fabric).verdict('eth0')).toBe('up unproven');
    fabric.cut('alpha/eth0');
    fabric.reconnect('alpha/eth0');
    fabric.run(5500);
    expect(alpha(fabric).verdict('eth0')).toBe('up unproven');
  });

  it('a reconnected NIC that is alone on its network is marked up and verified if a ping target answers', () => {
    const fabric = settled({ nodes: { alpha: { eth0: 'A' } }, targets: ['10.77.0.254'] });
    fabric.cut('alpha/eth0');
    fabric.reconnect('alpha/eth0');
    fabric.run(5500);
    expect(alpha(fabric).verdict('eth0')).toBe('up');
  });
});

describe("a network that drops baton's poll frames", () => {
  it('a reconnected NIC is marked up after upDelay even if the network drops all poll frames', () => {
    const fabric = new Fabric({ nodes: PAIR });
    fabric.perform = (host, action) => {
      if (action.kind === 'journal') host.journal.push(action.entry);
    };
    fabric.run(2000);
    fabric.cut('alpha/eth0');
    fabric.run(1000);
    fabric.reconnect('alpha/eth0');
    fabric.run(5500);
    expect(alpha(fabric).verdict('eth0')).toBe('up unproven');
  });
});

describe('NIC flapping', () => {
  it('no additional flap is counted while a reconnected switch port is not forwarding yet', () => {
    const fabric = settled({ targets: ['10.77.0.254'] });
    fabric.cut('alpha/eth0');
    fabric.run(500);
    Object.assign(fabric.card('alpha/eth0'), { dropIn: true, dropOut: true });
    fabric.reconnect('alpha/eth0');
    fabric.run(10_000);
    expect(alpha(fabric).verdict('eth0')).toMatch(/^down /);
    expect(alpha(fabric).state.nics['eth0']!.downs).toHaveLength(1);
  });

  it('a NIC that flaps more than flapMax times is held back, twice as long each time, with an alarm that later clears', () => {
    const fabric = settled({ net: { flapMax: 3, flapWindowMs: 60_000, upDelayMs: 100 } });
    const host = alpha(fabric);
    const flap = (): number => {
      fabric.cut('alpha/eth0');
      fabric.run(500);
      fabric.reconnect('alpha/eth0');
      fabric.run(1500);
      expect(host.verdict('eth0')).toBe('up');
      return failbackHeldUntil(health.nicVerdict(host.state, 'eth0')) - fabric.now;
    };
    expect([flap(), flap(), flap()].every((holdMs) => holdMs < 0)).toBe(true);
    expect(flap()).toBeGreaterThan(50_000);
    flap();
    expect(host.state.nics['eth0']!.verdict.flap!.times).toBe(2);
    expect(health.status(host.env, host.state, fabric.now).avoided).toMatchObject([
      { cause: 'flapping', nic: 'eth0', ends: 'time', times: 2 },
    ]);
    expect(Object.values(host.state.alarms)).toMatchObject([{ what: 'flapping' }]);
    fabric.run(130_000);
    expect(Object.values(host.state.alarms)).toEqual([]);
    expect(host.events('alarm-cleared').length).toBe(1);
  });
});

describe('cabling errors', () => {
  it('a cabling event names both ends and is logged once, and the alarm clears when the networks are separated again', () => {
    const nodes = { alpha: { eth0: 'A', hb0: 'private:A' }, beta: { eth0: 'A', hb0: 'private:C' } };
    const fabric = new Fabric({ nodes });
    fabric.trunk = false;
    fabric.run(3000);
    const host = alpha(fabric);
    const seen = host.events('cabling').filter(({ nic }) => nic === 'hb0');
    expect(seen.map(({ evidence }) => evidence)).toContainEqual({
      here: 'alpha/hb0',
      net: 'private',
      there: 'beta/eth0',
      thereNet: 'public',
    });
    expect(new Set(seen.map(({ evidence }) => evidence!['there'])).size).toBe(seen.length);
    expect(Object.keys(host.state.nics['hb0']!.hears)).toEqual([]);
    fabric.card('alpha/hb0').switch = 'C';
    fabric.run(10_000);
    expect(Object.values(host.state.alarms).filter(({ what }) => what === 'cabling')).toEqual([]);
  });
});

describe('readiness of a standby NIC', () => {
  it('a standby NIC that is currently active stays ready when it has autoconfigured addresses', () => {
    const fabric = settled();
    const host = alpha(fabric);
    const [eth0, eth1] = [host.host['eth0']!, host.host['eth1']!];
    const learnt = { family: 6 as const, local: 'fd77::1', prefixLength: 64, scope: 0, flags: 0 };
    eth1.addresses = [...eth1.addresses, ...eth0.addresses.filter(({ family }) => family === 4), learnt];
    eth0.addresses = [];
    host.handleInput({ kind: 'host-observed', nics: [eth0, eth1], missing: [] });
    const shown = health.status(host.env, host.state, fabric.now).nics.find(({ name }) => name === 'eth1');
    expect(shown!.ready).toEqual({ ok: true, faults: [], why: [] });
  });

  it('a standby NIC stays ready while a virtual IP is still on it during a failback', () => {
    const host = alpha(settled());
    const web = makePackage('web');
    const [local] = web.resources.flatMap((it) => (it.kind === 'address' ? [it.address.address] : []));
    Object.assign(host.env, { cluster: { ...host.env.cluster, packages: [web] } });
    host.host['eth1']!.addresses.push({ family: 4, local: local!, prefixLength: 24, scope: 0, flags: 0 });
    host.handleInput({ kind: 'host-observed', nics: [host.host['eth1']!], missing: [] });
    expect(host.events('readiness')).toEqual([]);
  });

  it.each([
    ['its MTU is 9000 instead of 1500', { mtu: 9000 }],
    ['its link type is 772 instead of 1', { linkType: 772 }],
    ['it is a member of br0', { master: 'br0' }],
    [
      'it has an unexpected address (192.0.2.1)',
      { addresses: [{ family: 4 as const, local: '192.0.2.1', prefixLength: 24, scope: 0, flags: 0 }] },
    ],
  ])('a standby NIC is reported as not ready with the reason "%s" until that is fixed', (why, change) => {
    const fabric = settled();
    const host = alpha(fabric);
    Object.assign(host.host['eth1']!, change);
    host.handleInput({ kind: 'host-observed', nics: [host.host['eth1']!], missing: [] });
    const shown = health.status(host.env, host.state, fabric.now).nics.find(({ name }) => name === 'eth1');
    expect(shown!.ready).toMatchObject({ ok: false, why: [why] });
    expect(host.events('readiness')).toMatchObject([{ from: 'ready', to: why }]);
    host.observe(fabric.card('alpha/eth1'));
    expect(Object.values(host.state.alarms)).toEqual([]);
  });

  it('a standby NIC needs IPv6 to be ready only if its network uses IPv6', () => {
    const fabric = settled({ withoutLinkLocal: true });
    const host = alpha(fabric);
    const why = () => host.state.nics['eth1']!.readiness;
    expect(why()).toEqual([]);
    const global = { family: 6 as const, local: 'fd77::1', prefixLength: 64, scope: 0, flags: 0 };
    host.host['eth0']!.addresses.push(global);
    host.handleInput({ kind: 'host-observed', nics: [host.host['eth0']!], missing: [] });
    expect(why()).toEqual([{ code: 'no-link-local' }]);
    host.host['eth1']!.settings = { 'ipv6/conf/eth1/disable_ipv6': '1' };
    host.handleInput({ kind: 'host-observed', nics: [host.host['eth1']!], missing: [] });
    expect(why()).toEqual([{ code: 'ipv6-disabled' }]);
  });

  it('a standby NIC is not ready while it is down, and is ready again after it recovers', () => {
    const fabric = settled();
    fabric.cut('alpha/eth1');
    expect(alpha(fabric).state.nics['eth1']!.readiness).toEqual([
      { code: 'health', health: 'down', reason: 'carrier' },
    ]);
    fabric.reconnect('alpha/eth1');
    fabric.run(7000);
    expect(alpha(fabric).state.nics['eth1']!.readiness).toEqual([]);
  });

  it("a standby NIC stays ready after the node's own addresses have failed over to it", () => {
    const fabric = settled();
    const host = alpha(fabric);
    host.host['eth1']!.addresses.push(...host.host['eth0']!.addresses.filter(({ family }) => family === 4));
    host.handleInput({ kind: 'host-observed', nics: [host.host['eth1']!], missing: [] });
    expect(host.state.nics['eth1']!.readiness).toEqual([]);
  });
});
