import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageDisable extends ClusterOperationCommand {
  static override summary = 'Turn off automatic start and failover for a package';
  static override description =
    'A running package keeps running on its current node. You can still start and move the package manually.';
  static override examples = ['<%= config.bin %> <%= command.id %> web'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageDisable);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: 'package-disable',
      package: args.name,
      dryRun: flags['dry-run'],
    });
  }
}
