/** Tests measuring the relative rate of two clocks with messages that are delayed in transit. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Ms } from '../../../../src/base/time.js';
import type { Action } from '../../../../src/core/action.js';
import {
  buildClockReportForHeartbeat,
  CLOCK_RATE_DIFFERENCE_MAX,
  CLOCK_RATE_DIFFERENCE_MIN,
  initialClockState,
  handleClockReport,
} from '../../../../src/core/health/heartbeats/clock-rate.js';
import type { PeerState } from '../../../../src/core/health/heartbeats/peer-state.js';
import type { HealthState, HealthContext } from '../../../../src/core/health/state.js';
import { ENGLISH } from '../../../../src/render/wording/english.js';

interface NetworkConditions {
  /** Returns the transit time of a message. */
  delayMs: (at: Ms, sent: number) => Ms;
  /** Returns whether the message with this sequence number is lost. */
  loses?: (sent: number) => boolean;
}

/** One node, with its own clock and its measurements of the peer's clock. */
class End {
  readonly state = { alarms: {}, decisions: [] } as unknown as HealthState;
  readonly peer: PeerState;
  readonly out: Action[] = [];
  rate = 1;
  #from = { world: 0, own: 0 };

  constructor(
    readonly name: string,
    other: string,
    origin: Ms,
  ) {
    this.peer = { node: other, clock: initialClockState() } as unknown as PeerState;
    this.#from.own = origin;
  }

  now(world: Ms): Ms {
    return this.#from.own + (world - this.#from.world) * this.rate;
  }

  context(now: Ms): HealthContext {
    const env = { wording: ENGLISH, cluster: { packages: [{ name: 'web' }] } };
    return { env, state: this.state, now, out: this.out } as HealthContext;
  }

  drift(world: Ms, ppm: number): void {
    this.#from = { world, own: this.now(world) };
    this.rate = 1 + ppm / 1e6;
  }

  get told(): string[] {
    return this.out.flatMap((one) => (one.kind === 'journal' ? [one.entry.event] : []));
  }
}

class Pair {
  readonly alpha = new End('alpha', 'beta', 5000);
  readonly beta = new End('beta', 'alpha', 8_000_000);
  readonly #conditions: NetworkConditions;
  #at: Ms = 0;
  #sent = 0;
  #inFlight: { at: Ms; arrive: () => void }[] = [];

  constructor(weather: NetworkConditions) {
    this.#conditions = weather;
  }

  run(forMs: Ms): void {
    for (const until = this.#at + forMs; this.#at < until; this.#at += 200) {
      this.#deliver();
      this.#send(this.alpha, this.beta, 0);
      this.#send(this.beta, this.alpha, 70);
    }
  }

