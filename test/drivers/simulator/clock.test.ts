import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Clock } from '../../../drivers/simulator/clock.js';
import { Random } from '../../../drivers/simulator/random.js';

describe('the simulated clock', () => {
  test('the simulated clock runs events in time order, and simultaneous events in the order in which they were scheduled', async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 20 }), { maxLength: 60 }), (times) => {
        const clock = new Clock();
        const ran: [number, number][] = [];
        for (const [i, at] of times.entries()) clock.at(at, () => ran.push([clock.now, i]));
        clock.runUntil(30);
        const expected = times.map((at, i): [number, number] => [at, i]).sort((a, b) => a[0] - b[0] || a[1] - b[1]);
        expect(ran).toEqual(expected);
        expect(clock.now).toBe(30);
      }),
    );
  });

  test('the simulated clock runs events that other events schedule within the interval, and skips canceled events', () => {
    const clock = new Clock();
    const ran: string[] = [];
    const cancelled = clock.at(7, () => ran.push('cancelled'));
    clock.at(5, () => {
      ran.push('first');
      cancelled.cancelled = true;
      clock.after(0, () => ran.push('at once'));
      clock.at(1, () => ran.push('in the past means now'));
      clock.after(6, () => ran.push('too late'));
    });
    clock.runUntil(10);
    expect(ran).toEqual(['first', 'at once', 'in the past means now']);
  });
});

test('an event scheduled with zero delay runs after all events that are already due at that time', () => {
  const clock = new Clock();
  const ran: string[] = [];
  clock.at(5, () => ran.push('a'));
  clock.at(7, () => ran.push('elsewhere'));
  clock.at(5, () => clock.after(0, () => ran.push('c')));
  clock.at(5, () => ran.push('b'));
  clock.runUntil(5);
  clock.at(5, () => ran.push('d'));
  clock.runUntil(10);
  expect(ran).toEqual(['a', 'b', 'c', 'd', 'elsewhere']);
});

describe('the seeded random generator', () => {
  const draw = (random: Random): number[] => Array.from({ length: 5 }, () => random.unit());

  test('the random generator gives the same numbers for the same seed and different ones for another seed, all in [0, 1)', async () => {
    expect(draw(new Random(7))).toEqual(draw(new Random(7)));
    expect(draw(new Random(7))).not.toEqual(draw(new Random(8)));
    await fc.assert(fc.property(fc.integer(), (seed) => draw(new Random(seed)).every((x) => x >= 0 && x < 1)));
  });

  test('a named random stream depends only on the seed and its name, not on numbers generated elsewhere', () => {
    const used = new Random(7);
    draw(used);
    expect(draw(used.stream('hands'))).toEqual(draw(new Random(7).stream('hands')));
    expect(draw(used.stream('hands'))).not.toEqual(draw(used.stream('feet')));
  });

  test('the mean of 10,000 random numbers is close to 0.5', () => {
    const random = new Random(3);
    const sum = Array.from({ length: 10_000 }, () => random.unit()).reduce((a, b) => a + b, 0);
    expect(sum / 10_000).toBeCloseTo(0.5, 1);
  });
});
