import { beforeEach, describe, expect, it } from 'vitest';
import { createCipher } from '../../../../drivers/cipher.js';
import type { Action } from '../../../../src/core/action.js';
import * as health from '../../../../src/core/health/health.js';
import {
  channelKeyDerivationInfo,
  encodeHeartbeatBody,
  encryptHeartbeat,
  type Heartbeat,
} from '../../../../src/core/wire/heartbeat.js';
import { PART_KIND } from '../../../../src/core/wire/part.js';
import { encodePoll, POLL_MULTICAST_MAC } from '../../../../src/core/wire/poll.js';
import { KEY_ID } from '../../../no-cipher.js';
import { repetitions } from '../../../repetitions.js';
import { SEED as seed } from '../../../seed.js';
import { FrameMutator } from '../../wire/mutator.js';
import { fakeAuthTag } from '../fabric.js';
import {
  heartbeatTestCluster,
  TEST_CLUSTER_KEY,
  HeartbeatNetwork,
  type HeartbeatNode,
  type SentDatagram,
} from '../heartbeat-network.js';

const cipher = createCipher(TEST_CLUSTER_KEY);

let wire: HeartbeatNetwork;
let alpha: HeartbeatNode;
let beta: HeartbeatNode;

beforeEach(() => {
  wire = new HeartbeatNetwork({
    nodes: ['alpha', 'beta', 'gamma'],
    nets: { hb0: 'private', hb1: 'private', public: 'public' },
  });
  wire.run(3050);
  alpha = wire.peers['alpha']!;
  beta = wire.peers['beta']!;
});

/** Serializes the node's state without drop counters and their timestamps. Rejected input must not change anything else. */
function stateOf(node: HeartbeatNode): string {
  return JSON.stringify(node.state, (key, value: unknown) =>
    ['dropped', 'badSeals', 'badSealAt', 'otherClusterAt', 'otherFileAt'].includes(key) ? 0 : value,
  );
}

interface Arrival {
  nic?: string;
  to?: string;
  from?: string;
  bytes: Uint8Array;
}

function inject(
  node: HeartbeatNode,
  { nic = 'eth0', to = '10.0.0.1', from = '10.0.0.2', bytes }: Arrival,
): {
  out: Action[];
  dropped: string[];
  same: boolean;
  heard: number;
} {
  const before = stateOf(node);
  const counts = { ...node.state.dropped };
  const out: Action[] = [];
  node.env.heard.length = 0;
  health.handleInput(
    { env: node.env, state: node.state, now: wire.now, out },
    { kind: 'datagram-received', nic, to, from, bytes },
  );
  const dropped = Object.keys(node.state.dropped).filter((reason) => node.state.dropped[reason] !== counts[reason]);
  return { out, dropped, same: stateOf(node) === before, heard: node.env.heard.length };
}

const inert = (reason: string): object => ({ out: [], dropped: [reason], same: true, heard: 0 });

/** Builds a heartbeat from beta that alpha has not received yet. */
function fresh(
  changes: Partial<Heartbeat> = {},
  header: { sequence?: number; incarnation?: string; net?: string } = {},
): Uint8Array {
  const beat: Heartbeat = {
    digest: wire.cluster.digest.slice(0, 32),
    asks: false,
    left: false,
    rerouted: false,
    accepted: alpha.incarnation,
    claimed: '',
    echo: { sequence: 1, agoMs: 0 },
    parts: [{ kind: PART_KIND.append, bytes: Uint8Array.of(1) }],
    ...changes,
  };
  const { sequence = 1000, incarnation = beta.incarnation, net = 'hb0' } = header;
  const channel = { cluster: 'shop', source: 'beta', destination: 'alpha', net, incarnation };
  return encryptHeartbeat(
    channel,
    channelKeyDerivationInfo(channel),
    sequence,
    encodeHeartbeatBody(beat),
    cipher,
    KEY_ID,
  );
}

