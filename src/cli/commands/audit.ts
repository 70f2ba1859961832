import { availableParallelism } from 'node:os';
import { Flags } from '@oclif/core';
import { parseDuration } from '../../config/values/duration.js';
import { colorizerFor } from '../../render/text/colors.js';
import type { AcceptanceCriteria, JudgedAudit } from '../../simulation/what-if/acceptance/verdict.js';
import { CommandFailure, EXIT } from '../command.js';
import { FaultAnalysisCommand } from '../fault-analysis-command.js';
import { auditText, verdictText } from '../output/audit-text.js';
import { checkWritable, writeHtmlPage, writeTextFile } from '../report-files.js';
import { SimulationProgress } from '../simulation-progress.js';

export default class Audit extends FaultAnalysisCommand {
  static override summary =
    'Simulate every fault, and check for single points of failure, long downtime and harmful edits';
  static override description = `Simulates the failure of each interface, cable, switch, trunk, private network, node, daemon, arbiter, ping target and service, one at a time. The simulation starts from the current state of the cluster, or from a configuration file if you pass --config on the command line. The real cluster is not affected. The report lists each single point of failure with a fix, warns about settings that conflict, and shows the downtime and the resulting active node for each fault. List your switches under "switches" in the configuration file to make the audit more accurate. The exit code is ${EXIT.refused} if there is a single point of failure, or if a package could not be audited. The failure of a service counts only with --max-downtime or --against. With --against, the single points of failure that both files have do not count.`;
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --double',
    '<%= config.bin %> <%= command.id %> --html audit.html',
    '<%= config.bin %> <%= command.id %> --config ./cluster.yaml --json',
    '<%= config.bin %> <%= command.id %> --config ./cluster.yaml --against ./old.yaml --max-downtime 10s --junit audit.xml',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    double: Flags.boolean({
      description:
        'Also simulate every pair of faults, and report the pairs that cause more damage than either fault alone',
      default: false,
    }),
    'max-downtime': Flags.string({
      description: 'Fail if a fault takes a package down for longer than this, such as 5s or 500ms',
      helpValue: '<duration>',
    }),
    against: Flags.string({
      description: 'Compare with this earlier configuration file, and fail only for what became worse; needs --config',
      helpValue: '<file>',
    }),
    junit: Flags.string({
      description: 'Write the result of each fault to this file as JUnit XML',
      helpValue: '<file>',
    }),
    jobs: Flags.integer({ description: 'Number of simulations to run in parallel (default: one per CPU)', min: 1 }),
    html: Flags.string({ description: 'Write a self-contained HTML report to this file', helpValue: '<file>' }),
  };

  async run(): Promise<JudgedAudit> {
    const { flags } = await this.parse(Audit);
    for (const path of [flags.html, flags.junit]) await checkWritable(path);
    const criteria = await this.criteria(flags['max-downtime'], flags.against);
    const situation = await this.situation(flags);
    const { runJudgedAudit } = await import('../../simulation/what-if/acceptance/verdict.js');
    const progress = new SimulationProgress(this.jsonEnabled());
    const startedAt = performance.now();
    const report = await this.runCancelable((signal) =>
      runJudgedAudit(situation, criteria, {
        double: flags.double,
        jobs: flags.jobs ?? availableParallelism(),
        onTried: (done, all) => progress.show(`${done} of ${all} faults simulated`),
        signal,
      }),
    ).finally(() => progress.end());
    const paint = colorizerFor(process.stdout);
    for (const line of [...auditText(report, paint), ...verdictText(report.verdict, paint)]) this.log(line);
    if (flags.html !== undefined) this.log(`HTML report: ${await this.writeHtmlReport(report, flags.html)}`);
    if (flags.junit !== undefined) {
      const { auditToJunit } = await import('../output/audit-junit.js');
      this.log(
        `JUnit report: ${await writeTextFile(flags.junit, auditToJunit(report, performance.now() - startedAt))}`,
      );
    }
    if (!report.verdict.isAccepted) process.exitCode = EXIT.refused;
    return report;
  }

  private async criteria(limit: string | undefined, path: string | undefined): Promise<AcceptanceCriteria> {
    const maxDowntimeMs = limit === undefined ? undefined : parseDuration(limit);
    if (maxDowntimeMs === null) {
      throw new CommandFailure(
        `--max-downtime: "${limit!}" is not a duration. Write one such as 5s or 500ms.`,
        EXIT.usage,
      );
    }
    // The faults that a running cluster has now would make it look worse than any file.
    if (path !== undefined && !this.hasConfigFlag()) {
      throw new CommandFailure(
        '--against compares two configuration files. Name the new one with --config.',
        EXIT.usage,
      );
    }
    return {
      ...(maxDowntimeMs !== undefined && { maxDowntimeMs }),
      ...(path !== undefined && { against: { path, situation: await this.situationOfFile(path) } }),
    };
  }

  private async writeHtmlReport(report: JudgedAudit, path: string): Promise<string> {
    const { renderAuditReport: diagramOfAudit } = await import('../../simulation/pages/audit-page.js');
    return writeHtmlPage(diagramOfAudit(report), path, 'audit.html');
  }
}
