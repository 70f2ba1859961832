import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Flags } from '@oclif/core';
import { shellWord } from '../../../config/shell-quote.js';
import type { FailingSeedReport } from '../../../simulation/explorer/finding.js';
import { BatonCommand, EXIT, CommandFailure } from '../../command.js';
import { runInterruptible } from '../../interruption.js';
import { FaultExplorationTotals } from '../../output/exploration-text.js';
import { ensureWritableDirectory } from '../../report-files.js';
import { printLines } from '../../terminal.js';

const SEEDS = /^(\d+)(?:\.\.(\d+))?$/;
const PROGRESS_INTERVAL_MS = 5000;

export default class ScenarioExplore extends BatonCommand {
  static override summary = 'Simulate random clusters and faults to search for invariant violations';
  static override description =
    'Each seed generates a random cluster, its cabling and a sequence of faults. The simulator checks the invariants (the rules that baton must never break) throughout the run. It then repairs faults and checks that the cluster reaches a steady state. The same seed always produces the same run. If an invariant is violated, the run is reduced to a minimal scenario file that reproduces the violation.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> --seeds 1..100 --jobs 2',
    '<%= config.bin %> <%= command.id %> --minutes 5',
    '<%= config.bin %> <%= command.id %> --seeds 17 --trace',
    '<%= config.bin %> <%= command.id %> --seeds 1..50 --aim coordinator-cut-off',
  ];
  static override flags = {
    seeds: Flags.string({ description: 'A seed, or a range of seeds such as 1..100', exclusive: ['minutes'] }),
    minutes: Flags.integer({ description: 'Keep trying new seeds for this many minutes', min: 1 }),
    aim: Flags.string({
      description:
        'Use this strategy (a predefined pattern of faults) in every run. By default, one run in five uses a strategy',
    }),
    jobs: Flags.integer({ description: 'Number of simulations to run in parallel', default: 1, min: 1 }),
    shrink: Flags.integer({
      description: 'Seconds to spend reducing each violation to a minimal scenario (0 disables this)',
      default: 60,
      min: 0,
    }),
    out: Flags.string({
      description: 'Directory in which to save the scenarios that reproduce violations',
      default: '.',
    }),
    trace: Flags.boolean({ description: 'Print the generated cluster, its faults and all events', default: false }),
    json: Flags.boolean({
      description: 'Print one line of JSON for each simulated run (one run for each random seed)',
      default: false,
      exclusive: ['trace'],
    }),
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(ScenarioExplore);
    const { from, to } = this.range(flags.seeds, flags.minutes);
    const { exploreSeeds: explore } = await import('../../../simulation/explorer/jobs.js');
    const aim = await this.resolveStrategy(flags.aim);
    if (flags.shrink > 0 && !flags.trace) await ensureWritableDirectory(flags.out);
    const tally = new FaultExplorationTotals(Date.now());
    const onFinding = (found: FailingSeedReport): void => {
      tally.count(found);
      this.printFinding(found, flags.json, flags.out, flags.aim);
    };
    const progress = setInterval(() => printLines('stderr', [tally.text(Date.now())]), PROGRESS_INTERVAL_MS);
    const shrinkMs = flags.shrink * 1000;
    try {
      await runInterruptible(async (signal) => {
        const deadline = flags.minutes === undefined ? Infinity : Date.now() + flags.minutes * 60_000;
        if (flags.trace) return this.traceSeeds({ from, to, deadline }, aim.aim, signal, onFinding);
        await explore({ from, to, deadline, jobs: flags.jobs, shrinkMs, ...aim, onSeed: onFinding, signal });
      });
    } finally {
      clearInterval(progress);
    }
    if (!flags.json) this.log(tally.text(Date.now()));
    if (tally.violated > 0) process.exitCode = EXIT.refused;
  }

  private async resolveStrategy(name: string | undefined): Promise<{ aim?: string }> {
    if (name === undefined) return {};
    const { STRATEGIES: AIMS } = await import('../../../simulation/explorer/strategy-registry.js');
    if (name in AIMS) return { aim: name };
    const known = Object.entries(AIMS).map(([aim, { tries }]) => `${aim} (${tries})`);
    throw new CommandFailure(`unknown strategy "${name}" for --aim. Use one of: ${known.join(', ')}`, EXIT.usage);
  }

  private async traceSeeds(
    { from, to, deadline }: { from: number; to: number; deadline: number },
    aim: string | undefined,
    signal: AbortSignal,
    onFinding: (found: FailingSeedReport) => void,
  ): Promise<void> {
    const { exploreSeed } = await import('../../../simulation/explorer/exploration.js');
    const { buildFailingSeedReport: findingOf } = await import('../../../simulation/explorer/finding.js');
    for (let seed = from; seed <= to && Date.now() <= deadline && !signal.aborted; seed++) {
      const explored = await exploreSeed(seed, aim);
      this.logLines(explored.text);
      onFinding({ ...(await findingOf(explored, 0)), around: [] });
    }
  }

  private range(seeds: string | undefined, minutes: number | undefined): { from: number; to: number } {
    if (seeds === undefined) {
      if (minutes === undefined) return { from: 1, to: 20 };
      return { from: Math.floor(Math.random() * 1e9), to: Infinity };
    }
    const match = SEEDS.exec(seeds);
    if (!match) {
      throw new CommandFailure(
        `--seeds "${seeds}" is not valid. Use one number, or a range such as 1..100.`,
        EXIT.usage,
      );
    }
    const from = Number(match[1]);
    const to = match[2] === undefined ? from : Number(match[2]);
    if (to < from) {
      throw new CommandFailure(`--seeds ${seeds} is an empty range. Put the smaller number first.`, EXIT.usage);
    }
    return { from, to };
  }

  private printFinding(found: FailingSeedReport, json: boolean, out: string, aim: string | undefined): void {
    const { seed, traceHash, simulatedMs, violations, around, scenario } = found;
    const file = scenario === null ? null : join(out, `${aim === undefined ? '' : `${aim}-`}seed-${seed}.yaml`);
    if (json) this.log(JSON.stringify({ seed, traceHash, simulatedMs, violations }));
    const isSaved = file !== null && this.saveScenario(file, scenario!);
    if (json || violations.length === 0) return;
    for (const line of around) this.log(`  ${line}`);
    for (const { invariant, at, text } of violations) {
      this.log(`seed ${seed}: invariant ${invariant} was violated at ${at.toFixed(3)} ms: ${text}`);
    }
    this.log(
      `  To repeat this run: baton scenario explore --seeds ${seed}${aim === undefined ? '' : ` --aim ${aim}`} --trace`,
    );
    if (isSaved) this.log(`  To run the minimal scenario: baton scenario run ${shellWord(file)} --on simulator`);
  }

  /**
   * Saves the scenario, or prints it to standard error if that fails. A full disk must neither end the search nor lose
   * its result.
   */
  private saveScenario(file: string, scenario: string): boolean {
    try {
      writeFileSync(file, scenario);
      return true;
    } catch (error) {
      printLines('stderr', [
        `baton: cannot write ${file} (${(error as NodeJS.ErrnoException).code}):`,
        ...scenario.trimEnd().split('\n'),
      ]);
      return false;
    }
  }
}
