import { Flags } from '@oclif/core';
import { colorizerFor } from '../../render/text/colors.js';
import type { ScenarioReport } from '../../simulation/report.js';
import { BatonCommand, EXIT } from '../command.js';
import { runInterruptible } from '../interruption.js';
import { checkWritable, HTML_FLAG_DESCRIPTION, writeHtmlReports } from '../report-files.js';

export default class Demo extends BatonCommand {
  static override summary = 'Watch a demo cluster recover from cable, link, daemon and server failures';
  static override description =
    'Builds three servers, their switches and a client from network namespaces, injects faults, and shows the outages that the client measured. It ends with a planned move that drains connections. The namespaces are removed afterwards, and no system service is needed. If you are not root, the same scenario runs in the simulator.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --simulator',
    '<%= config.bin %> <%= command.id %> --verbose',
    '<%= config.bin %> <%= command.id %> --html demo.html',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    simulator: Flags.boolean({ description: 'Use the simulator, even when running as root', default: false }),
    verbose: Flags.boolean({ description: 'Also print the raw events of each step', default: false }),
    html: Flags.string({ description: HTML_FLAG_DESCRIPTION.split(';')[0]!, helpValue: '<file>' }),
  };

  async run(): Promise<ScenarioReport> {
    const { flags } = await this.parse(Demo);
    await checkWritable(flags.html);
    const paint = colorizerFor(process.stdout);
    const { runDemo } = await import('../../simulation/demo.js');
    const {
      demoStepHeadlineText: headlineText,
      introText,
      stepText,
      summaryText,
    } = await import('../output/demo-text.js');
    const print = (lines: string[]): void => lines.forEach((line) => this.log(line));
    const report = await runInterruptible((signal) =>
      runDemo({
        onStart: (start) => print(introText(start, paint)),
        onHeadline: (headline) => print(headlineText(headline, paint)),
        onStep: (step) => print(stepText(step, paint, flags.verbose)),
        signal,
        simulator: flags.simulator,
      }),
    );
    print(summaryText(report, paint));
    if (flags.html !== undefined) this.log(`HTML report: ${await writeHtmlReports([report], flags.html)}`);
    if (report.verdict !== 'passed') process.exitCode = EXIT.refused;
    return report;
  }
}
