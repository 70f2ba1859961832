import { Flags } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

const AFTER_FORCE =
  'Connect each missing node to the network before you power it on, so that it learns of the forced quorum.';

export default class ClusterRun extends ClusterOperationCommand {
  static override summary = 'Start the packages again after "baton cluster halt", or leave maintenance mode';
  static override description =
    'With --force, this node forms a cluster with the nodes that it can reach now, even if they are not a quorum. Make sure first that all other nodes are powered off. A node that is still running may serve the same virtual IPs, which is a split brain.';
  static override aliases = ['cluster:start'];
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --force --dry-run',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    force: Flags.boolean({
      description: 'Form a cluster without the unreachable nodes, which you have confirmed to be powered off',
      default: false,
    }),
    ...dryRunFlag,
  };

  async run(): Promise<OperatorResult> {
    const { flags } = await this.parse(ClusterRun);
    const { force } = flags;
    const dryRun = flags['dry-run'];
    const result = await this.sendAdminRequest(flags['run-dir'], { ask: 'cluster-run', force, dryRun });
    if (force && !dryRun) this.log(AFTER_FORCE);
    return result;
  }
}
