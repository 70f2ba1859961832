import { Args, Flags } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageClear extends ClusterOperationCommand {
  static override summary = 'Confirm that an unclean package has completely stopped on this node';
  static override description =
    'A package is unclean when baton cannot confirm that its programs have stopped or its storage has been released. Run this command on the affected node, after you have checked this yourself. If the storage is still in use here, starting the package on another node will corrupt the data.';
  static override examples = ['<%= config.bin %> <%= command.id %> db'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = {
    force: Flags.boolean({
      description: 'Clear the package even if baton still detects a running program or storage in use',
      default: false,
    }),
    ...dryRunFlag,
  };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageClear);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: 'package-clear',
      package: args.name,
      force: flags.force,
      dryRun: flags['dry-run'],
    });
  }
}
