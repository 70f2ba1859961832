import { Args } from '@oclif/core';
import { createTwoFilesPatch } from 'diff';
import { withKeyOf } from '../../../daemon/file-record.js';
import { textWithHiddenReceivers, textWithoutSecrets } from '../../../daemon/shown-file.js';
import { readClusterText } from '../../../config/parse.js';
import { BatonCommand } from '../../command.js';
import { History } from '../../history.js';
import { paintFor } from '../../output/paint.js';

interface Side {
  name: string;
  text: string;
}

export default class FileDiff extends BatonCommand {
  static override summary = "compare two revisions of the cluster file, or one with this node's file";
  static override examples = [
    { description: 'What was edited here, and is not in force:', command: '<%= config.bin %> <%= command.id %>' },
    { description: 'What revision 13 has changed:', command: '<%= config.bin %> <%= command.id %> 12 13' },
  ];
  static override enableJsonFlag = true;
  static override args = {
    from: Args.integer({ description: 'a revision (default: the newest)' }),
    to: Args.integer({ description: 'another one (default: the file of --config)' }),
  };

  async run(): Promise<{ from: string; to: string; patch: string }> {
    const { args, flags } = await this.parse(FileDiff);
    const history = new History(flags['state-dir']);
    const sideOf = async (number?: number): Promise<Side> => {
      const revision = history.revision(number);
      return { name: `revision ${revision.number}`, text: await history.text(revision) };
    };
    const [from, to] =
      history.revisions.length === 0 && args.from === undefined
        ? await this.beforeAnyRevision(flags['run-dir'], onDisk(flags.config))
        : [await sideOf(args.from), args.to === undefined ? onDisk(flags.config) : await sideOf(args.to)];
    const before = withKeyOf(to.text, from.text);
    const [was, is] = [textWithHiddenReceivers(before), textWithHiddenReceivers(to.text)];
    const patch = was === is ? '' : createTwoFilesPatch(from.name, to.name, was, is).replace(/^=+\n/, '');
    const paint = paintFor(process.stdout);
    const paints: Record<string, (text: string) => string> = { '+': paint.good, '-': paint.bad, '@': paint.dim };
    for (const line of patch.split('\n').slice(0, -1)) this.log(paints[line.charAt(0)]?.(line) ?? line);
    const but = before === to.text ? '' : ', but for secrets, comments or spacing in notify';
    if (patch === '') this.log(`${from.name} and ${to.name} are the same${but}`);
    return { from: from.name, to: to.name, patch };
  }

  /** Nothing is stored yet, so only the daemon has the file that it runs. It tells no passwords. */
  private async beforeAnyRevision(runDir: string, disk: Side): Promise<[Side, Side]> {
    const { text } = await this.withDaemon(runDir, (control) => control.clusterFile());
    return [
      { name: 'revision 1', text },
      { ...disk, text: textWithoutSecrets(disk.text) },
    ];
  }
}

function onDisk(name: string): Side {
  return { name, text: readClusterText(name) };
}
