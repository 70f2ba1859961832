import { Flags } from '@oclif/core';
import { ClusterCommand, dryRunFlag } from '../../cluster-command.js';
import type { Operated } from '../../operate.js';

export default class ClusterHalt extends ClusterCommand {
  static override summary = 'halt all packages on all nodes, until the cluster is run again';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %> --keep-packages',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    'keep-packages': Flags.boolean({
      description: 'halt only their watching: programs and addresses stay, also while batond is stopped',
      default: false,
    }),
    ...dryRunFlag,
  };

  async run(): Promise<Operated> {
    const { flags } = await this.parse(ClusterHalt);
    return this.steer(flags['run-dir'], {
      ask: flags['keep-packages'] ? 'cluster-keep' : 'cluster-halt',
      dryRun: flags['dry-run'],
    });
  }
}
