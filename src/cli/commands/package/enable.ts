import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageEnable extends ClusterOperationCommand {
  static override summary = 'Turn automatic start and failover back on for a package';
  static override examples = ['<%= config.bin %> <%= command.id %> web'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageEnable);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: 'package-enable',
      package: args.name,
      dryRun: flags['dry-run'],
    });
  }
}
