import type { RevisionLogEntry } from '../../../base/configured/revision-record.js';
import { colorizerFor } from '../../../render/text/colors.js';
import { formatTable } from '../../../render/text/table.js';
import { BatonCommand } from '../../command.js';
import { RevisionHistory } from '../../history.js';
import { revisionOriginText } from '../../output/config-status-text.js';

export default class FileLog extends BatonCommand {
  static override summary = 'List the last 20 configuration revisions on this node';
  static override examples = ['<%= config.bin %> <%= command.id %>'];
  static override enableJsonFlag = true;

  async run(): Promise<{ revisions: RevisionLogEntry[] }> {
    const { flags } = await this.parse(FileLog);
    const revisions = [...new RevisionHistory(flags['state-dir']).revisions].reverse();
    const rows = revisions.map((it) => [
      `${it.number}`,
      it.time?.replace(/\.\d+/, '') ?? '',
      `${it.number === 1 ? 'the initial configuration' : revisionOriginText(it)}${it.isDropped ? ', and dropped' : ''}`,
    ]);
    const columns = [{ title: 'REVISION', align: 'right' as const }, { title: 'ACTIVATED' }, { title: 'ORIGIN' }];
    for (const line of formatTable(columns, rows, colorizerFor(process.stdout).dim)) this.log(line);
    if (rows.length === 0) this.log('There are no revisions, because no configuration has been applied yet.');
    return { revisions };
  }
}
