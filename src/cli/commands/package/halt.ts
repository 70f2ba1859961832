import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageHalt extends ClusterOperationCommand {
  static override summary = 'Stop a package';
  static override description =
    'Stops the programs of the package and removes its virtual IPs. The package stays stopped until you run "baton package start".';
  static override aliases = ['package:stop'];
  static override examples = ['<%= config.bin %> <%= command.id %> web'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageHalt);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: 'package-halt',
      package: args.name,
      dryRun: flags['dry-run'],
    });
  }
}