function last(test: (it: SentDatagram) => boolean): SentDatagram {
  return wire.sent.findLast(test)!;
}

const fromBeta = (it: SentDatagram): boolean => it.node === 'beta' && it.to === '10.0.0.1';

describe('invalid input has no effect (S5)', () => {
  it('a new valid heartbeat is accepted, as the baseline for the rejection tests', () => {
    expect(inject(alpha, { bytes: fresh() })).toMatchObject({ out: [], dropped: [], heard: 1 });
  });

  it('a replayed heartbeat is dropped without changing any state', () => {
    expect(inject(alpha, { bytes: last(fromBeta).bytes })).toEqual(inert('heartbeat-replayed'));
  });

  it('a heartbeat from one path that is replayed on another path is dropped', () => {
    const arrival = { nic: 'eth1', to: '10.1.0.1', from: '10.1.0.2', bytes: fresh() };
    expect(inject(alpha, arrival)).toEqual(inert('heartbeat-wrong-net'));
  });

  it('a node drops its own reflected heartbeat and a heartbeat addressed to another node', () => {
    const own = last((it) => it.node === 'alpha' && it.to === '10.0.0.2');
    expect(inject(alpha, { bytes: own.bytes })).toEqual(inert('heartbeat-unknown-node'));
    const other = last((it) => it.node === 'beta' && it.to === '10.0.0.3');
    expect(inject(alpha, { bytes: other.bytes })).toEqual(inert('heartbeat-not-for-us'));
  });

  it.each([
    ['heartbeat-wrong-net', { nic: 'eth1' }],
    ['heartbeat-wrong-net', { nic: 'eth2', to: '10.2.0.1' }],
    ['heartbeat-wrong-net', { to: '10.0.0.9' }],
    ['heartbeat-unknown-node', { from: '10.0.0.9' }],
    ['heartbeat-unknown-node', { from: '10.0.0.3' }],
    ['heartbeat-unknown-nic', { nic: 'eth9' }],
  ])('a valid heartbeat is dropped with the reason %s if it arrives with %j', (reason, arrival) => {
    expect(inject(alpha, { ...arrival, bytes: fresh() })).toEqual(inert(reason));
  });

  it('a correctly encrypted but malformed heartbeat is dropped', () => {
    const channel = {
      cluster: 'shop',
      source: 'beta',
      destination: 'alpha',
      net: 'hb0',
      incarnation: beta.incarnation,
    };
    const plain = encodeHeartbeatBody({
      ...({} as Heartbeat),
      digest: '',
      accepted: '',
      claimed: '',
      echo: { sequence: 0, agoMs: 0 },
      parts: [],
    });
    plain[41] = 3;
    const bytes = encryptHeartbeat(channel, channelKeyDerivationInfo(channel), 1000, plain, cipher, KEY_ID);
    expect(inject(alpha, { bytes })).toEqual(inert('heartbeat-malformed'));
  });

  it("heartbeats recorded before a node's restart do not prove that the peer is alive, and trigger at most one challenge", () => {
    const recorded = wire.sent.filter(fromBeta);
    beta.off = true;
    alpha = wire.boot('alpha');
    const answers = recorded.flatMap(({ bytes }) => {
      const { dropped, heard, out } = inject(alpha, { bytes });
      expect([dropped, heard]).toEqual([['heartbeat-unproven'], 0]);
      return out;
    });
    expect(answers.length).toBeLessThanOrEqual(1);
    expect(alpha.peer('beta').health).toBe('unheard');
    expect(alpha.status().paths.map(({ state }) => state)).not.toContain('up');
  });

  it("a recorded heartbeat from an earlier run of a peer's daemon is never accepted again", () => {
    const old = last(fromBeta).bytes;
    wire.boot('beta');
    wire.run(1000);
    expect(alpha.peer('beta').incarnation).toBe(wire.peers['beta']!.incarnation);
    expect(inject(alpha, { bytes: old })).toEqual(inert('heartbeat-retired'));
  });

  it("a late heartbeat from an unknown, already exited run of a peer's daemon does not displace the current run", () => {
    const successor = beta.incarnation;
    const late = fresh({ echo: { sequence: 1, agoMs: 0 } }, { incarnation: 'eeeeeeeeeeeeeeee' });
    expect(inject(alpha, { bytes: late })).toMatchObject({ dropped: ['heartbeat-unproven'], heard: 0 });
    wire.run(1000);
    expect(inject(alpha, { bytes: late })).toMatchObject({ dropped: ['heartbeat-unproven'], heard: 0 });
    expect(alpha.peer('beta')).toMatchObject({ incarnation: successor, health: 'alive' });
    const answered = (sequence: number): Uint8Array => {
      const echo = { sequence: alpha.state.peers['beta']!.sequence, agoMs: 0 };
      return fresh({ echo }, { incarnation: 'eeeeeeeeeeeeeeee', sequence });
    };
    expect(inject(alpha, { bytes: answered(1001) })).toMatchObject({ dropped: ['heartbeat-copied'], heard: 0 });
    beta.asleep = true;
    wire.run(alpha.env.cluster.timing.nodeTimeoutMs);
    expect(inject(alpha, { bytes: answered(1002) })).toMatchObject({ dropped: [], heard: 1 });
  });

  it("a peer's superseded daemon process that is still alive is accepted again after its successor has been silent for nodeTimeout", () => {
    const { nodeTimeoutMs, heartbeatMs } = alpha.env.cluster.timing;
    const { incarnation } = beta;
    const successor = wire.boot('beta');
    wire.run(2000);
    expect(alpha.peer('beta').incarnation).toBe(successor.incarnation);
    const alarms = (): string[] => Object.values(alpha.state.alarms).map(({ what }) => what);
    const again = (sequence: number): object => {
      const echo = { sequence: alpha.state.peers['beta']!.sequence, agoMs: 0 };
      return inject(alpha, { bytes: fresh({ echo }, { incarnation, sequence }) });
    };
    expect(again(1001)).toMatchObject({ dropped: ['heartbeat-copied'], heard: 0 });
    wire.run(heartbeatMs);
    expect(alarms()).toContain('node-copied');
    successor.asleep = true;
    wire.run(nodeTimeoutMs - 2 * heartbeatMs);
    expect(again(1002)).toMatchObject({ dropped: ['heartbeat-copied'], heard: 0 });
    wire.run(2 * heartbeatMs);
    expect(again(1003)).toMatchObject({ dropped: [], heard: 1 });
    expect(alpha.peer('beta')).toMatchObject({ incarnation, health: 'alive' });
    wire.run(20 * heartbeatMs);
    expect(alarms()).not.toContain('node-copied');
  });

  describe('poll frames from a peer incarnation that exited before this node saw it (seed 201684)', () => {
    const polled = (sequence: number, heard = alpha.state.nics['eth0']!.sequence): string[] => {
      const bytes = encodePoll(
        {
          kind: 'poll',
          asks: false,
          poller: true,
          node: 'beta',
          nic: 'eth0',
          net: 'hb0',
          sequence,
          round: sequence,
          incarnation: 'eeeeeeeeeeeeeeee',
          keys: { sealedWith: KEY_ID, known: [KEY_ID], settled: true },
          sessions: [{ node: 'alpha', incarnation: alpha.incarnation, heard }],
          rows: [],
        },
        'shop',
        POLL_MULTICAST_MAC,
        '02:00:00:00:00:01',
        fakeAuthTag,
        KEY_ID,
      );
      const counts = { ...alpha.state.dropped };
      health.handleInput(
        { env: alpha.env, state: alpha.state, now: wire.now, out: [] },
        { kind: 'frame-received', nic: 'eth0', bytes },
      );
      return Object.keys(alpha.state.dropped).filter((reason) => alpha.state.dropped[reason] !== counts[reason]);
    };

    it("link poll frames from a peer's exited daemon process do not displace its successor, even if the successor is silent", () => {
      const heard = alpha.state.nics['eth0']!.sequence;
      expect(polled(7, heard)).toEqual(['poll-unproven']);
      beta.asleep = true;
      wire.run(2 * alpha.env.cluster.timing.nodeTimeoutMs);
      expect(polled(8, heard)).toEqual(['poll-unproven']);
      beta.asleep = false;
      wire.run(1000);
      expect(alpha.peer('beta')).toMatchObject({ incarnation: beta.incarnation, health: 'alive' });
    });

    it("link poll frames from a peer's restarted daemon are accepted once it acknowledges a frame that was sent after it first appeared", () => {
      expect(polled(7)).toEqual(['poll-unproven']);
      const { nics } = alpha.state;
      expect(new Set(Object.values(nics).map(({ sequence }) => sequence)).size).toBe(1);
      expect(polled(8, nics['eth0']!.sequence)).toEqual(['poll-unproven']);
      // It is also rejected while the current incarnation may only be between two messages.
      expect(polled(8, nics['eth0']!.sequence + 1)).toEqual(['poll-unproven']);
      beta.asleep = true;
      wire.run(2 * alpha.env.cluster.timing.heartbeatMs);
      expect(polled(9, nics['eth0']!.sequence + 1)).toEqual([]);
      expect(polled(9, nics['eth0']!.sequence + 1)).toEqual(['poll-stale']);
    });
  });

  it("replayed heartbeats from earlier runs of a peer's daemon do not prevent a new session from being established", () => {
    const recorded = wire.sent.filter(fromBeta);
    wire.boot('beta');
    wire.run(500);
    const alphaAgain = wire.boot('alpha');
    for (let i = 0; i < 100; i++) {
      inject(alphaAgain, { bytes: recorded[i % recorded.length]!.bytes });
      wire.run(10);
    }
    expect(alphaAgain.peer('beta').health).toBe('alive');
    expect(wire.peers['beta']!.peer('alpha').incarnation).toBe(alphaAgain.incarnation);
  });

  it('the health monitor passes heartbeat sections of unknown kinds on to the other modules, but not the sections that it handles itself', () => {
    const parts = [
      { kind: 1, bytes: Uint8Array.of(0) },
      { kind: 200, bytes: Uint8Array.of(5) },
    ];
    const { heard, dropped } = inject(alpha, { bytes: fresh({ parts }) });
    expect([heard, dropped]).toEqual([1, ['heartbeat-malformed']]);
    expect(alpha.env.heard[0]!.parts).toEqual([parts[1]]);
  });
});

