import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import { yesFlag } from '../../confirmation.js';
import type { OperatorResult } from '../../operator-request.js';

export default class NodeRun extends ClusterOperationCommand {
  static override summary = 'Return a node to service after "baton node halt" or "baton node remove"';
  static override aliases = ['node:unstandby', 'node:online', 'node:start'];
  static override examples = ['<%= config.bin %> <%= command.id %> beta'];
  static override enableJsonFlag = true;
  static override args = { node: Args.string({ description: 'Name of the node', required: true }) };
  static override flags = { ...yesFlag, ...dryRunFlag };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(NodeRun);
    const request = { ask: 'node-run', node: args.node, dryRun: flags['dry-run'] } as const;
    return this.sendAdminRequest(flags['run-dir'], request, flags);
  }
}
