import { Args } from '@oclif/core';
import { ClusterOperationCommand } from '../../cluster-command.js';
import { lockFlags, parseLockFlags } from '../../lock-flags.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageLock extends ClusterOperationCommand {
  static override summary = 'Suspend the monitoring of a package during maintenance';
  static override description =
    'While a package is locked, baton does not monitor or restart its programs, and refuses commands that would move or stop it. The package still fails over if its node goes offline or is stopped, or if its network goes down on that node.';
  static override examples = ['<%= config.bin %> <%= command.id %> db --for 2h --reason "new index"'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = lockFlags;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageLock);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: 'package-lock',
      package: args.name,
      ...parseLockFlags(flags),
    });
  }
}