describe('peers with a different key, cluster or configuration file', () => {
  it('S12: a peer with a different configuration file is treated as offline and named in an alarm, and its messages are not passed on', () => {
    const cluster = { ...heartbeatTestCluster(wire.options), digest: 'f'.repeat(64) };
    wire.boot('beta', cluster);
    wire.run(3000);
    expect(alpha.peer('beta').health).toBe('lost');
    expect(alpha.status().alarms.map(({ what, text }) => `${what}: ${text}`)).toContain(
      'other-file: beta has a different configuration file, so this node ignores it until both have the same configuration',
    );
    expect(alpha.heard.filter(({ node, at }) => node === 'beta' && at > wire.now - 2500)).toEqual([]);
    wire.boot('beta');
    wire.run(6000);
    expect(alpha.alarms()).toEqual([]);
    expect(alpha.peer('beta').health).toBe('alive');
  });

  it('heartbeats with a different key raise an alarm only after several arrive, and the alarm clears when they stop', () => {
    const stranger = wire.boot('beta', wire.cluster, new Uint8Array(32));
    wire.run(100);
    expect(alpha.alarms()).toEqual([]);
    wire.run(3000);
    expect(alpha.alarms().sort()).toEqual(['node-lost', 'other-key']);
    expect(alpha.journal.filter(({ event, cause }) => event === 'alarm-raised' && cause === 'other-key')).toHaveLength(
      1,
    );
    stranger.off = true;
    wire.run(6000);
    expect(alpha.alarms()).toEqual(['node-lost']);
  });

  it('heartbeats from another cluster on the same addresses raise an alarm for as long as they continue', () => {
    const stranger = wire.boot('gamma', { ...heartbeatTestCluster(wire.options), name: 'ship' });
    wire.run(3000);
    expect(alpha.alarms().sort()).toEqual(['node-lost', 'other-cluster']);
    expect(alpha.state.dropped['heartbeat-other-cluster']).toBeGreaterThan(10);
    stranger.off = true;
    wire.run(6000);
    expect(alpha.alarms()).toEqual(['node-lost']);
  });
});

