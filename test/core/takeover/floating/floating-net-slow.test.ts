/**
 * Tests how a node learns from the network about its virtual IPs: verification by peers, and conflicts with
 * other nodes or hosts.
 */

import { describe, expect, it } from 'vitest';
import {
  decodeProbeRequest,
  decodeProbeResult,
  encodeProbeRequest,
  encodeProbeResult,
  PROBE_ADDRESSES_MAX,
} from '../../../../src/core/wire/address-probe.js';
import { arpReply, arpRequest, gratuitousArpRequest } from '../../../../src/core/wire/arp.js';
import { neighborProbeFrame, unsolicitedAdvertisement } from '../../../../src/core/wire/ndp.js';
import { PART_KIND } from '../../../../src/core/wire/part.js';
import { FloatingBench, packageWithAddresses, FLOATING_V4, FLOATING_V6 } from './floating-bench.js';

const OWN = '02:00:00:00:00:02';
const BETA = '02:00:00:00:00:bb';
const FOREIGN_MAC = '02:00:00:00:00:ee';

function running(options = {}): FloatingBench {
  const bench = new FloatingBench(options).start();
  bench.grant({ web: 5 });
  bench.pass(5000);
  bench.frames.length = 0;
  return bench;
}

function receiveFrame(bench: FloatingBench, bytes: Uint8Array, nic = 'eth0'): void {
  bench.handleInput({ kind: 'frame-received', nic, bytes });
}

function receiveHeartbeatPart(bench: FloatingBench, kind: number, bytes: Uint8Array): void {
  bench.env.heard.push({ node: 'beta', incarnation: 'ab', sequence: 1, parts: [{ kind, bytes }] });
  bench.handleInput({ kind: 'datagram-received', nic: 'hb0', to: '', from: '', bytes: new Uint8Array() });
  bench.env.heard.length = 0;
}

/** Delivers beta's result for the latest verification request, with the MACs that answered its probes. */
function answer(bench: FloatingBench, ...seen: { address: string; mac: string }[]): void {
  const asked = decodeProbeRequest(bench.sentToPeers.at(-1)!.part.bytes)!;
  receiveHeartbeatPart(bench, PART_KIND.probeResult, encodeProbeResult({ token: asked.token, macs: [BETA], seen }));
}

