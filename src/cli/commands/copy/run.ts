import { Flags } from '@oclif/core';
import { copySelectionFlags, FileReplicationCommand, packageArg, type CopyResults } from '../../copy-command.js';

export default class CopyRun extends FileReplicationCommand {
  static override summary = "Copy a package's replicated files to its standby nodes now";
  static override description =
    'Run this command as root on the node where the package is running. baton refuses to overwrite files that were changed on a standby node. Review those changes with "baton copy drift", and use --overwrite to replace them. The exit code is 0 if every standby node is up to date afterwards, and 1 otherwise.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> web',
    '<%= config.bin %> <%= command.id %> web --dry-run',
    '<%= config.bin %> <%= command.id %> web --path /srv/www --to beta --overwrite',
  ];
  static override enableJsonFlag = true;
  static override args = packageArg;
  static override flags = {
    ...copySelectionFlags,
    'dry-run': Flags.boolean({
      description: 'List the files that would be copied or deleted, without changing anything',
      default: false,
    }),
    overwrite: Flags.boolean({
      description:
        'Overwrite conflicting changes on the node given by --to, and save the replaced files there in .baton-kept',
      dependsOn: ['to'],
    }),
    'trust-source': Flags.boolean({
      description:
        'Copy even if the directory given by --path has become empty on this node, or has moved to a different file system',
      dependsOn: ['path'],
    }),
  };

  async run(): Promise<CopyResults> {
    const { args, flags } = await this.parse(CopyRun);
    return this.runCopyJobs(args.package, flags, {
      does: flags['dry-run'] ? 'dry-run' : 'copy',
      overwrite: flags.overwrite,
      trustSource: flags['trust-source'],
      isRecorded: !flags['dry-run'],
    });
  }
}
