import { Args } from '@oclif/core';
import { ClusterCommand } from '../../cluster-command.js';
import { lockFlags, lockWords } from '../../lock-flags.js';
import type { Operated } from '../../operate.js';

export default class PackageLock extends ClusterCommand {
  static override summary = 'leave a package alone while somebody works on it';
  static override description =
    'Its programs are neither watched nor restarted, and nobody can move or halt it. It still leaves a node that is lost or stopped, or whose net is down.';
  static override examples = ['<%= config.bin %> <%= command.id %> db --for 2h --reason "new index"'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'the package', required: true }) };
  static override flags = lockFlags;

  async run(): Promise<Operated> {
    const { args, flags } = await this.parse(PackageLock);
    return this.steer(flags['run-dir'], { ask: 'package-lock', package: args.name, ...lockWords(flags) });
  }
}
