import { Args } from '@oclif/core';
import { ClusterOperationCommand } from '../../cluster-command.js';
import { lockFlags, parseLockFlags } from '../../lock-flags.js';
import type { OperatorResult } from '../../operator-request.js';

export default class NodeLock extends ClusterOperationCommand {
  static override summary = 'Prevent packages from moving to a node or failing back from it';
  static override description =
    'Packages that already run on the node are still monitored, and still fail over if they fail. To move them off the node, use "baton node halt".';
  static override examples = ['<%= config.bin %> <%= command.id %> alpha --for 30m --reason firmware'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the node', required: true }) };
  static override flags = lockFlags;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(NodeLock);
    return this.sendAdminRequest(flags['run-dir'], { ask: 'node-lock', node: args.name, ...parseLockFlags(flags) });
  }
}
