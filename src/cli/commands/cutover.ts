import { Flags } from '@oclif/core';
import { readClusterKeys } from '../../config/key.js';
import { readClusterFile } from '../../config/parse.js';
import { shellWord } from '../../config/shell-quote.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { findOwnNode } from '../../host/own-node.js';
import { BatonCommand, CommandFailure } from '../command.js';
import { planHandBack } from '../cutover/back.js';
import { type CutoverPlan, readStatus } from '../cutover/context.js';
import { planCutover } from '../cutover/forward.js';
import { inspectKeepalived } from '../cutover/keepalived.js';
import { runInterruptible } from '../interruption.js';

interface CutoverResult {
  summary: string;
  steps: string[];
  next: string;
  dryRun: boolean;
}

const errorText = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export default class Cutover extends BatonCommand {
  static override summary = 'Take over the virtual IPs from keepalived without an outage, or hand them back';
  static override description =
    "Run this command on each node: on keepalived's backup first, and on its master last. If each node is master for some addresses, run it on all nodes at the same time. It starts batond, ends and disables keepalived, and lets batond adopt the addresses in place. With --back, run it on the active node first. The command is safe to repeat, and restores the previous state if a step fails.";
  static override examples = [
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --back',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    back: Flags.boolean({ description: 'Hand this node back to keepalived', default: false }),
    'dry-run': Flags.boolean({ description: 'Show the steps without changing anything', default: false }),
    node: Flags.string({ description: 'Name of this node in the configuration file (default: the host name)' }),
    timeout: Flags.integer({
      description: 'Longest wait for another node or a package, in seconds',
      default: 300,
      min: 1,
    }),
  };

  async run(): Promise<CutoverResult> {
    const { flags } = await this.parse(Cutover);
    if (process.getuid?.() !== 0) throw new CommandFailure('this command starts and stops services. Run it as root.');
    const { cluster } = readClusterFile(flags.config);
    if (floatingAddresses(cluster).length === 0) {
      throw new CommandFailure(
        `${flags.config} has no virtual IP. To create the packages, run: baton import ${shellWord((await inspectKeepalived()).config)} --write`,
      );
    }
    if (!flags.back) readClusterKeys(cluster.key);
    const runDir = flags['run-dir'];
    const self = findOwnNode(cluster, flags.node ?? (await readStatus({ runDir }))?.node, flags['state-dir']);
    return runInterruptible(async (signal) => {
      const context = {
        cluster,
        self,
        runDir,
        timeoutMs: flags.timeout * 1000,
        signal,
        log: (line: string) => this.log(line),
      };
      const plan = await (flags.back ? planHandBack : planCutover)(context);
      this.log(plan.summary);
      for (const [i, { text, perform }] of plan.steps.entries()) {
        this.log(`${i + 1}. ${text}`);
        if (!flags['dry-run']) await perform().catch((error: unknown) => this.#recover(plan, i + 1, error));
      }
      if (flags['dry-run']) this.log('This was a dry run, so nothing was changed.');
      else if (plan.steps.length > 0) this.log(plan.next);
      return {
        summary: plan.summary,
        steps: plan.steps.map(({ text }) => text),
        next: plan.next,
        dryRun: flags['dry-run'],
      };
    });
  }

  async #recover(plan: CutoverPlan, step: number, error: unknown): Promise<never> {
    const state = await plan
      .recover()
      .catch(
        (second: unknown) =>
          `The previous state could not be restored: ${errorText(second)}\nRun "baton doctor", and repeat this command.`,
      );
    throw new CommandFailure(`step ${step} failed: ${errorText(error)}\n${state}`);
  }
}
