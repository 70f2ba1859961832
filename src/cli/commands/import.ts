import { Args, Flags } from '@oclif/core';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { parseCluster, readClusterFile } from '../../config/parse.js';
import { findOwnNode } from '../../host/own-node.js';
import { withNoteOnAddingNicsByHand, type ConfigDraft } from '../setup/draft.js';
import { KeepalivedError, parseKeepalivedFile } from '../setup/keepalived-syntax.js';
import { importKeepalivedPackages } from '../setup/keepalived.js';
import { EXIT, CommandFailure } from '../command.js';
import { GenerateConfigCommand, nodeFlag, type GeneratedConfigResult } from '../generate-config-command.js';
import { escapeControlCharacters } from '../../config/reading/characters.js';

export default class Import extends GenerateConfigCommand {
  static override summary = 'Convert a keepalived configuration into baton packages';
  static override description =
    'Each VRRP instance or sync group becomes a package, and settings that cannot be converted are listed. The packages are added to the existing configuration file. If there is none, a new one is generated from this host\'s interfaces, as "baton discover" does. Run this command on the host that uses the keepalived configuration, preferably the master. The result is only printed unless you use --write.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> /etc/keepalived/keepalived.conf',
    '<%= config.bin %> <%= command.id %> /etc/keepalived/keepalived.conf --write',
  ];
  static override args = {
    file: Args.string({ description: 'Path of the keepalived configuration file', required: true }),
  };
  static override flags = {
    node: nodeFlag,
    write: Flags.boolean({
      description: 'Write the result to the configuration file (--config) instead of printing it',
      default: false,
    }),
  };

  async run(): Promise<GeneratedConfigResult> {
    const { args, flags } = await this.parse(Import);
    try {
      const statements = parseKeepalivedFile(args.file);
      const base: ConfigDraft = existsSync(flags.config)
        ? { text: readClusterFile(flags.config).text, notes: [] }
        : await this.generateInitialConfig(flags.config, flags.node);
      const cluster = parseCluster(base.text, flags.config);
      const { text, notes } = importKeepalivedPackages(base.text, statements, {
        cluster,
        self: findOwnNode(cluster, flags.node),
        locate,
      });
      return this.writeOrPrint(
        { text, notes: [...withNoteOnAddingNicsByHand(base.notes, flags.node), ...notes] },
        flags.write ? flags.config : null,
      );
    } catch (error) {
      throw error instanceof KeepalivedError
        ? new CommandFailure(escapeControlCharacters(error.message), EXIT.usage)
        : error;
    }
  }
}

function locate(program: string): string {
  const folders = program.includes('/') ? [] : (process.env['PATH'] ?? '').split(delimiter);
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path)) ?? program;
}
