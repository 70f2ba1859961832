import { Args } from '@oclif/core';
import { ClusterCommand, dryRunFlag } from '../../cluster-command.js';
import type { Operated } from '../../operate.js';

export default class NodeUnlock extends ClusterCommand {
  static override summary = 'end the lock of a node';
  static override examples = ['<%= config.bin %> <%= command.id %> alpha'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'the node', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<Operated> {
    const { args, flags } = await this.parse(NodeUnlock);
    return this.steer(flags['run-dir'], { ask: 'node-unlock', node: args.name, dryRun: flags['dry-run'] });
  }
}
