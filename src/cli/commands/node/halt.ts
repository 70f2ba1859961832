import { Args, Flags } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag, forceMoveFlag } from '../../cluster-command.js';
import { yesFlag } from '../../confirmation.js';
import type { OperatorResult } from '../../operator-request.js';

export default class NodeHalt extends ClusterOperationCommand {
  static override summary = 'Take a node out of service by moving all its packages to other nodes';
  static override description =
    'Use this command before maintenance on a node. The server is not shut down, and batond keeps running on it. The command refuses if a working package has standby nodes in service and none of them is ready. Otherwise, a package that no other node can run is stopped, and in a terminal the command asks first. If a package has "drain", the command waits until its connections have ended or the drain time is over. If the other nodes need its vote, a halted node lends it to them when it stops. The cluster then cannot survive their loss, or start without them, unless you force it. To let the node run packages again, use "baton node run".';
  static override aliases = ['node:standby', 'node:drain'];
  static override examples = [
    '<%= config.bin %> <%= command.id %> beta',
    '<%= config.bin %> <%= command.id %> beta --safe',
    '<%= config.bin %> <%= command.id %> beta --dry-run',
  ];
  static override enableJsonFlag = true;
  static override args = { node: Args.string({ description: 'Name of the node', required: true }) };
  static override flags = {
    safe: Flags.boolean({
      description: 'Refuse if a package would be left without a node, also because another node is being halted',
    }),
    'end-drain': Flags.boolean({
      description: 'Reset the connections that are or would be draining, instead of waiting for them',
    }),
    ...forceMoveFlag,
    ...yesFlag,
    ...dryRunFlag,
  };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(NodeHalt);
    const request = {
      ask: 'node-halt',
      node: args.node,
      ...(flags.safe && { safe: true }),
      ...(flags.force && { force: true }),
      ...(flags['end-drain'] && { endDrain: true }),
      dryRun: flags['dry-run'],
    } as const;
    return this.sendAdminRequest(flags['run-dir'], request, flags);
  }
}
