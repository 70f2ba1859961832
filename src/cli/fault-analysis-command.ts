/**
 * The base class of `baton audit` and `baton what-if`, which predict the effect of faults on the running cluster or on
 * the cluster that a configuration file describes.
 */

import { NoDaemon } from '../client/control.js';
import { readClusterFile } from '../config/parse.js';
import { reservedNodeNameProblem } from '../config/rules/reserved-names.js';
import { shellWord } from '../config/shell-quote.js';
import type { WhatIfSituation } from '../simulation/what-if/situation.js';
import { BatonCommand, EXIT, CommandFailure } from './command.js';
import { runInterruptible } from './interruption.js';

export abstract class FaultAnalysisCommand extends BatonCommand {
  /**
   * Returns the cluster to simulate. It is read from the file if `--config` is on the command line, and otherwise from
   * the running daemon. Throws `NoDaemon` or `ClusterFileError`.
   */
  protected async situation(flags: { config: string; 'run-dir': string }): Promise<WhatIfSituation> {
    return this.hasConfigFlag()
      ? this.situationOfFile(flags.config)
      : this.simulatable(await this.liveSituation(flags));
  }

  /** Returns the cluster that a configuration file describes. Throws `ClusterFileError`. */
  protected async situationOfFile(path: string): Promise<WhatIfSituation> {
    const { whatIfInputFromConfig } = await import('../simulation/what-if/situation.js');
    return this.simulatable(whatIfInputFromConfig(readClusterFile(path).text, path));
  }

  private simulatable(situation: WhatIfSituation): WhatIfSituation {
    // Reject a node named `arbiter`, because the simulator would mistake it for the arbiter and predict failures that
    // cannot happen.
    const reserved = reservedNodeNameProblem(situation.cluster);
    if (reserved !== null) throw new CommandFailure(`this cluster cannot be simulated: ${reserved}`, EXIT.usage);
    return situation;
  }

  private async liveSituation(flags: { config: string; 'run-dir': string }): Promise<WhatIfSituation> {
    // Import lazily, so that `--help` and flag errors do not load the simulator.
    const { whatIfInputFromStatus: situationOfNode } = await import('../simulation/what-if/situation.js');
    try {
      return await this.withDaemon(flags['run-dir'], async (control) => {
        const [{ text, path }, { status }] = await Promise.all([control.clusterFile(), control.status()]);
        return situationOfNode(text, path, status);
      });
    } catch (error) {
      if (error instanceof NoDaemon) {
        error.message += `\nTo simulate a configuration file without a running cluster, add: --config ${shellWord(flags.config)}`;
      }
      throw error;
    }
  }

  /** Runs work that Ctrl-C can cancel, and throws `CommandFailure` if it is canceled. */
  protected runCancelable<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return runInterruptible((signal) =>
      work(signal).catch((error: unknown) => {
        throw signal.aborted ? new CommandFailure((signal.reason as Error).message) : error;
      }),
    );
  }

  /**
   * Returns whether `--config` is on the command line. BATON_CONFIG does not count, because it only sets the file's
   * path and does not ask to ignore the live cluster.
   */
  protected hasConfigFlag(): boolean {
    return this.argv.some((arg) => arg === '--config' || arg.startsWith('--config='));
  }
}
