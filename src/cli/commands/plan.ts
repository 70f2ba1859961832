import { Args } from '@oclif/core';
import { readClusterFile } from '../../config/parse.js';
import { showProblem } from '../../config/problem.js';
import { BatonCommand, EXIT } from '../command.js';
import { paintFor } from '../output/paint.js';
import { planText } from '../output/plan-text.js';
import { makePlan, problemsOf, type Plan as Planned } from '../plan.js';
import { ProgressLine } from '../progress-line.js';

export default class Plan extends BatonCommand {
  static override summary = 'say what applying a cluster file would do, and check it on every node';
  static override description =
    'Each node compares the file with its NICs, units, scripts and agents. The simulator tells how long each address is without an answer. Nothing changes. Exit code 1: it cannot be applied as things are.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> ./cluster.yaml',
  ];
  static override enableJsonFlag = true;
  static override args = { file: Args.string({ description: 'cluster file (default: --config)' }) };

  async run(): Promise<Planned> {
    const { args, flags } = await this.parse(Plan);
    const name = args.file ?? flags.config;
    const file = readClusterFile(name);
    const paint = paintFor(process.stdout);
    const progress = new ProgressLine();
    progress.show('every node reads the file');
    const plan = await this.withDaemon(flags['run-dir'], (control) =>
      makePlan(control, flags['run-dir'], name, file, true),
    ).finally(() => progress.end());
    for (const warning of file.warnings) this.log(`${paint.warn('warning')} ${showProblem(name, warning)}`);
    for (const line of planText(plan, paint)) this.log(line);
    const problems = problemsOf(plan);
    for (const text of problems) this.logToStderr(`baton: ${text}`);
    if (problems.length > 0) process.exitCode = EXIT.refused;
    return plan;
  }
}
