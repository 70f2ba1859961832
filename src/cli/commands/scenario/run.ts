import { join } from 'node:path';
import { Args, Flags } from '@oclif/core';
import type { Scenario } from '../../../../drivers/scenario/scenario.js';
import { colorizerFor, type Colorizer } from '../../../render/text/colors.js';
import type { ScenarioBackendName } from '../../../simulation/labs.js';
import { listScenarios, loadScenario } from '../../../simulation/load.js';
import { skippedReport, type ScenarioReport } from '../../../simulation/report.js';
import { conditionLists, runConditions } from '../../../simulation/run-conditions.js';
import { runScenario, type ScenarioRunOptions } from '../../../simulation/scenario-run.js';
import { BatonCommand, EXIT, CommandFailure } from '../../command.js';
import { runInterruptible } from '../../interruption.js';
import { scenarioSummaryText, scenarioVerdictText } from '../../output/scenario-text.js';
import { TimelinePrinter } from '../../output/scenario-timeline.js';
import {
  checkWritable,
  HTML_FLAG_DESCRIPTION,
  ensureWritableDirectory,
  writeJunit,
  writeHtmlReports,
} from '../../report-files.js';

interface RunFlags {
  on: ScenarioBackendName;
  quiet: boolean;
  verbose: boolean;
}

export default class ScenarioRun extends BatonCommand {
  static override summary = 'Run failure scenarios in the simulator or in network namespaces, and check the results';
  static override description =
    'A scenario is a YAML file that describes a test cluster, a sequence of faults and the expected results. With --on kernel, the scenario runs real daemons in temporary network namespaces. This needs root, and does not affect the network of the host. If a scenario names a configuration file, nothing from that file is run. Commands that a scenario spells out do run as root on the kernel. They do not reach the processes, systemd, mounts or watchdog of the host, but they can write its files and disks.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> cable-pulled',
    '<%= config.bin %> <%= command.id %> --all --on simulator',
    '<%= config.bin %> <%= command.id %> ./mine.yaml --on kernel --times 5',
    '<%= config.bin %> <%= command.id %> cable-pulled --html cable-pulled.html',
    '<%= config.bin %> <%= command.id %> --all --quiet --html pictures/ --junit drills.xml',
  ];
  static override enableJsonFlag = true;
  static override strict = false;
  static override args = {
    scenario: Args.string({ description: 'Names of included scenarios, or paths of scenario files' }),
  };
  static override flags = {
    on: Flags.option({
      options: ['simulator', 'kernel'] as const,
      description: 'Where to run the scenarios: in the simulator, or on this kernel in network namespaces',
      default: 'simulator' as const,
    })(),
    all: Flags.boolean({ description: 'Run every scenario that is included with baton', default: false }),
    times: Flags.integer({ description: 'Run each scenario this many times', default: 1, min: 1 }),
    html: Flags.string({ description: HTML_FLAG_DESCRIPTION, helpValue: '<file>' }),
    junit: Flags.string({ description: 'Write the results to this file as JUnit XML', helpValue: '<file>' }),
    record: Flags.string({
      description: 'Save recordings of all daemons in this directory, for use with "baton scenario replay"',
      helpValue: '<directory>',
    }),
    quiet: Flags.boolean({ char: 'q', description: 'Print only whether each scenario passed', default: false }),
    verbose: Flags.boolean({ char: 'v', description: 'Also show the start-up', default: false }),
  };

  async run(): Promise<ScenarioReport[]> {
    const { argv, flags } = await this.parse(ScenarioRun);
    const names = flags.all ? listScenarios() : (argv as string[]);
    if (names.length === 0) {
      throw new CommandFailure(
        'no scenario was specified. Give a name or a file, or use --all. To see the names, run: baton scenario list',
        EXIT.usage,
      );
    }
    const scenarios = names.map((name) => loadScenario(name));
    for (const path of [flags.html, flags.junit]) await checkWritable(path);
    if (flags.record !== undefined) await ensureWritableDirectory(flags.record);
    const paint = colorizerFor(process.stdout);
    const reports: ScenarioReport[] = [];
    const isComplete = await runInterruptible(async (signal) => {
      for (let round = 0; round < flags.times; round++) {
        for (const scenario of scenarios) {
          if (signal.aborted) return false;
          const isOne = flags.times * scenarios.length === 1;
          const record = flags.record && (isOne ? flags.record : join(flags.record, `${scenario.name}-${round + 1}`));
          reports.push(await this.runAndPrint(scenario, flags, paint, { signal, ...(record && { record }) }));
        }
      }
      return true;
    });
    if (reports.length > 1) for (const line of scenarioSummaryText(reports, paint)) this.log(line);
    if (flags.html !== undefined) this.log(`HTML report: ${await writeHtmlReports(reports, flags.html)}`);
    if (flags.junit !== undefined) this.log(`JUnit report: ${await writeJunit(reports, flags.junit)}`);
    const nothingRan = reports.every(({ verdict }) => verdict === 'skipped');
    if (!isComplete || nothingRan || reports.some(({ verdict }) => verdict === 'failed')) {
      process.exitCode = EXIT.refused;
    }
    return reports;
  }

  private async runAndPrint(
    scenario: Scenario,
    flags: RunFlags,
    paint: Colorizer,
    options: Pick<ScenarioRunOptions, 'signal' | 'record'>,
  ): Promise<ScenarioReport> {
    const report = await this.runInLab(scenario, flags, paint, options);
    for (const line of scenarioVerdictText(report, paint, flags.quiet)) this.log(line);
    return report;
  }

  private async runInLab(
    scenario: Scenario,
    { on, quiet, verbose }: RunFlags,
    paint: Colorizer,
    options: Pick<ScenarioRunOptions, 'signal' | 'record'>,
  ): Promise<ScenarioReport> {
    if (!scenario.labs.includes(on)) {
      return skippedReport(scenario, on, scenario.why ?? `this scenario does not support --on ${on}`);
    }
    const { openScenarioBackend: openLab } = await import('../../../simulation/labs.js');
    const lab = await openLab(on, scenario);
    if (typeof lab === 'string') return skippedReport(scenario, on, lab);
    if (!quiet) this.log(paint.bold(`${scenario.name}: ${scenario.title} (${on})`));
    for (const { heading, lines } of conditionLists(runConditions(scenario, on))) {
      this.logLines([`${heading}:`, ...lines.map((line) => `  ${line}`)].join('\n'));
    }
    if (quiet) return runScenario(scenario, lab, options);
    const timeline = new TimelinePrinter(scenario, verbose, paint, (line) => this.log(line));
    const report = await runScenario(scenario, lab, { onLine: (line) => timeline.print(line), ...options });
    timeline.end(report.verdict);
    return report;
  }
}
