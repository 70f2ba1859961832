import { Flags } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class ClusterHalt extends ClusterOperationCommand {
  static override summary = 'Stop all packages on all nodes, or enter maintenance mode';
  static override description =
    'batond keeps running on every node. To start the packages again, or to leave maintenance mode, use "baton cluster run".';
  static override aliases = ['cluster:stop'];
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %> --keep-packages',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    'keep-packages': Flags.boolean({
      description:
        'Enter maintenance mode: stop monitoring and failover, but leave programs and virtual IPs in place, even while batond is stopped',
      default: false,
    }),
    ...dryRunFlag,
  };

  async run(): Promise<OperatorResult> {
    const { flags } = await this.parse(ClusterHalt);
    return this.sendAdminRequest(flags['run-dir'], {
      ask: flags['keep-packages'] ? 'cluster-keep' : 'cluster-halt',
      dryRun: flags['dry-run'],
    });
  }
}
