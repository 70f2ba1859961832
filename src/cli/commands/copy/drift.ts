import { choiceFlags, CopyCommand, packageArg, type Copies } from '../../copy-command.js';

export default class CopyDrift extends CopyCommand {
  static override summary = "list how a package's files on its other nodes differ from those here";
  static override description =
    'Run it on the node that runs the package. It changes nothing. It names files that only the other node has, too, and says whether that node has changes of its own. The exit code is 1 unless all are the same.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> web',
    '<%= config.bin %> <%= command.id %> web --to beta --json',
  ];
  static override enableJsonFlag = true;
  static override args = packageArg;
  static override flags = choiceFlags;

  async run(): Promise<Copies> {
    const { args, flags } = await this.parse(CopyDrift);
    return this.rounds(args.package, flags, { does: 'compare', isRecorded: false });
  }
}
