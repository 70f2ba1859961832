import { Args } from '@oclif/core';
import { createTwoFilesPatch } from 'diff';
import { withLocalClusterKeySetting } from '../../../base/configured/revision-record.js';
import { readClusterText } from '../../../config/parse.js';
import { redactNotifySecretsInText, textWithoutSecrets } from '../../../config/redaction/redacted-config.js';
import { colorizerFor } from '../../../render/text/colors.js';
import { BatonCommand } from '../../command.js';
import { RevisionHistory } from '../../history.js';

interface DiffSide {
  name: string;
  text: string;
}

export default class FileDiff extends BatonCommand {
  static override summary = "Compare two configuration revisions, or a revision with this node's file";
  static override examples = [
    { description: 'Show the local edits that have not been applied:', command: '<%= config.bin %> <%= command.id %>' },
    { description: 'Show what revision 13 changed:', command: '<%= config.bin %> <%= command.id %> 12 13' },
  ];
  static override enableJsonFlag = true;
  static override args = {
    from: Args.integer({ description: 'Revision to compare from (default: the newest)' }),
    to: Args.integer({ description: 'Revision to compare with (default: the file given by --config)' }),
  };

  async run(): Promise<{ from: string; to: string; patch: string }> {
    const { args, flags } = await this.parse(FileDiff);
    const history = new RevisionHistory(flags['state-dir']);
    const loadRevision = async (number?: number): Promise<DiffSide> => {
      const revision = history.revision(number);
      return { name: `revision ${revision.number}`, text: await history.text(revision) };
    };
    const [from, to] =
      history.revisions.length === 0 && args.from === undefined
        ? await this.beforeAnyRevision(flags['run-dir'], onDisk(flags.config))
        : [await loadRevision(args.from), args.to === undefined ? onDisk(flags.config) : await loadRevision(args.to)];
    const before = withLocalClusterKeySetting(to.text, from.text);
    const [was, is] = [redactNotifySecretsInText(before), redactNotifySecretsInText(to.text)];
    const patch = was === is ? '' : createTwoFilesPatch(from.name, to.name, was, is).replace(/^=+\n/, '');
    const paint = colorizerFor(process.stdout);
    const paints: Record<string, (text: string) => string> = { '+': paint.good, '-': paint.bad, '@': paint.dim };
    for (const line of patch.split('\n').slice(0, -1)) this.logFile(paints[line.charAt(0)]?.(line) ?? line);
    const but = before === to.text ? '' : ', except for secrets, comments or spacing in the notify section';
    if (patch === '') this.log(`${from.name} and ${to.name} are the same${but}`);
    return { from: from.name, to: to.name, patch };
  }

  /**
   * Returns the two configuration texts to compare when no revision is stored yet. Only the daemon has the running
   * configuration then, and it redacts passwords.
   */
  private async beforeAnyRevision(runDir: string, disk: DiffSide): Promise<[DiffSide, DiffSide]> {
    const { text } = await this.withDaemon(runDir, (control) => control.clusterFile());
    return [
      { name: 'revision 1', text },
      { ...disk, text: textWithoutSecrets(disk.text) },
    ];
  }
}

function onDisk(name: string): DiffSide {
  return { name, text: readClusterText(name) };
}
