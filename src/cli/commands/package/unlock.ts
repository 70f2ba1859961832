import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageUnlock extends ClusterOperationCommand {
  static override summary = 'Unlock a package and resume monitoring it';
  static override examples = ['<%= config.bin %> <%= command.id %> db'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageUnlock);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: 'package-unlock',
      package: args.name,
      dryRun: flags['dry-run'],
    });
  }
}
