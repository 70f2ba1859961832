import type { Logged } from '../../../daemon/file-record.js';
import { BatonCommand } from '../../command.js';
import { History } from '../../history.js';
import { originText } from '../../output/file-text.js';
import { paintFor } from '../../output/paint.js';
import { table } from '../../output/table.js';

export default class FileLog extends BatonCommand {
  static override summary = 'list the last 20 revisions of the cluster file that this node has taken';
  static override examples = ['<%= config.bin %> <%= command.id %>'];
  static override enableJsonFlag = true;

  async run(): Promise<{ revisions: Logged[] }> {
    const { flags } = await this.parse(FileLog);
    const revisions = [...new History(flags['state-dir']).revisions].reverse();
    const rows = revisions.map((it) => [
      `${it.number}`,
      it.time?.replace(/\.\d+/, '') ?? '',
      it.number === 1 ? 'the first file' : originText(it),
    ]);
    const columns = [{ title: 'REVISION', align: 'right' as const }, { title: 'TAKEN' }, { title: '' }];
    for (const line of table(columns, rows, paintFor(process.stdout).dim)) this.log(line);
    if (rows.length === 0) this.log('no cluster file was applied yet');
    return { revisions };
  }
}
