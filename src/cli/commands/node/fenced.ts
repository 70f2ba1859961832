import { Args } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

export default class NodeFenced extends ClusterOperationCommand {
  static override summary = 'Confirm manually that an offline node is powered off';
  static override description =
    'Use this command when no fence agent could fence the node. Its packages then start on other nodes. Check the node first: if it is still running, two nodes may answer for the same virtual IP and write to the same disk. The command is refused while heartbeats still arrive from the node.';
  static override examples = ['<%= config.bin %> <%= command.id %> gamma'];
  static override enableJsonFlag = true;
  static override args = { node: Args.string({ description: 'Name of the node', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(NodeFenced);
    return this.sendAdminRequest(flags['run-dir'], { ask: 'node-fenced', node: args.node, dryRun: flags['dry-run'] });
  }
}
