import { Flags } from '@oclif/core';
import { availableParallelism } from 'node:os';
import type { AuditResult as AuditReport } from '../../simulation/what-if/audit.js';
import { EXIT } from '../command.js';
import { checkWritable, writeHtmlPage } from '../report-files.js';
import { auditText } from '../output/audit-text.js';
import { colorizerFor } from '../../render/text/colors.js';
import { SimulationProgress } from '../simulation-progress.js';
import { FaultAnalysisCommand } from '../fault-analysis-command.js';

export default class Audit extends FaultAnalysisCommand {
  static override summary = 'Find single points of failure by simulating every fault, and suggest fixes';
  static override description = `Simulates the failure of each interface, cable, switch, trunk, private network, node, daemon, arbiter and ping target, one at a time. The simulation starts from the current state of the cluster, or from a configuration file if you pass --config on the command line. The real cluster is not affected. The report lists each single point of failure with a fix, warns about settings that conflict, and shows the downtime and the resulting active node for each fault. List your switches under "switches" in the configuration file to make the audit more accurate. The exit code is ${EXIT.refused} if there is a single point of failure, or if a package could not be audited.`;
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --double',
    '<%= config.bin %> <%= command.id %> --html audit.html',
    '<%= config.bin %> <%= command.id %> --config ./cluster.yaml --json',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    double: Flags.boolean({
      description:
        'Also simulate every pair of faults, and report the pairs that cause more damage than either fault alone',
      default: false,
    }),
    jobs: Flags.integer({ description: 'Number of simulations to run in parallel (default: one per CPU)', min: 1 }),
    html: Flags.string({ description: 'Write a self-contained HTML report to this file', helpValue: '<file>' }),
  };

  async run(): Promise<AuditReport> {
    const { flags } = await this.parse(Audit);
    await checkWritable(flags.html);
    const situation = await this.situation(flags);
    const { runAudit: audit } = await import('../../simulation/what-if/audit.js');
    const progress = new SimulationProgress(this.jsonEnabled());
    const report = await this.runCancelable((signal) =>
      audit(situation, {
        double: flags.double,
        jobs: flags.jobs ?? availableParallelism(),
        onTried: (done, all) => progress.show(`${done} of ${all} faults simulated`),
        signal,
      }),
    ).finally(() => progress.end());
    for (const line of auditText(report, colorizerFor(process.stdout))) this.log(line);
    if (flags.html !== undefined) this.log(`HTML report: ${await this.writeHtmlReport(report, flags.html)}`);
    if (report.findings.length + report.unjudged.length > 0) process.exitCode = EXIT.refused;
    return report;
  }

  private async writeHtmlReport(report: AuditReport, path: string): Promise<string> {
    const { renderAuditReport: diagramOfAudit } = await import('../../simulation/pages/audit-page.js');
    return writeHtmlPage(diagramOfAudit(report), path, 'audit.html');
  }
}
