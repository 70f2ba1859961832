import { Args } from '@oclif/core';
import { ClusterCommand, dryRunFlag } from '../../cluster-command.js';
import type { Operated } from '../../operate.js';

export default class PackageUnlock extends ClusterCommand {
  static override summary = 'end the lock of a package';
  static override examples = ['<%= config.bin %> <%= command.id %> db'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'the package', required: true }) };
  static override flags = dryRunFlag;

  async run(): Promise<Operated> {
    const { args, flags } = await this.parse(PackageUnlock);
    return this.steer(flags['run-dir'], { ask: 'package-unlock', package: args.name, dryRun: flags['dry-run'] });
  }
}