describe('verification of announcements by peers', () => {
  it('the active node asks its peers to verify an announcement at once, and logs the confirmation when they see its MAC', () => {
    const bench = new FloatingBench().start();
    bench.peers = ['beta'];
    bench.grant({ web: 5 });
    expect(bench.sentToPeers.map(({ node, part }) => [node, part.kind])).toEqual([['beta', PART_KIND.inquiry]]);
    expect(decodeProbeRequest(bench.sentToPeers[0]!.part.bytes)).toEqual({
      token: 1,
      macs: [OWN, '02:00:00:00:00:03'],
      addresses: [FLOATING_V4, FLOATING_V6],
    });
    bench.now += 7;
    answer(bench, { address: FLOATING_V4, mac: OWN }, { address: FLOATING_V6, mac: OWN });
    expect(bench.journal.filter((x) => x.event === 'announce-confirmed')).toMatchObject([
      { package: 'web', evidence: { by: 'beta', addresses: 2, lastMs: 7, tries: 1 } },
    ]);
    bench.pass(20_000);
    expect(bench.sentToPeers).toHaveLength(1);
  });

  it('a package runs without having its virtual IP verified by a peer if no peer shares its network', () => {
    const bench = running();
    expect(bench.sentToPeers).toEqual([]);
    expect(bench.job().state).toBe('running');
    expect(bench.state.alarms).toEqual({});
  });

  it('an unanswered verification is retried with a new announcement, and raises an alarm that clears on confirmation', () => {
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', FLOATING_V4)] }).start();
    bench.peers = ['beta'];
    bench.grant({ web: 5 });
    bench.pass(499);
    expect(bench.sentToPeers).toHaveLength(1);
    const before = bench.frames.length;
    bench.pass(1);
    expect(bench.sentToPeers).toHaveLength(2);
    expect(bench.frames.length).toBeGreaterThan(before);
    bench.pass(1500);
    expect(Object.values(bench.state.alarms).map(({ what }) => what)).toEqual(['announce-unconfirmed']);
    expect(Object.values(bench.state.alarms)[0]!.text).toContain('did not report whether they can reach it');
    bench.pass(4600);
    answer(bench, { address: FLOATING_V4, mac: OWN });
    expect(bench.state.alarms).toEqual({});
    expect(bench.events('announce-confirmed')).toHaveLength(1);
  });

  it('the alarm text mentions it when a peer reports that no host answers for the address', () => {
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', FLOATING_V4)] }).start();
    bench.peers = ['beta'];
    bench.grant({ web: 5 });
    for (let tries = 0; tries < 3; tries++) {
      answer(bench);
      bench.pass(500);
    }
    expect(Object.values(bench.state.alarms)[0]!.text).toContain('the other nodes report that no host answers for it');
  });

  it(
    'if verification never succeeds, as when a switch drops probes, announcements back off instead of flooding the network',
    { tags: 'release' },
    () => {
      const many = Array.from({ length: 20 }, (_, i) => `10.77.1.${i}`);
      const bench = new FloatingBench({ packages: [packageWithAddresses('web', ...many)] }).start();
      bench.peers = ['beta'];
      bench.grant({ web: 5 });
      bench.pass(300_000);
      bench.frames.length = 0;
      bench.journal.length = 0;
      bench.pass(300_000);
      expect(bench.events('announced')).toEqual([]);
      // Each address is announced in two forms: once a minute by the retry, and twice a minute by the refresh.
      expect(bench.frames.length).toBeLessThanOrEqual(20 * 2 * 5 * (1 + 2));
    },
  );

  it('if a peer sees another MAC for the address, the node announces it again at once and repeats the verification', () => {
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', FLOATING_V4)] }).start();
    bench.peers = ['beta'];
    bench.grant({ web: 5 });
    const before = bench.frames.length;
    answer(bench, { address: FLOATING_V4, mac: BETA });
    expect(bench.frames.length).toBeGreaterThan(before);
    expect(bench.events('rival')).toEqual(['rival other-node']);
    expect(bench.events('announce-confirmed')).toEqual([]);
    bench.pass(600);
    answer(bench, { address: FLOATING_V4, mac: OWN });
    expect(bench.events('announce-confirmed')).toHaveLength(1);
  });

  it('a large number of addresses is verified in batches, one request at a time', { tags: 'release' }, () => {
    const many = Array.from({ length: 100 }, (_, i) => `10.77.1.${i}`);
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', ...many)] }).start();
    bench.peers = ['beta', 'gamma', 'delta'];
    bench.grant({ web: 5 });
    for (let rounds = 1; rounds <= 4; rounds++) {
      expect(bench.sentToPeers).toHaveLength(2 * rounds);
      const { addresses } = decodeProbeRequest(bench.sentToPeers.at(-1)!.part.bytes)!;
      expect(addresses.length).toBeLessThanOrEqual(PROBE_ADDRESSES_MAX);
      answer(bench, ...addresses.map((address) => ({ address, mac: OWN })));
    }
    expect(bench.events('announce-confirmed')).toHaveLength(1);
  });

  it(
    'with announceRate, verification asks one peer about a few addresses at a time, because the active node must answer every probe',
    { tags: 'release' },
    () => {
      const many = Array.from({ length: 100 }, (_, i) => `10.77.1.${i}`);
      const bench = new FloatingBench({ packages: [packageWithAddresses('web', ...many)], announceRate: 10 }).start();
      bench.peers = ['beta', 'gamma', 'delta'];
      bench.grant({ web: 5 });
      bench.pass(4999);
      const asked = bench.sentToPeers.map(({ part }) => decodeProbeRequest(part.bytes)!.addresses.length);
      expect(asked.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(5 * (10 / 3) + 3);
      expect(asked.length).toBeGreaterThan(3);
    },
  );

  it('the alarm for an unconfirmed announcement clears when the package stops', () => {
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', FLOATING_V4)] }).start();
    bench.peers = ['beta'];
    bench.grant({ web: 5 });
    bench.pass(3000);
    expect(Object.keys(bench.state.alarms)).toHaveLength(1);
    bench.halt();
    bench.pass(1000);
    expect(bench.state.alarms).toEqual({});
  });

  it('a peer that is asked to verify addresses probes them and reports every MAC that answered', () => {
    const bench = new FloatingBench().start();
    receiveHeartbeatPart(
      bench,
      PART_KIND.inquiry,
      encodeProbeRequest({ token: 9, macs: [BETA], addresses: [FLOATING_V4, FLOATING_V6] }),
    );
    expect(bench.probes.map(({ address, nic }) => [nic, address])).toEqual([
      ['eth0', FLOATING_V4],
      ['eth0', FLOATING_V6],
    ]);
    receiveFrame(bench, arpReply(BETA, FLOATING_V4, OWN, '0.0.0.0'));
    receiveFrame(bench, arpReply(FOREIGN_MAC, FLOATING_V4, OWN, '0.0.0.0'));
    receiveFrame(bench, unsolicitedAdvertisement(BETA, FLOATING_V6, false));
    bench.pass(10);
    expect(decodeProbeResult(bench.sentToPeers[0]!.part.bytes)).toEqual({
      token: 9,
      macs: [OWN, '02:00:00:00:00:03'],
      seen: [
        { address: FLOATING_V4, mac: BETA },
        { address: FLOATING_V4, mac: FOREIGN_MAC },
        { address: FLOATING_V6, mac: BETA },
      ],
    });
  });

  it('a peer that is asked to verify an address also reports when nobody answered', () => {
    const bench = new FloatingBench().start();
    receiveHeartbeatPart(
      bench,
      PART_KIND.inquiry,
      encodeProbeRequest({ token: 9, macs: [], addresses: [FLOATING_V4] }),
    );
    bench.pass(200);
    expect(decodeProbeResult(bench.sentToPeers[0]!.part.bytes)).toMatchObject({ token: 9, seen: [] });
  });

  it('malformed verification messages and unknown addresses are dropped and counted by reason', () => {
    const bench = new FloatingBench().start();
    receiveHeartbeatPart(bench, PART_KIND.inquiry, Uint8Array.of(1, 2, 3));
    receiveHeartbeatPart(bench, PART_KIND.probeResult, new Uint8Array(0));
    receiveHeartbeatPart(bench, PART_KIND.inquiry, encodeProbeRequest({ token: 9, macs: [], addresses: ['10.9.9.9'] }));
    expect(bench.state.dropped).toMatchObject({
      'inquiry-damaged': 1,
      'sighting-damaged': 1,
      'inquiry-foreign-address': 1,
    });
    expect(bench.probes).toEqual([]);
  });

  it('a peer that verifies addresses sends no more probes than announceRate allows', () => {
    const many = Array.from({ length: 30 }, (_, i) => `10.77.1.${i}`);
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', ...many)], announceRate: 10 }).start();
    receiveHeartbeatPart(bench, PART_KIND.inquiry, encodeProbeRequest({ token: 9, macs: [], addresses: many }));
    expect(bench.probes).toHaveLength(10);
  });
});

describe('address conflicts', () => {
  it('a claim on the address by another cluster node is logged and answered at once, at most once per second', () => {
    const bench = running();
    for (let i = 0; i < 10; i++) receiveFrame(bench, gratuitousArpRequest(BETA, FLOATING_V4));
    expect(bench.events('rival')).toEqual(['rival other-node']);
    expect(bench.frames.map(({ address }) => address)).toEqual([FLOATING_V4, FLOATING_V4]);
    expect(bench.state.alarms).toEqual({});
  });

  it('an answer from another interface of this host is no conflict, for as long as the host has that interface', () => {
    const bench = running();
    const reply = arpReply(FOREIGN_MAC, FLOATING_V4, OWN, '0.0.0.0');
    bench.handleInput({ kind: 'host-observed', nics: [], missing: [], otherMacs: [FOREIGN_MAC] });
    bench.observe();
    receiveFrame(bench, reply);
    expect(bench.state.alarms).toEqual({});
    bench.handleInput({ kind: 'host-observed', nics: [], missing: [], otherMacs: [] });
    receiveFrame(bench, reply);
    expect(Object.values(bench.state.alarms)).toMatchObject([{ what: 'address-conflict' }]);
  });

  it.each([
    ['a port of the bond confirms the announcement', [{ nic: 'eth7', state: 'active' as const }], 1],
    ['an unrelated interface of this host does not confirm the announcement', undefined, 0],
  ])('an answer from %s, and is no conflict', (_, ports, confirmed) => {
    const bench = new FloatingBench().start();
    bench.peers = ['beta'];
    bench.grant({ web: 5 });
    const nics = [{ ...bench.env.host['eth0']!, ...(ports && { ports }) }];
    bench.handleInput({ kind: 'host-observed', nics, missing: [], otherMacs: [FOREIGN_MAC] });
    answer(bench, { address: FLOATING_V4, mac: FOREIGN_MAC }, { address: FLOATING_V6, mac: OWN });
    expect(bench.events('announce-confirmed')).toHaveLength(confirmed);
    expect(bench.state.alarms).toEqual({});
  });

  it('a conflicting MAC is recognized as a cluster node if that node has reported it as its own', () => {
    const bench = running();
    receiveHeartbeatPart(
      bench,
      PART_KIND.inquiry,
      encodeProbeRequest({ token: 1, macs: [FOREIGN_MAC], addresses: [] }),
    );
    receiveFrame(bench, gratuitousArpRequest(FOREIGN_MAC, FLOATING_V4));
    expect(bench.events('rival', 'address-conflict')).toEqual(['rival other-node']);
  });

  it('S9: with quorum: none, an address that the peer may also have served is announced again once the peer has certainly stopped (seed 204679)', () => {
    const bench = running();
    bench.pass(20_000);
    const before = bench.frames.length;
    bench.alsoServed = ['web'];
    bench.pass(3000);
    expect(bench.frames).toHaveLength(before);
    bench.alsoServed = [];
    bench.pass(300);
    expect(bench.frames.slice(before).map(({ address }) => address)).toEqual(
      expect.arrayContaining([FLOATING_V4, FLOATING_V6]),
    );
    const told = bench.frames.length;
    bench.pass(10_000);
    const after = bench.frames.length;
    expect(after).toBeGreaterThan(told);
    bench.pass(5000);
    expect(bench.frames).toHaveLength(after);
  });

  it('RFC 5227 2.4(c): a conflicting host raises an alarm with its MAC, and the address is defended once in ten seconds', () => {
    const bench = running();
    for (let i = 0; i < 100; i++) {
      receiveFrame(bench, unsolicitedAdvertisement(FOREIGN_MAC, FLOATING_V6, false));
      bench.pass(100);
    }
    expect(bench.frames.filter(({ address }) => address === FLOATING_V6)).toHaveLength(1);
    expect(Object.values(bench.state.alarms)).toMatchObject([{ what: 'address-conflict' }]);
    expect(Object.values(bench.state.alarms)[0]!.text).toContain(FOREIGN_MAC);
    bench.pass(70_000);
    expect(bench.state.alarms).toEqual({});
  });

  it('the active node announces again after a conflicting host has been silent for two seconds, at most once in ten seconds', () => {
    const bench = running({ announceEveryMs: 1e6 });
    for (let i = 0; i < 4; i++) {
      receiveFrame(bench, gratuitousArpRequest(FOREIGN_MAC, FLOATING_V4));
      bench.pass(1000);
    }
    expect(bench.frames).toHaveLength(2);
    bench.pass(990);
    expect(bench.frames).toHaveLength(2);
    bench.pass(20);
    expect(bench.frames.map(({ address }) => address)).toEqual([FLOATING_V4, FLOATING_V4, FLOATING_V4, FLOATING_V4]);
    receiveFrame(bench, gratuitousArpRequest(FOREIGN_MAC, FLOATING_V4));
    bench.pass(9900);
    expect(bench.frames).toHaveLength(4);
    bench.pass(200);
    expect(bench.frames).toHaveLength(6);
    bench.pass(9000);
    expect(bench.frames).toHaveLength(6);
  });

  it('RFC 5227 1.1: periodic probes find a conflicting host that never announces, and the alarm lasts as long as it answers', () => {
    const bench = running();
    bench.probes.length = 0;
    bench.pass(21_000);
    expect(
      bench.probes
        .map(({ nic, address }) => `${nic} ${address}`)
        .slice(0, 2)
        .sort(),
    ).toEqual([`eth0 ${FLOATING_V4}`, `eth0 ${FLOATING_V6}`]);
    expect(bench.state.alarms).toEqual({});
    const answers = (forMs: number): void => {
      for (const until = bench.now + forMs; bench.now < until;) {
        const before = bench.probes.length;
        bench.pass(100);
        if (bench.probes.slice(before).some(({ address }) => address === FLOATING_V4)) {
          receiveFrame(bench, arpReply(FOREIGN_MAC, FLOATING_V4, OWN, '0.0.0.0'));
        }
      }
    };
    answers(90_000);
    expect(Object.values(bench.state.alarms)).toMatchObject([{ what: 'address-conflict' }]);
    bench.pass(61_000);
    expect(bench.state.alarms).toEqual({});
  });

  it.each<[number, number | undefined, number]>([
    [1, undefined, 0.1],
    [20, undefined, 2],
    [500, undefined, 4],
    [500, 10, 1],
  ])(
    'with %d addresses and announceRate %s, the active node sends %d conflict probes per second',
    { tags: 'release' },
    (count, announceRate, aSecond) => {
      const many = Array.from({ length: count }, (_, i) => `10.77.${1 + (i >> 8)}.${i & 255}`);
      const bench = running({
        packages: [packageWithAddresses('web', ...many)],
        ...(announceRate && { announceRate }),
      });
      bench.pass(10_000);
      bench.probes.length = 0;
      bench.pass(20_000);
      expect(bench.probes.length / 20).toBeCloseTo(aSecond, 0);
      expect(new Set(bench.probes.map(({ address }) => address)).size).toBe(Math.min(count, bench.probes.length));
    },
  );

  it('S9: a node that has lost the address in the meantime does not defend it again', () => {
    const bench = running();
    receiveFrame(bench, gratuitousArpRequest(FOREIGN_MAC, FLOATING_V4));
    expect(bench.frames).toHaveLength(2);
    bench.loseLease();
    bench.pass(5000);
    expect(bench.frames).toHaveLength(2);
  });

  it("the node's own frames, probes, and claims on other addresses do not count as conflicts", () => {
    const bench = running();
    receiveFrame(bench, gratuitousArpRequest('02:00:00:00:00:03', FLOATING_V4), 'eth1');
    receiveFrame(bench, neighborProbeFrame(FOREIGN_MAC, FLOATING_V6));
    receiveFrame(bench, gratuitousArpRequest(FOREIGN_MAC, '10.77.0.77'));
    receiveFrame(bench, Uint8Array.of(1, 2, 3));
    expect(bench.events('rival', 'address-conflict')).toEqual([]);
    expect(bench.frames).toEqual([]);
  });

  it.each<[string, number, string, Uint8Array, number]>([
    [
      'raises an alarm if it arrives long after the last own announcement',
      3000,
      'eth0',
      gratuitousArpRequest(OWN, FLOATING_V4),
      1,
    ],
    ['raises an alarm for IPv6 too', 3000, 'eth0', unsolicitedAdvertisement(OWN, FLOATING_V6, false), 1],
    [
      'raises no alarm soon after an own announcement, which a loop may reflect',
      300,
      'eth0',
      gratuitousArpRequest(OWN, FLOATING_V4),
      0,
    ],
    [
      'raises no alarm on the standby NIC, which receives all own announcements',
      3000,
      'eth1',
      gratuitousArpRequest(OWN, FLOATING_V4),
      0,
    ],
    ['raises no alarm if it is an ordinary ARP request', 3000, 'eth0', arpRequest(OWN, FLOATING_V4, '10.77.0.77'), 0],
  ])(
    "a received frame with this node's own virtual IP and MAC raises an alarm only if it is an announcement that the node did not send: it %s",
    (_, afterMs, nic, bytes, alarms) => {
      const bench = running();
      bench.pass(afterMs);
      bench.frames.length = 0;
      for (let i = 0; i < 10; i++) receiveFrame(bench, bytes, nic);
      expect(Object.values(bench.state.alarms)).toHaveLength(alarms);
      if (alarms === 0) return;
      expect(Object.values(bench.state.alarms)[0]!.text).toContain("uses this node's MAC address");
      expect(new Set(bench.frames.map(({ address }) => address)).size).toBe(1);
      bench.pass(70_000);
      expect(bench.state.alarms).toEqual({});
    },
  );

  it('S9: a node that is not the active node does not react to a claim on the address', () => {
    const bench = running();
    bench.loseLease();
    receiveFrame(bench, gratuitousArpRequest(BETA, FLOATING_V4));
    bench.pass(5000);
    expect(bench.frames).toEqual([]);
    expect(bench.events('rival', 'address-conflict')).toEqual([]);
  });
});