/** BATON_REPEAT=100 tries more datagrams. */
describe('mutated and forged datagrams', () => {
  const count = repetitions(100_000);

  it(`none of ${count} mutated or forged heartbeats is accepted or changes any state (BATON_SEED=${seed})`, () => {
    const arrivals = [
      { nic: 'eth0', to: '10.0.0.1', from: '10.0.0.2' },
      { nic: 'eth1', to: '10.1.0.1', from: '10.1.0.2' },
      { nic: 'eth2', to: '10.2.0.1', from: '10.2.0.2' },
    ];
    const forger = createCipher(new Uint8Array(32).fill(9));
    const channel = {
      cluster: 'shop',
      source: 'beta',
      destination: 'alpha',
      net: 'hb0',
      incarnation: beta.incarnation,
    };
    const heard = wire.sent.filter(({ node }) => node !== 'gamma').map(({ bytes }) => bytes);
    const unheard = [fresh(), fresh({ asks: true }, { sequence: 1001 }), fresh({}, { net: 'hb1', sequence: 1002 })];
    const forged = Array.from({ length: 50 }, (_, i) =>
      encryptHeartbeat(
        channel,
        channelKeyDerivationInfo(channel),
        1003 + i,
        encodeHeartbeatBody({
          ...({} as Heartbeat),
          digest: '',
          accepted: alpha.incarnation,
          claimed: '',
          echo: { sequence: 1, agoMs: 0 },
          parts: [],
        }),
        forger,
        KEY_ID,
      ),
    );
    const corpus = [...heard.slice(-100), ...Array.from({ length: 30 }, () => unheard).flat(), ...forged];
    const good = new Set(unheard.map((bytes) => Buffer.from(bytes).toString('latin1')));
    const mutator = new FrameMutator(seed);
    const before = stateOf(alpha);
    const { env, state } = alpha;
    const out: Action[] = [];
    env.heard.length = 0;
    for (let i = 0; i < count; i++) {
      const bytes = mutator.mutate(mutator.pick(corpus), mutator.pick(corpus));
      if (good.has(Buffer.from(bytes).toString('latin1'))) continue;
      health.handleInput(
        { env, state, now: wire.now, out },
        { kind: 'datagram-received', ...mutator.pick(arrivals), bytes },
      );
      if (out.length + env.heard.length > 0) throw new Error(`admitted: ${Buffer.from(bytes).toString('hex')}`);
      if (i % 10_000 === 0) expect(stateOf(alpha)).toBe(before);
    }
    expect(stateOf(alpha)).toBe(before);
    const reasons = Object.keys(state.dropped).sort();
    for (const reason of [
      'short',
      'magic',
      'version',
      'other-cluster',
      'key',
      'seal',
      'replayed',
      'not-for-us',
      'wrong-net',
      'unknown-node',
    ]) {
      expect(reasons).toContain(`heartbeat-${reason}`);
    }
  }, 3_600_000);
});
