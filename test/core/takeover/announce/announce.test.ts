import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import type { NodeEnvironment } from '../../../../src/core/environment.js';
import type { NicObservation } from '../../../../src/core/input.js';
import * as announcer from '../../../../src/core/takeover/announce/announce.js';
import * as state from '../../../../src/core/takeover/announce/state.js';
import { decodeArp } from '../../../../src/core/wire/arp.js';
import { decodeEthernet, ETHERTYPE_ARP } from '../../../../src/core/wire/ethernet.js';
import { decodeNdp } from '../../../../src/core/wire/ndp.js';

const V4 = '10.77.0.1';
const V6 = 'fd77::1';
const MACS: Record<string, string> = { eth0: '02:00:00:00:00:01', eth1: '02:00:00:00:00:02' };

function nic(name: string, forwarding = '0'): NicObservation {
  const settings = { 'ipv6/conf/{nic}/forwarding': forwarding };
  return { nic: name, mac: MACS[name] ?? '', settings } as unknown as NicObservation;
}

/**
 * Returns an environment with only the fields that the announcer may read. It has two networks, of which `slow` can have a
 * rate limit.
 */
function makeEnvironment(rate?: number, host = { eth0: nic('eth0'), eth1: nic('eth1') }): NodeEnvironment {
  const nets = [{ name: 'public' }, { name: 'slow', ...(rate === undefined ? {} : { announceRate: rate }) }];
  return { cluster: { nets, nodes: [], packages: [] }, self: { name: 'alpha' }, host } as unknown as NodeEnvironment;
}

interface Sent {
  at: number;
  nic: string;
  address: string;
  mac: string;
  form: 'request' | 'reply' | 'advertisement';
  router?: boolean;
}

