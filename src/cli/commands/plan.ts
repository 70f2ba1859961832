import { Args } from '@oclif/core';
import { formatConfigProblem } from '../../config/problem.js';
import { colorizerFor } from '../../render/text/colors.js';
import { applyConfigFlags } from '../apply-config-command.js';
import { BatonCommand, EXIT } from '../command.js';
import { changePlanText } from '../output/plan-text.js';
import { planConfigChange, whyConfigPlanIsBlocked, type ConfigChangePlan } from '../plan.js';
import { SimulationProgress } from '../simulation-progress.js';
import { readClusterFileToApply } from '../trusted-file.js';

/** No change waits for this command, so it allows for the largest supported cluster on a busy host. */
const REHEARSAL_LIMIT_MS = 300_000;

export default class Plan extends BatonCommand {
  static override summary = 'Preview the effect of applying a configuration file';
  static override description =
    'Lists the differences from the active configuration. Every online node checks the file against its own interfaces, systemd units, scripts and agents, and the simulator predicts the downtime of each virtual IP. Nothing is changed, so a new "command" check is not tried until you apply the file. The exit code is 1 if the file cannot be applied now.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> ./cluster.yaml',
  ];
  static override enableJsonFlag = true;
  static override args = {
    file: Args.string({ description: 'Configuration file to preview (default: the file given by --config)' }),
  };

  static override flags = { rehearsal: applyConfigFlags.rehearsal };

  async run(): Promise<ConfigChangePlan> {
    const { args, flags } = await this.parse(Plan);
    const name = args.file ?? flags.config;
    const file = await readClusterFileToApply(name, flags['state-dir']);
    const paint = colorizerFor(process.stdout);
    const progress = new SimulationProgress(this.jsonEnabled());
    progress.show('Checking the configuration on every node');
    const options = { ...flags, triesCommands: false, rehearsalLimitMs: REHEARSAL_LIMIT_MS };
    const plan = await this.withDaemon(flags['run-dir'], (control) =>
      planConfigChange(control, name, file, options, (text) => progress.show(text)),
    ).finally(() => progress.end());
    for (const warning of file.warnings) this.log(`${paint.warn('warning')} ${formatConfigProblem(name, warning)}`);
    for (const line of changePlanText(plan, paint)) this.log(line);
    for (const text of plan.losses ?? []) this.log(`${paint.warn('warning')} ${text}`);
    const problems = whyConfigPlanIsBlocked(plan);
    for (const text of problems) this.logToStderr(`baton: ${text}`);
    if (problems.length > 0) process.exitCode = EXIT.refused;
    return plan;
  }
}
