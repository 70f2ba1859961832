import { Args } from '@oclif/core';
import { readAcceptedConfig } from '../../../daemon/revisions/accepted-config.js';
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
    // Until a file is applied, the text that the daemon started with is revision 1.
    const isFirst = history.revisions.length === 0 && (args.revision ?? 1) === 1;
    const first = isFirst ? await readAcceptedConfig(flags['state-dir']) : null;
    const revision = first === null ? history.revision(args.revision).number : 1;
    const text = first?.text ?? (await history.text(history.revision(revision)));
    this.logFile(text.replace(/\n$/, ''));
    return { revision, text };
  }
}
