import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageResetFailed extends ClusterOperationCommand {
  static override summary = "Clear a package's failures, bans and back-off, and retry it now";
  static override description =
    'If the package was disabled because a program failed, it is enabled again. A running package is not interrupted, except that a delayed failover or failback now goes ahead. The command also clears the alarm that an exclusive package may have run twice.';
  static override aliases = ['package:cleanup'];
  static override examples = ['<%= config.bin %> <%= command.id %> web'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageResetFailed);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: 'package-reset-failed',
      package: args.name,
      dryRun: flags['dry-run'],
    });
  }
}
