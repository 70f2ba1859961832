import { Flags } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag, forceMoveFlag } from '../cluster-command.js';
import { yesFlag } from '../confirmation.js';
import type { OperatorResult } from '../operator-request.js';

export default class Surrender extends ClusterOperationCommand {
  static override summary = 'Move all packages from this node to other nodes';
  static override description =
    'If any of the packages cannot run elsewhere, the command prints the reason and moves nothing. To also keep packages from returning to this node, use "baton node halt".';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --to beta --dry-run',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    to: Flags.string({
      description: 'Node to move the packages to (default: the best available node for each package)',
    }),
    ...forceMoveFlag,
    ...yesFlag,
    ...dryRunFlag,
  };

  async run(): Promise<OperatorResult> {
    const { flags } = await this.parse(Surrender);
    const to = flags.to === undefined ? {} : { to: flags.to };
    const request = {
      ask: 'surrender',
      ...to,
      ...(flags.force && { force: true }),
      dryRun: flags['dry-run'],
    } as const;
    return this.sendAdminRequest(flags['run-dir'], request, flags);
  }
}
