import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import { yesFlag } from '../../confirmation.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageEnable extends ClusterOperationCommand {
  static override summary = 'Turn automatic start and failover back on for a package';
  static override examples = ['<%= config.bin %> <%= command.id %> web'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = { ...yesFlag, ...dryRunFlag };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageEnable);
    const request = {
      ask: 'package-enable',
      package: args.name,
      dryRun: flags['dry-run'],
    } as const;
    return this.sendAdminRequest(flags['run-dir'], request, flags);
  }
}
