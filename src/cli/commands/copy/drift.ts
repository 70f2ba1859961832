import { copySelectionFlags, FileReplicationCommand, packageArg, type CopyResults } from '../../copy-command.js';

export default class CopyDrift extends FileReplicationCommand {
  static override summary = "Compare a package's replicated files on this node with those on its standby nodes";
  static override description =
    'Run this command as root on the node where the package is running. It changes nothing. It lists the files that differ, including those that exist only on a standby node, and reports whether files were modified on that node. The exit code is 0 if all files are identical, and 1 otherwise.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> web',
    '<%= config.bin %> <%= command.id %> web --to beta --json',
  ];
  static override enableJsonFlag = true;
  static override args = packageArg;
  static override flags = copySelectionFlags;

  async run(): Promise<CopyResults> {
    const { args, flags } = await this.parse(CopyDrift);
    return this.runCopyJobs(args.package, flags, { does: 'compare', isRecorded: false });
  }
}
