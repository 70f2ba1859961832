import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class NodeUnfence extends ClusterOperationCommand {
  static override summary = 'Undo the fencing of a node';
  static override description =
    'Restores the access that fencing cut off, by running the "on" action of each fence agent for the node that has "action: off". By default, baton does this automatically once heartbeats arrive from the node and it has released its packages. You need this command if the node cannot send heartbeats, for example because all its switch ports were disabled.';
  static override examples = ['<%= config.bin %> <%= command.id %> gamma'];
  static override enableJsonFlag = true;
  static override args = { node: Args.string({ description: 'Name of the node', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(NodeUnfence);
    return this.sendAdminRequest(flags['run-dir'], { ask: 'node-unfence', node: args.node, dryRun: flags['dry-run'] });
  }
}