  #send(from: End, to: End, laterMs: Ms): void {
    const part = buildClockReportForHeartbeat(from.peer, from.now(this.#at + laterMs));
    if (part === null) return;
    const sent = this.#sent++;
    if (this.#conditions.loses?.(sent) === true) return;
    const at = this.#at + laterMs + this.#conditions.delayMs(this.#at, sent);
    const arrive = (): void => handleClockReport(to.context(to.now(at)), to.peer, part, true);
    this.#inFlight.push({ at, arrive });
  }

  #deliver(): void {
    const due = this.#inFlight.filter(({ at }) => at <= this.#at).sort((a, b) => a.at - b.at);
    this.#inFlight = this.#inFlight.filter(({ at }) => at > this.#at);
    for (const { arrive } of due) arrive();
  }

  drift(alpha: number, beta: number): void {
    this.#deliver();
    this.alpha.drift(this.#at, alpha);
    this.beta.drift(this.#at, beta);
  }
}

const LAN: NetworkConditions = { delayMs: (_, sent) => 0.2 + 0.1 * (sent % 3) };
/** Each message has its own delay of up to 50 ms. */
const JITTER: NetworkConditions = { delayMs: (_, sent) => ((sent * 7919) % 500) / 10 };

interface Row {
  what: string;
  alpha: number;
  beta: number;
  weather?: NetworkConditions;
  /** The expected alarm texts on alpha and on beta, or null if no alarm is expected. */
  says: [RegExp, RegExp] | null;
}

describe('both nodes raise an alarm when their clock rates differ by more than leases allow', () => {
  test.each<Row>([
    { what: 'is not raised when both clocks are accurate', alpha: 0, beta: 0, says: null },
    {
      what: 'is not raised when one clock is slow and the other fast, both at the limit',
      alpha: -1000,
      beta: 1000,
      says: null,
    },
    {
      what: 'is not raised when one clock is fast and the other slow, both at the limit',
      alpha: 1000,
      beta: -1000,
      says: null,
    },
    {
      what: 'is raised when the difference is slightly over the limit',
      alpha: -1100,
      beta: 1000,
      says: [/beta runs 2[01]\d\d to 21\d\d ppm faster/, /slower/],
    },
    {
      what: 'is raised when one clock is far too fast',
      alpha: 0,
      beta: 5000,
      says: [/beta runs .* ppm faster/, /alpha runs .* ppm slower/],
    },
    { what: 'is raised when one clock is far too slow', alpha: 0, beta: -5000, says: [/slower/, /faster/] },
    {
      what: 'is raised for a difference over the limit on a path with jitter',
      alpha: 0,
      beta: 5000,
      weather: JITTER,
      says: [/faster/, /slower/],
    },
    { what: 'is not raised at the limit on a path with jitter', alpha: -1000, beta: 1000, weather: JITTER, says: null },
    {
      what: 'is not raised when the path delay suddenly grows by a second',
      alpha: 0,
      beta: 0,
      weather: { delayMs: (at) => (at < 100_000 ? 0.2 : 1000) },
      says: null,
    },
    {
      what: 'is not raised when only the return path slows down by a second',
      alpha: 0,
      beta: 0,
      weather: { delayMs: (at, sent) => (at < 100_000 || sent % 2 === 0 ? 0.2 : 1000) },
      says: null,
    },
    {
      what: 'is not raised when all messages are lost',
      alpha: 0,
      beta: 9000,
      weather: { delayMs: () => 1, loses: () => true },
      says: null,
    },
    {
      what: 'is not raised when all messages in one direction are lost',
      alpha: 0,
      beta: 9000,
      weather: { ...LAN, loses: (n) => n % 2 === 1 },
      says: null,
    },
  ])(
    'the alarm for node clocks that drift apart faster than the limit $what',
    ({ alpha, beta, weather = LAN, says }) => {
      const pair = new Pair(weather);
      pair.drift(alpha, beta);
      pair.run(180_000);
      const [ofBeta] = Object.values(pair.alpha.state.alarms);
      const [ofAlpha] = Object.values(pair.beta.state.alarms);
      if (says === null) {
        expect([ofBeta, ofAlpha, ...pair.alpha.told]).toEqual([undefined, undefined]);
      } else {
        expect(ofBeta).toMatchObject({ what: 'clock-rate', text: expect.stringMatching(says[0]) as string });
        expect(ofAlpha).toMatchObject({ what: 'clock-rate', text: expect.stringMatching(says[1]) as string });
      }
    },
  );

  test('the clock rate alarm takes about a minute to be raised and about a minute to clear', () => {
    const pair = new Pair(LAN);
    pair.run(100_000);
    pair.drift(0, 6000);
    pair.run(15_000);
    expect(pair.alpha.told).toEqual([]);
    pair.run(60_000);
    expect(pair.alpha.told).toEqual(['alarm-raised']);
    expect(pair.alpha.state.decisions).toMatchObject([{ subject: 'beta', cause: 'clock-rate' }]);
    pair.drift(0, 0);
    pair.run(15_000);
    expect(pair.alpha.told).toEqual(['alarm-raised']);
    pair.run(80_000);
    expect(pair.alpha.told).toEqual(['alarm-raised', 'alarm-cleared']);
    expect(pair.alpha.state.decisions).toHaveLength(2);
  });

  test('a clock reply addressed to a previous run of the daemon is not used to measure clock drift', () => {
    const end = new End('alpha', 'beta', 0);
    const old = buildClockReportForHeartbeat(
      { ...end.peer, clock: { ...initialClockState(), heard: { time: 77, at: 0 } } },
      1000,
    )!;
    handleClockReport(end.context(1000), end.peer, old, false);
    expect(end.peer.clock.samples).toEqual([]);
    handleClockReport(end.context(1000), end.peer, old, true);
    expect(end.peer.clock.samples).toHaveLength(1);
  });

  test('the clock drift limits follow from the lease expiry bound T(d), for a fast observer with a slow lease holder and for the reverse', () => {
    expect(CLOCK_RATE_DIFFERENCE_MAX).toBeCloseTo(0.002002002, 9);
    expect(CLOCK_RATE_DIFFERENCE_MIN).toBeCloseTo(-0.001998002, 9);
  });
});

test('no false clock rate alarm is raised under any message delay or loss while both clocks stay within the drift limit', async () => {
  const ppm = fc.oneof(fc.constantFrom(-1000, 1000), fc.integer({ min: -1000, max: 1000 }));
  const conditions = fc.record({
    drifts: fc.array(fc.tuple(ppm, ppm), { minLength: 1, maxLength: 4 }),
    delays: fc.array(fc.oneof(fc.double({ min: 0, max: 50, noNaN: true }), fc.constantFrom(0, 300, 3000)), {
      minLength: 1,
      maxLength: 40,
    }),
    /** From the time `at`, all messages take `byMs` longer, in one direction or in both. */
    shift: fc.record({
      at: fc.integer({ min: 0, max: 200_000 }),
      byMs: fc.constantFrom(0, 5, 500, 10_000),
      both: fc.boolean(),
    }),
    lost: fc.subarray([0, 1, 2, 3, 4], { maxLength: 3 }),
  });
  await fc.assert(
    fc.property(conditions, ({ drifts, delays, shift, lost }) => {
      const pair = new Pair({
        delayMs: (at, sent) =>
          delays[sent % delays.length]! + (at >= shift.at && (shift.both || sent % 2 === 1) ? shift.byMs : 0),
        loses: (sent) => lost.includes(sent % 5),
      });
      for (const [alpha, beta] of drifts) {
        pair.drift(alpha, beta);
        pair.run(90_000);
      }
      expect([...pair.alpha.told, ...pair.beta.told]).toEqual([]);
    }),
    { numRuns: 500 },
  );
});
