import { Args, Flags } from '@oclif/core';
import { ClusterCommand, dryRunFlag } from '../../cluster-command.js';
import type { Operated } from '../../operate.js';

export default class PackageClear extends ClusterCommand {
  static override summary = 'vouch that what makes a package unclean on this node is gone';
  static override description =
    'Run it on that node, and look first: if the storage is still in use here, the next node that starts the package destroys it.';
  static override examples = ['<%= config.bin %> <%= command.id %> db'];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'the package', required: true }) };
  static override flags = {
    force: Flags.boolean({ description: 'though baton still sees it', default: false }),
    ...dryRunFlag,
  };

  async run(): Promise<Operated> {
    const { args, flags } = await this.parse(PackageClear);
    return this.steer(flags['run-dir'], {
      ask: 'package-clear',
      package: args.name,
      force: flags.force,
      dryRun: flags['dry-run'],
    });
  }
}
