import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class NodeRemove extends ClusterOperationCommand {
  static override summary = "Remove a node's vote, so that the cluster no longer waits for it";
  static override description =
    'Use this command for a node that will not return. If the node is still online, first run "baton node halt", then remove the node, and only then stop batond on it. To add the node back, use "baton node run". See docs/operating/changing-configuration.md.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> gamma',
    '<%= config.bin %> node halt gamma && <%= config.bin %> <%= command.id %> gamma',
  ];
  static override enableJsonFlag = true;
  static override args = { node: Args.string({ description: 'Name of the node', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(NodeRemove);
    return this.sendAdminRequest(flags['run-dir'], { ask: 'node-remove', node: args.node, dryRun: flags['dry-run'] });
  }
}
