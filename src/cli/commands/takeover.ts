import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag, forceMoveFlag } from '../cluster-command.js';
import { yesFlag } from '../confirmation.js';
import type { OperatorResult } from '../operator-request.js';

export default class Takeover extends ClusterOperationCommand {
  static override summary = 'Move all packages from another node to this node';
  static override description =
    'If this node cannot run all of the packages, the command prints the reason and moves nothing.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> beta',
    '<%= config.bin %> <%= command.id %> beta --dry-run',
  ];
  static override enableJsonFlag = true;
  static override args = { node: Args.string({ description: 'Node to take the packages from', required: true }) };
  static override flags = { ...forceMoveFlag, ...yesFlag, ...dryRunFlag };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(Takeover);
    const request = {
      ask: 'takeover',
      node: args.node,
      ...(flags.force && { force: true }),
      dryRun: flags['dry-run'],
    } as const;
    return this.sendAdminRequest(flags['run-dir'], request, flags);
  }
}
