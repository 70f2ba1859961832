import { describe, expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { findTimingViolations, withDefaultTimingSettings, TIMING_PROFILES } from '../../src/config/timing.js';

describe('timing validation', () => {
  test.each(['default', 'fast', 'calm'] as const)('the timing profile %s satisfies all timing rules', (profile) => {
    expect(findTimingViolations(TIMING_PROFILES[profile])).toEqual([]);
  });

  test.each<[string, Partial<typeof TIMING_PROFILES.default>, string[]]>([
    ['pollMisses 2 is enough', { pollMisses: 2 }, []],
    [
      'pollMisses 1 is too low',
      { pollMisses: 1 },
      ['pollMisses is 1; use at least 2, so that one lost frame does not mark an interface as down'],
    ],
    ['carrierPoll as long as poll', { carrierPollMs: 200 }, []],
    [
      'carrierPoll longer than poll',
      { carrierPollMs: 201 },
      ['carrierPoll is 201ms, which is longer than poll (200ms); use at most 200ms'],
    ],
    ['poll of 5 ms', { pollMs: 5, carrierPollMs: 5 }, []],
    [
      'poll of 4 ms',
      { pollMs: 4, carrierPollMs: 4 },
      ['the polling interval (poll) is 4ms; use at least 5ms, because ordinary kernel delays can be almost 5ms'],
    ],
    ['margin of 15 ms', { marginMs: 15 }, []],
    [
      'margin of 14 ms',
      { marginMs: 14 },
      [
        'the safety margin between lease expiry and failover (margin) is 14ms; use at least 15ms, because the kernel can take that long to block a virtual IP after its lease expires',
      ],
    ],
    ['heartbeat of a quarter of the lease', { heartbeatMs: 237 }, []],
    [
      'heartbeat above a quarter of the lease',
      { heartbeatMs: 238 },
      [
        'heartbeat is 238ms, which is more than a quarter of the lease (948.051ms, derived from nodeTimeout 1s and margin 50ms); use at most 237ms',
      ],
    ],
    ['renewLateMax of a tenth of the lease', { renewLateMaxMs: 94 }, []],
    [
      'renewLateMax above a tenth of the lease',
      { renewLateMaxMs: 95 },
      [
        'renewLateMax is 95ms, which is more than a tenth of the lease (948.051ms, derived from nodeTimeout 1s and margin 50ms); use at most 94.8ms',
      ],
    ],
    [
      'nodeTimeout leaves no time for a lease',
      { nodeTimeoutMs: 50, heartbeatMs: 10 },
      [
        'nodeTimeout is 50ms, which leaves no time for a lease; it must be longer than 50.05ms, which is margin (50ms) plus an allowance for clock drift',
      ],
    ],
  ])(
    'timing validation accepts a value at its limit and rejects one beyond it (case: %s)',
    (_what, change, expected) => {
      expect(findTimingViolations({ ...TIMING_PROFILES.default, ...change }).map(({ text }) => text)).toEqual(expected);
    },
  );

  test('custom timing without renewLateMax gets a default that fits its lease', () => {
    const timing = withDefaultTimingSettings({
      heartbeatMs: 10,
      nodeTimeoutMs: 60,
      marginMs: 15,
      pollMs: 20,
      carrierPollMs: 10,
    });
    expect(findTimingViolations(timing)).toEqual([]);
    expect(timing.renewLateMaxMs).toBeCloseTo(4.4, 5);
  });

  test('a timing error points to the position of the offending key', () => {
    const text = `cluster: a
key: /k
timing: { poll: 100ms, pollMisses: 1 }
nets: { public: }
nodes: { alpha: { public: { primary: eth0 } } }
`;
    expect(() => parseCluster(text)).toThrow('cluster.yaml:3:36: timing.pollMisses: pollMisses is 1; use at least 2');
  });
});
