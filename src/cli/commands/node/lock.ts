import { Args } from '@oclif/core';
import { ClusterCommand } from '../../cluster-command.js';
import { lockFlags, lockWords } from '../../lock-flags.js';
import type { Operated } from '../../operate.js';

export default class NodeLock extends ClusterCommand {
  static override summary = 'let no package go to a node, nor leave it for a better one';
  static override description =
    'What runs there is watched as before, and leaves if it fails. To empty the node, halt it.';
  static override examples = ['<%= config.bin %> <%= command.id %> alpha --for 30m --reason firmware'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'the node', required: true }) };
  static override flags = lockFlags;

  async run(): Promise<Operated> {
    const { args, flags } = await this.parse(NodeLock);
    return this.steer(flags['run-dir'], { ask: 'node-lock', node: args.name, ...lockWords(flags) });
  }
}
