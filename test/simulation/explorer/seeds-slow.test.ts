/** Some seeds keep every invariant. `BATON_REPEAT` multiplies their number, and `npm run explore:night` runs without end. */

import { availableParallelism } from 'node:os';
import { afterAll, expect, test } from 'vitest';
import { MutantBuilder } from '../../mutants/build.js';
import type { SeedResultLine } from '../../mutants/subject.js';
import { runExplorerProcess } from '../../mutants/trial.js';
import { repetitions } from '../../repetitions.js';

/** Each seed simulates about a minute. */
const SEEDS = repetitions(10);
const PROGRESS_EVERY = 100;
/** The time limit for all seeds together on a busy machine. */
const WITHIN_MS = 300_000 + SEEDS * 5000;
/**
 * The number of seeds that justify another process. A process warms up over several seeds, and until then each one
 * takes several times as long.
 */
const WORTH_A_JOB = 50;

const builder = new MutantBuilder();
afterAll(() => builder.end());

/** Returns the seed's first violation, if any, with the command that reproduces it. */
function complaint({ seed, violations }: SeedResultLine): string[] {
  const [first] = violations;
  if (first === undefined) return [];
  const again = `node bin/baton.js scenario explore --seeds ${seed} --trace`;
  return [`seed ${seed}: ${first.invariant} at ${first.at.toFixed(0)} ms: ${first.text}; ${again}`];
}

test(
  `${SEEDS} random seeds violate no invariant`,
  async () => {
    const explorer = await builder.build(null);
    const lines: SeedResultLine[] = [];
    const onSeed = (line: SeedResultLine): void => {
      lines.push(line);
      if (lines.length % PROGRESS_EVERY !== 0 && complaint(line).length === 0) return;
      process.stderr.write(`explored ${lines.length} of ${SEEDS} seeds ${complaint(line).join()}\n`);
    };
    const jobs = Math.min(availableParallelism(), Math.ceil(SEEDS / WORTH_A_JOB));
    const trials = await Promise.all(
      Array.from({ length: jobs }, (_, n) => {
        const order = { from: n + 1, to: SEEDS, every: jobs, untilCaught: false };
        return runExplorerProcess({ explorer, order, withinMs: WITHIN_MS, onSeed });
      }),
    );
    expect(trials.flatMap(({ broke }) => broke ?? [])).toEqual([]);
    expect(lines.flatMap(complaint)).toEqual([]);
    expect(lines).toHaveLength(SEEDS);
  },
  WITHIN_MS + 60_000,
);
