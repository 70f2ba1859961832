import { Args } from '@oclif/core';
import { BatonCommand } from '../../command.js';
import { RevisionHistory } from '../../history.js';

export default class FileShow extends BatonCommand {
  static override summary = 'Print a revision of the configuration file';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> 12 > cluster.yaml',
  ];
  static override enableJsonFlag = true;
  static override args = { revision: Args.integer({ description: 'Revision number (default: the newest)' }) };

  async run(): Promise<{ revision: number; text: string }> {
    const { args, flags } = await this.parse(FileShow);
    const history = new RevisionHistory(flags['state-dir']);
    const revision = history.revision(args.revision);
    const text = await history.text(revision);
    this.logLines(text.replace(/\n$/, ''));
    return { revision: revision.number, text };
  }
}
