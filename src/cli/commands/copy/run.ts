import { Flags } from '@oclif/core';
import { choiceFlags, CopyCommand, packageArg, type Copies } from '../../copy-command.js';

export default class CopyRun extends CopyCommand {
  static override summary = "copy a package's files to its other nodes now";
  static override description =
    'Run it on the node that runs the package. A node that has changes which never came here is refused: look at them with "baton copy drift", and decide with --overwrite. The exit code is 1 unless all nodes got the files.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> web',
    '<%= config.bin %> <%= command.id %> web --dry-run',
    '<%= config.bin %> <%= command.id %> web --path /srv/www --to beta --overwrite',
  ];
  static override enableJsonFlag = true;
  static override args = packageArg;
  static override flags = {
    ...choiceFlags,
    'dry-run': Flags.boolean({ description: 'list what would be copied and deleted', default: false }),
    overwrite: Flags.boolean({
      description: 'the files here are the right ones; the node of --to keeps its own in .baton-kept',
      dependsOn: ['to'],
    }),
    'trust-source': Flags.boolean({
      description: 'although the folder of --path is empty here, or on another file system than before',
      dependsOn: ['path'],
    }),
  };

  async run(): Promise<Copies> {
    const { args, flags } = await this.parse(CopyRun);
    return this.rounds(args.package, flags, {
      does: flags['dry-run'] ? 'dry-run' : 'copy',
      overwrite: flags.overwrite,
      trustSource: flags['trust-source'],
      isRecorded: !flags['dry-run'],
    });
  }
}
