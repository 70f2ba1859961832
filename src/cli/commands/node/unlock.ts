import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class NodeUnlock extends ClusterOperationCommand {
  static override summary = 'Unlock a node, so that packages can move to and from it again';
  static override examples = ['<%= config.bin %> <%= command.id %> alpha'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the node', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(NodeUnlock);
    return this.sendAdminRequest(flags['run-dir'], { ask: 'node-unlock', node: args.name, dryRun: flags['dry-run'] });
  }
}
