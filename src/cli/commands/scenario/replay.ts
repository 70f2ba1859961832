import { Args, Flags } from '@oclif/core';
import { duration } from '../../../../drivers/scenario/fault-argument.js';
import { readFailureReason } from '../../../config/reading/bounded-file.js';
import { escapeControlCharacters } from '../../../config/reading/characters.js';
import { colorizerFor } from '../../../render/text/colors.js';
import type { ReplayReport } from '../../../simulation/replay/replay.js';
import { BatonCommand, EXIT, CommandFailure } from '../../command.js';
import { replayLineText, replayVerdictText, simulationEndText } from '../../output/replay-text.js';
import { ProgressLine } from '../../progress-line.js';
import { checkWritable, writeHtmlPage } from '../../report-files.js';

export default class ScenarioReplay extends BatonCommand {
  static override summary = 'Show the events in recordings, and check them by simulation';
  static override description =
    'batond writes recordings to its state directory if the configuration file sets "record: true". ' +
    '"baton scenario run --record" also writes them. This command merges the recordings of one or more nodes into one ' +
    'timeline and prints the recorded events. It also simulates each node and checks the invariants, for as long as the ' +
    'simulation agrees with the recordings. The exit code is 1 if the ' +
    'simulation differs from a recording or an invariant is violated.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> /var/lib/baton/recording-000001.jsonl',
    '<%= config.bin %> <%= command.id %> alpha-*.jsonl beta-*.jsonl --node beta --explain',
    '<%= config.bin %> <%= command.id %> recordings/*.jsonl --until 12.5s --json',
    '<%= config.bin %> <%= command.id %> recordings/*.jsonl --quiet --html night.html',
  ];
  static override enableJsonFlag = true;
  static override strict = false;
  static override args = {
    file: Args.string({ description: 'Recording files from one or more nodes of a cluster', required: true }),
  };
  static override flags = {
    until: Flags.string({
      description: 'Stop at this time after the start of the earliest recording, such as 12.5s, 300ms or 2m',
    }),
    node: Flags.string({ description: 'Show only the events of this node (all nodes are still checked)' }),
    explain: Flags.boolean({
      description: 'Show the evidence for each event, and how the simulation differs from a recording',
      default: false,
    }),
    html: Flags.string({ description: 'Write a self-contained HTML report to this file', helpValue: '<file>' }),
    quiet: Flags.boolean({ char: 'q', description: 'Print only the summary, without the events', default: false }),
  };

  async run(): Promise<ReplayReport> {
    const { argv, flags } = await this.parse(ScenarioReplay);
    await checkWritable(flags.html);
    const { recordedNodes, replayRecordings: replay } = await import('../../../simulation/replay/replay.js');
    const paint = colorizerFor(process.stdout);
    const untilMs = flags.until === undefined ? Infinity : parseUntilFlag(flags.until);
    const progress = new ProgressLine();
    let report: ReplayReport;
    try {
      if (flags.node !== undefined) requireRecordedNode(await recordedNodes(argv as string[]), flags.node);
      report = await replay(argv as string[], {
        untilMs,
        onLine: (line) => {
          if (flags.quiet || (flags.node !== undefined && line.node !== flags.node)) return;
          progress.end();
          for (const text of replayLineText(line, paint, flags.explain)) this.log(text);
        },
        onSimulationEnd: (at) => {
          if (flags.quiet) return;
          progress.end();
          this.log(simulationEndText(at, paint));
        },
        onProgress: (inputs, what) =>
          progress.show(what === 'clocks' ? `Aligning the clocks: ${inputs} inputs read` : `${inputs} inputs replayed`),
      });
    } catch (error) {
      throw toCommandFailure(error);
    } finally {
      progress.end();
    }
    for (const line of replayVerdictText(report, paint, flags.explain)) this.log(line);
    if (flags.html !== undefined) {
      const { renderReplayReport: diagramOfReplay } = await import('../../../simulation/pages/replay-page.js');
      this.log(`HTML report: ${await writeHtmlPage(diagramOfReplay(report), flags.html, 'replay.html')}`);
    }
    if (report.violation !== undefined || report.recordings.some(({ differs }) => differs !== undefined)) {
      process.exitCode = EXIT.refused;
    }
    if (flags.node === undefined) return report;
    return { ...report, timeline: report.timeline.filter(({ node }) => node === flags.node) };
  }
}

function requireRecordedNode(nodes: readonly string[], node: string): void {
  if (!nodes.includes(node)) {
    throw new CommandFailure(
      `--node ${node}: there is no recording of this node. The files contain recordings of ${nodes.join(', ')}.`,
      EXIT.usage,
    );
  }
}

function parseUntilFlag(text: string): number {
  const time = duration.safeParse(/\d$/.test(text) ? `${text}s` : text);
  if (!time.success) {
    throw new CommandFailure(
      `--until ${text} is not a valid time. Use a value such as 12.5s, 300ms or 2m.`,
      EXIT.usage,
    );
  }
  return time.data;
}

function toCommandFailure(error: unknown): unknown {
  const { name, code, message, path } = error as NodeJS.ErrnoException;
  if (name === 'RecordingError') return new CommandFailure(escapeControlCharacters(message), EXIT.usage);
  if (code === undefined || path === undefined) return error;
  const why =
    code === 'ENOENT'
      ? 'there is no such file'
      : code === 'EISDIR'
        ? 'it is a directory. Specify the files in it instead.'
        : readFailureReason(error);
  return new CommandFailure(`cannot read the recording ${path}: ${why}`, EXIT.usage);
}
