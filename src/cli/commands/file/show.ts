import { Args } from '@oclif/core';
import { BatonCommand } from '../../command.js';
import { History } from '../../history.js';

export default class FileShow extends BatonCommand {
  static override summary = 'print a revision of the cluster file';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> 12 > cluster.yaml',
  ];
  static override enableJsonFlag = true;
  static override args = { revision: Args.integer({ description: 'its number (default: the newest)' }) };

  async run(): Promise<{ revision: number; text: string }> {
    const { args, flags } = await this.parse(FileShow);
    const history = new History(flags['state-dir']);
    const revision = history.revision(args.revision);
    const text = await history.text(revision);
    this.log(text.replace(/\n$/, ''));
    return { revision: revision.number, text };
  }
}
