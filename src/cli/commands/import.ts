import { existsSync } from 'node:fs';
import { Args, Flags } from '@oclif/core';
import { parseCluster, readClusterFile } from '../../config/parse.js';
import { escapeControlCharacters } from '../../config/reading/characters.js';
import { EXIT, CommandFailure } from '../command.js';
import { GenerateConfigCommand, nodeFlag, type GeneratedConfigResult } from '../generate-config-command.js';
import { ProgressLine } from '../progress-line.js';
import { withNoteOnAddingNicsByHand, type ConfigDraft } from '../setup/draft.js';
import type { ImportAnswer } from '../setup/keepalived/answers.js';
import { importKeepalived } from '../setup/keepalived/import.js';
import { KeepalivedError } from '../setup/keepalived/statement.js';
import { withoutGeneratedTiming } from '../setup/pause-tolerance.js';

export default class Import extends GenerateConfigCommand {
  static override summary = 'Convert a keepalived configuration into baton packages';
  static override description =
    'Each VRRP instance or sync group becomes a package, and settings that cannot be converted are listed. The packages are added to the existing configuration file. If there is none, a new one is generated from this host\'s interfaces, as "baton discover" does. Give the file of every node as NODE=FILE, so that priorities and differing scripts are imported. With one file, the command assumes the other nodes\' settings and says so. Run it on one of the nodes, because it reads the scripts that the files name. The command then simulates the result, and says whether each address leaves a dead service, whether the last server serves, and whether an operator can move the address. The result is only printed unless you use --write.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> /etc/keepalived/keepalived.conf',
    '<%= config.bin %> <%= command.id %> /etc/keepalived/keepalived.conf --write',
    '<%= config.bin %> <%= command.id %> alpha=/etc/keepalived/keepalived.conf beta=beta.conf --write',
  ];
  static override strict = false;
  static override args = {
    file: Args.string({
      description: 'Path of a keepalived configuration file, or NODE=FILE; repeat it for each node',
      required: true,
    }),
  };
  static override flags = {
    node: nodeFlag,
    'config-id': Flags.string({
      description: "Name by which the file's @ conditions know a node, if it is not the node's name",
      helpValue: 'NODE=ID',
      multiple: true,
      multipleNonGreedy: true,
    }),
    write: Flags.boolean({
      description: 'Write the result to the configuration file (--config) instead of printing it',
      default: false,
    }),
  };

  async run(): Promise<GeneratedConfigResult & { answers: ImportAnswer[] }> {
    const { argv, flags } = await this.parse(Import);
    try {
      const base: ConfigDraft = existsSync(flags.config)
        ? { text: textToExtend(flags.config), notes: [] }
        : await this.generateInitialConfig(flags.config, flags.node, {
            keepalivedFiles: (argv as string[]).map((text) => text.replace(`${flags.node}=`, '')),
          });
      const imported = importKeepalived(base.text, parseCluster(base.text, flags.config), {
        files: argv as string[],
        self: flags.node,
        configIds: flags['config-id'] ?? [],
      });
      this.assertValid(imported);
      // Import lazily, so that `--help` and flag errors do not load the simulator.
      const { simulateImport, formatAnswer } = await import('../setup/keepalived/answers.js');
      const progress = new ProgressLine();
      const simulated = await simulateImport(imported, { onProgress: (text) => progress.show(text) }).finally(() =>
        progress.end(),
      );
      const notes = [
        ...withNoteOnAddingNicsByHand(base.notes, flags.node),
        ...[...imported.notes, ...simulated.notes].map(escapeControlCharacters),
      ];
      const mustFix = [...imported.mustFix, ...simulated.mustFix].map(escapeControlCharacters);
      const remarks = notes.filter((note) => !mustFix.includes(note));
      const result = this.writeOrPrint({ text: imported.text, notes: remarks }, flags.write ? flags.config : null);
      const { answers } = simulated;
      for (const answer of answers) this.logToStderr(`simulated: ${escapeControlCharacters(formatAnswer(answer))}`);
      for (const note of mustFix) this.logToStderr(`must fix: ${note}`);
      return { ...result, notes, mustFix, answers };
    } catch (error) {
      throw error instanceof KeepalivedError
        ? new CommandFailure(escapeControlCharacters(error.message), EXIT.usage)
        : error;
    }
  }
}

/** keepalived's own timing replaces the one that "baton discover" has chosen. */
function textToExtend(path: string): string {
  const { text, cluster } = readClusterFile(path);
  return cluster.packages.length === 0 ? withoutGeneratedTiming(text) : text;
}