function read(at: number, nicName: string, bytes: Uint8Array): Sent {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') throw new Error(frame);
  if (frame.etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(frame.payload);
    if (typeof arp === 'string') throw new Error(arp);
    expect(arp.sha).toBe(frame.source);
    expect(arp.spa).toBe(arp.tpa);
    return { at, nic: nicName, address: arp.spa, mac: arp.sha, form: arp.op };
  }
  const ndp = decodeNdp(frame.payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-advertisement') throw new Error('no advertisement');
  expect(ndp).toMatchObject({ override: true, solicited: false, source: ndp.target });
  return {
    at,
    nic: nicName,
    address: ndp.target,
    mac: ndp.targetLinkLayer ?? '',
    form: 'advertisement',
    router: ndp.router,
  };
}

const always = (): boolean => true;

/** Runs the announcer on its own clock, and wakes it only at the deadlines that it requests. */
class AnnouncerBench {
  readonly state = state.initialAnnouncerState();
  readonly sent: Sent[] = [];
  readonly journal: Action[] = [];
  now = 0;
  stillOurs: announcer.AddressOwnershipPredicate = always;

  constructor(public env: NodeEnvironment = makeEnvironment()) {}

  announce(address: string, nicName = 'eth1', net = 'public'): void {
    announcer.startAnnouncementBurst(this.state, this.now, { net, nic: nicName, address, cause: 'carrier' });
    this.collectFrames();
  }

  collectFrames(): void {
    const out: Action[] = [];
    announcer.sendDueAnnouncements(this.env, this.state, this.now, this.stillOurs, out);
    for (const action of out) {
      if (action.kind === 'send-frame') this.sent.push(read(this.now, action.nic, action.bytes));
      else this.journal.push(action);
    }
  }

  runUntil(end: number): void {
    for (;;) {
      const deadline = announcer.announceDeadline(this.env, this.state);
      if (deadline > end) break;
      expect(deadline).toBeGreaterThanOrEqual(this.now);
      this.now = deadline;
      const before = JSON.stringify(this.state);
      this.collectFrames();
      expect(JSON.stringify(this.state), 'a deadline that came must do something').not.toBe(before);
    }
    this.now = end;
  }
}

describe('an announcement burst', () => {
  test('a burst of address announcements is sent at 0, 0.2, 1.2, 2.3 and 3.4 s', () => {
    expect(announcer.ANNOUNCEMENT_ROUND_OFFSETS_MS).toEqual([0, 200, 1200, 2300, 3400]);
  });

  test('an IPv4 burst sends a gratuitous ARP request and then a reply, five times', () => {
    const bench = new AnnouncerBench();
    bench.announce(V4);
    bench.runUntil(60_000);
    expect(bench.sent).toEqual(
      announcer.ANNOUNCEMENT_ROUND_OFFSETS_MS.flatMap((at) =>
        (['request', 'reply'] as const).map((form) => ({ at, nic: 'eth1', address: V4, mac: MACS['eth1'], form })),
      ),
    );
  });

  test('an IPv6 burst sends a neighbor advertisement with the override flag, five times', () => {
    const bench = new AnnouncerBench();
    bench.announce(V6);
    bench.runUntil(60_000);
    expect(bench.sent).toEqual(
      announcer.ANNOUNCEMENT_ROUND_OFFSETS_MS.map((at) => ({
        at,
        nic: 'eth1',
        address: V6,
        mac: MACS['eth1'],
        form: 'advertisement',
        router: false,
      })),
    );
  });

  test('a host that forwards sets the router flag in its neighbor advertisements (RFC 4861 4.4)', () => {
    const bench = new AnnouncerBench(makeEnvironment(undefined, { eth0: nic('eth0'), eth1: nic('eth1', '1') }));
    bench.announce(V6);
    expect(bench.sent.map((sent) => sent.router)).toEqual([true]);
  });

  test('the announcer requests a wake-up for each round, and none after the last one', () => {
    const bench = new AnnouncerBench();
    expect(announcer.announceDeadline(bench.env, bench.state)).toBe(Infinity);
    bench.announce(V4);
    expect(announcer.announceDeadline(bench.env, bench.state)).toBe(200);
    bench.runUntil(3400);
    expect(announcer.announceDeadline(bench.env, bench.state)).toBe(Infinity);
    expect(bench.state.bursts).toEqual({});
  });

  test('a burst of address announcements that starts late still sends all its repeats at the original intervals', () => {
    const bench = new AnnouncerBench();
    bench.announce(V6);
    bench.now = 5000;
    bench.collectFrames();
    expect(bench.sent.map((sent) => sent.at)).toEqual([0, 5000]);
    bench.runUntil(60_000);
    expect(bench.sent.map((sent) => sent.at)).toEqual([0, 5000, 6000, 7100, 8200]);
  });

  test('each announcement carries the MAC that the NIC has at the time of sending', () => {
    const bench = new AnnouncerBench();
    bench.announce(V4);
    bench.env = makeEnvironment(undefined, { eth0: nic('eth0'), eth1: { ...nic('eth1'), mac: '02:00:00:00:00:99' } });
    bench.runUntil(200);
    expect(bench.sent.map((sent) => sent.mac)).toEqual([
      MACS['eth1'],
      MACS['eth1'],
      '02:00:00:00:00:99',
      '02:00:00:00:00:99',
    ]);
  });

  test('a burst produces one event log entry, at its start', () => {
    const bench = new AnnouncerBench();
    bench.announce(V4);
    bench.runUntil(60_000);
    expect(bench.journal).toEqual([
      {
        kind: 'journal',
        entry: {
          at: 0,
          event: 'announced',
          net: 'public',
          nic: 'eth1',
          address: V4,
          cause: 'carrier',
          evidence: { mac: MACS['eth1'], rounds: 5 },
        },
      },
    ]);
  });

  test("a burst continues after the announcer's state is serialized to JSON and restored", () => {
    const bench = new AnnouncerBench();
    bench.announce(V4);
    const other = new AnnouncerBench();
    Object.assign(other.state, JSON.parse(JSON.stringify(bench.state)));
    other.runUntil(60_000);
    expect(other.sent).toHaveLength(8);
  });
});

describe('checking that the node still owns an announced address', () => {
  test('announcements stop for an address that has moved away, and the drop is counted', () => {
    const bench = new AnnouncerBench();
    bench.announce(V4);
    bench.announce(V6);
    bench.stillOurs = (_nic, address) => address !== V4;
    bench.runUntil(60_000);
    expect(bench.sent.filter((sent) => sent.address === V4)).toHaveLength(2);
    expect(bench.sent.filter((sent) => sent.address === V6)).toHaveLength(5);
    expect(bench.state.dropped).toEqual({ 'announcement-not-ours': 1 });
  });

  test('an address that the node does not own is neither announced nor logged, even in the first round', () => {
    const bench = new AnnouncerBench();
    bench.stillOurs = () => false;
    bench.announce(V4);
    expect(bench.sent).toEqual([]);
    expect(bench.journal).toEqual([]);
    expect(announcer.announceDeadline(bench.env, bench.state)).toBe(Infinity);
  });

  test('ownership is checked with the NIC and the address before each frame', () => {
    const bench = new AnnouncerBench();
    const asked: string[] = [];
    bench.stillOurs = (...question) => asked.push(question.join(' ')) > 0;
    bench.announce(V4);
    bench.runUntil(200);
    expect(asked).toEqual(Array(4).fill('eth1 10.77.0.1'));
  });

  test('no announcement is sent from a NIC that no longer exists', () => {
    const bench = new AnnouncerBench();
    bench.announce(V4);
    bench.env = makeEnvironment(undefined, { eth0: nic('eth0') } as never);
    bench.runUntil(60_000);
    expect(bench.sent).toHaveLength(2);
    expect(bench.state.dropped).toEqual({ 'announcement-nic-missing': 1 });
  });

  test('withdrawing an address stops its announcements at once, without affecting other addresses or networks', () => {
    const bench = new AnnouncerBench();
    bench.announce(V4);
    bench.announce(V6);
    announcer.cancelAnnouncements(bench.state, 'public', V4);
    announcer.cancelAnnouncements(bench.state, 'slow', V6);
    announcer.cancelAnnouncements(bench.state, 'public', '10.77.0.9');
    bench.runUntil(60_000);
    expect(bench.sent.filter((sent) => sent.address === V4)).toHaveLength(2);
    expect(bench.sent.filter((sent) => sent.address === V6)).toHaveLength(5);
  });

  test('when an address moves again, the burst on the new NIC replaces the one on the old NIC', () => {
    const bench = new AnnouncerBench();
    bench.announce(V4, 'eth1');
    bench.now = 100;
    bench.announce(V4, 'eth0');
    bench.runUntil(60_000);
    expect(bench.sent.filter((sent) => sent.nic === 'eth1').map((sent) => sent.at)).toEqual([0, 0]);
    expect(bench.sent.filter((sent) => sent.at >= 100)).toHaveLength(10);
    expect(bench.sent.at(-1)).toMatchObject({ nic: 'eth0', mac: MACS['eth0'] });
    expect(bench.state.dropped).toEqual({ 'announcement-superseded': 1 });
  });
});

describe('announceRate', () => {
  const addresses = Array.from({ length: 4 }, (_, i) => `10.77.0.${i + 1}`);

  test('without announceRate, the first announcements of all addresses are sent at once, with all ARP requests before any reply', () => {
    const bench = new AnnouncerBench();
    for (const address of addresses) {
      announcer.startAnnouncementBurst(bench.state, 0, { net: 'public', nic: 'eth1', address, cause: 'carrier' });
    }
    bench.collectFrames();
    expect(bench.sent.map((sent) => `${sent.form} ${sent.address}`)).toEqual([
      ...addresses.map((address) => `request ${address}`),
      ...addresses.map((address) => `reply ${address}`),
    ]);
  });

  test('announceRate limits the frames per second, and sends first rounds before repeats, oldest first', () => {
    const bench = new AnnouncerBench(makeEnvironment(3));
    for (const address of addresses) {
      announcer.startAnnouncementBurst(bench.state, 0, { net: 'slow', nic: 'eth1', address, cause: 'carrier' });
    }
    bench.collectFrames();
    bench.runUntil(2500);
    expect(bench.sent.map((sent) => `${sent.at} ${sent.form} ${sent.address}`)).toEqual([
      '0 request 10.77.0.1',
      '0 request 10.77.0.2',
      '0 request 10.77.0.3',
      '1000 request 10.77.0.4',
      '1000 reply 10.77.0.1',
      '1000 reply 10.77.0.2',
      '2000 reply 10.77.0.3',
      '2000 reply 10.77.0.4',
      '2000 request 10.77.0.1',
    ]);
  });

  test('the announceRate of one network does not delay another network', () => {
    const bench = new AnnouncerBench(makeEnvironment(1));
    bench.announce('10.78.0.1', 'eth0', 'slow');
    bench.announce(V4, 'eth1', 'public');
    expect(bench.sent.map((sent) => `${sent.form} ${sent.address}`)).toEqual([
      'request 10.78.0.1',
      `request ${V4}`,
      `reply ${V4}`,
    ]);
  });

  test('an announceRate below one frame per second is respected', () => {
    const bench = new AnnouncerBench(makeEnvironment(0.5));
    bench.announce(V6, 'eth1', 'slow');
    bench.runUntil(60_000);
    expect(bench.sent.map((sent) => sent.at)).toEqual([0, 2000, 4000, 6000, 8000]);
  });

  test('the announceRate limit carries over from one burst to the next', () => {
    const bench = new AnnouncerBench(makeEnvironment(1));
    bench.announce(V6, 'eth1', 'slow');
    announcer.cancelAnnouncements(bench.state, 'slow', V6);
    bench.announce('fd77::2', 'eth1', 'slow');
    bench.runUntil(999);
    expect(bench.sent).toHaveLength(1);
    bench.runUntil(1000);
    expect(bench.sent).toHaveLength(2);
  });
});

type Move =
  | { do: 'announce' | 'withdraw' | 'lose'; address: string; nic: string; net: string }
  | { do: 'wait'; ms: number };

const move: fc.Arbitrary<Move> = fc.oneof(
  fc.record({
    do: fc.constantFrom('announce' as const, 'announce' as const, 'withdraw' as const, 'lose' as const),
    address: fc.constantFrom(V4, V6, '10.77.0.2', 'fd77::2', '10.77.0.3'),
    nic: fc.constantFrom('eth0', 'eth1'),
    net: fc.constantFrom('public', 'slow'),
  }),
  fc.record({ do: fc.constant('wait' as const), ms: fc.integer({ min: 0, max: 3000 }) }),
);

test('property: only the NIC that owns an address announces it, and every burst ends', async () => {
  await fc.assert(
    fc.property(fc.array(move, { maxLength: 60 }), fc.integer({ min: 1, max: 6 }), (moves, rate) => {
      const bench = new AnnouncerBench(makeEnvironment(rate));
      /** Maps network and address to the NIC that owns the address. The sent frames are checked against this map. */
      const holder = new Map<string, string>();
      let seen = 0;
      bench.stillOurs = (nicName, address) =>
        ['public', 'slow'].some((net) => holder.get(`${net} ${address}`) === nicName);
      const check = (): void => {
        for (const sent of bench.sent.slice(seen)) {
          expect(bench.stillOurs(sent.nic, sent.address)).toBe(true);
          expect(sent.mac).toBe(MACS[sent.nic]);
        }
        seen = bench.sent.length;
      };
      for (const step of moves) {
        if (step.do === 'wait') {
          const end = bench.now + step.ms;
          bench.runUntil(end);
        } else if (step.do === 'announce') {
          holder.set(`${step.net} ${step.address}`, step.nic);
          bench.announce(step.address, step.nic, step.net);
        } else {
          holder.delete(`${step.net} ${step.address}`);
          if (step.do === 'withdraw') announcer.cancelAnnouncements(bench.state, step.net, step.address);
        }
        check();
      }
      bench.runUntil(bench.now + 120_000);
      check();
      expect(bench.state.bursts).toEqual({});
      expect(Object.keys(bench.state.sentAt)).not.toContain('public');
    }),
  );
});

test('property: no one-second window contains more frames than the announceRate of the network', async () => {
  const slowMove = move.map((step) => (step.do === 'wait' ? step : { ...step, net: 'slow' }));
  await fc.assert(
    fc.property(fc.array(slowMove, { maxLength: 60 }), fc.integer({ min: 1, max: 6 }), (moves, rate) => {
      const bench = new AnnouncerBench(makeEnvironment(rate));
      for (const step of moves) {
        if (step.do === 'wait') bench.runUntil(bench.now + step.ms);
        else if (step.do === 'announce') bench.announce(step.address, step.nic, step.net);
        else announcer.cancelAnnouncements(bench.state, step.net, step.address);
      }
      bench.runUntil(bench.now + 120_000);
      const times = bench.sent.map((sent) => sent.at);
      for (const [i, at] of times.entries()) expect(at - (times[i - rate] ?? -Infinity)).toBeGreaterThanOrEqual(1000);
    }),
  );
});
