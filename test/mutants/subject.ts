/**
 * The entry point that is bundled with a planted bug. It explores the seeds named in its argument and writes one line
 * of JSON for each.
 */

import { exploreSeed } from '../../src/simulation/explorer/exploration.js';

/** The command-line argument, which is passed as JSON. */
export interface ExplorerRequest {
  /** The strategy. If it is null, the schedules are purely random. If it is absent, each seed selects its own strategy. */
  aim?: string | null;
  from: number;
  /** The last seed to run, inclusive. */
  to: number;
  /** The step between seeds: every nth seed is run, starting with `from`. */
  every?: number;
  /** Whether to stop at the first seed with a violation. */
  untilCaught: boolean;
}

export interface SeedResultLine {
  seed: number;
  violations: { invariant: string; at: number; text: string }[];
  simulatedMs: number;
  traceHash: string;
  cpuMs: number;
}

const { aim, from, to, every = 1, untilCaught } = JSON.parse(process.argv[2]!) as ExplorerRequest;
for (let seed = from; seed <= to; seed += every) {
  const before = process.cpuUsage();
  const { violations, simulatedMs, traceHash } = await exploreSeed(seed, aim);
  const { user, system } = process.cpuUsage(before);
  const line: SeedResultLine = { seed, violations, simulatedMs, traceHash, cpuMs: (user + system) / 1000 };
  process.stdout.write(`${JSON.stringify(line)}\n`);
  if (untilCaught && violations.length > 0) break;
}
