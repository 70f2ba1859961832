import { Flags } from '@oclif/core';
import { duration, parseFault, splitFaultLine } from '../../../drivers/scenario/scenario.js';
import { colorizerFor } from '../../render/text/colors.js';
import { splitNodeAndNic } from '../../render/text/subject.js';
import type { FaultImpactPrediction } from '../../simulation/what-if/prediction.js';
import type { WhatIfSituation } from '../../simulation/what-if/situation.js';
import type { TimedFault } from '../../simulation/what-if/user-faults.js';
import { EXIT, CommandFailure } from '../command.js';
import { FaultAnalysisCommand } from '../fault-analysis-command.js';
import { formatWhatIfPrediction } from '../output/prediction-text.js';
import { checkWritable, writeHtmlReports } from '../report-files.js';
import { SimulationProgress } from '../simulation-progress.js';

export default class WhatIf extends FaultAnalysisCommand {
  static override summary = 'Predict what would happen to the cluster after one or more faults';
  static override description =
    'Copies the current state of the cluster into the simulator, including its packages, active nodes, failed interfaces, offline nodes and locks, and injects the faults there. The output shows the resulting events, the downtime that clients would see, and the node on which each package would end up. The real cluster is not affected. With --config on the command line, the simulation starts from that configuration file, with all components healthy. Faults use the same syntax as in scenario files, such as "power-off NODE" or "cut NODE.INTERFACE".';
  static override examples = [
    '<%= config.bin %> <%= command.id %> "power-off alpha"',
    '<%= config.bin %> <%= command.id %> "cut alpha.eth0" "switch-off right" --at 0s,2s',
    '<%= config.bin %> <%= command.id %> "kill beta" "arbiter-off" --config ./cluster.yaml',
    '<%= config.bin %> <%= command.id %> "client-off 10.77.0.254" --json',
  ];
  static override enableJsonFlag = true;
  static override strict = false;
  static override usage = ['what-if FAULT... [--at TIMES] [--rehearsals N] [--config FILE]'];
  static override flags = {
    at: Flags.string({
      description: 'When each fault occurs, as a comma-separated list such as 0s,2s (default: all at once)',
    }),
    rehearsals: Flags.integer({
      description:
        'Number of simulation runs. Each run injects the faults at a different point between heartbeats. Events are shown for the first run only',
      default: 3,
      min: 1,
      max: 1000,
    }),
    html: Flags.string({
      description: 'Write a self-contained HTML report of the first simulation run to this file',
      helpValue: '<file>',
    }),
  };

  async run(): Promise<FaultImpactPrediction> {
    const { argv, flags } = await this.parse(WhatIf);
    const written = this.faults(argv as string[], flags.at);
    await checkWritable(flags.html);
    const situation = await this.situation(flags);
    const faults = written.map(({ at, fault }) => ({ at, fault: withDottedInterfaces(fault, situation) }));
    const { predictFaultImpact: predict } = await import('../../simulation/what-if/prediction.js');
    const progress = new SimulationProgress(this.jsonEnabled());
    const prediction = await this.runCancelable((signal) =>
      predict(situation, faults, {
        rehearsals: flags.rehearsals,
        onProgress: (run, ms) =>
          progress.show(`Simulation run ${run} of ${flags.rehearsals}: ${Math.floor(ms / 1000)} s simulated`),
        signal,
      }),
    ).finally(() => progress.end());
    for (const line of formatWhatIfPrediction(prediction, colorizerFor(process.stdout))) this.log(line);
    if (flags.html !== undefined) this.log(`HTML report: ${await writeHtmlReports([prediction.drill], flags.html)}`);
    return prediction;
  }

  private faults(given: string[], at: string | undefined): TimedFault[] {
    const joined = given.join(' ');
    const faultTexts = !given.every(isFault) && isFault(joined) ? [joined] : given;
    if (faultTexts.length === 0) {
      throw new CommandFailure(
        'no fault was specified. Put each fault in quotes, for example: baton what-if "power-off alpha"',
        EXIT.usage,
      );
    }
    const times = at === undefined ? faultTexts.map(() => 0) : at.split(',').map((text) => this.parseTime(text));
    if (times.length !== faultTexts.length) {
      throw new CommandFailure(
        `--at needs one time for each fault (times given: ${times.length}, faults given: ${faultTexts.length})`,
        EXIT.usage,
      );
    }
    const first = Math.min(...times);
    return faultTexts.flatMap((line, i) => splitFaultLine(line).map((fault) => ({ at: times[i]! - first, fault })));
  }

  private parseTime(text: string): number {
    const read = duration.safeParse(text.trim());
    if (read.success) return read.data;
    throw new CommandFailure(`--at: "${text}" is not a valid time. Use a duration such as 2s or 500ms.`, EXIT.usage);
  }
}

/** Rewrites NODE/NIC to the NODE.NIC of a fault. The name of a switch or a trunk may contain a slash too. */
function withDottedInterfaces(fault: string, { cluster, wiring }: WhatIfSituation): string {
  const nodes = cluster.nodes.map(({ name }) => name);
  const otherNames = [...Object.keys(wiring.switches), ...Object.values(wiring.trunks).flat()];
  return fault.replace(/\S+/g, (word) => {
    const { node, nic } = splitNodeAndNic(word, nodes, otherNames);
    return node === undefined ? word : `${node}.${nic}`;
  });
}

/**
 * Returns whether the text parses as a fault. This lets the command accept a fault without quotes, even if a node is
 * named like a fault, as in `kill arbiter-off`.
 */
function isFault(text: string): boolean {
  try {
    // An interface may still be written as NODE/NIC here.
    splitFaultLine(text).forEach((fault) => parseFault(fault.replace(/(?<= [\w-]+)\/(?=[^\s/]+(?: |$))/, '.')));
    return true;
  } catch {
    return false;
  }
}
