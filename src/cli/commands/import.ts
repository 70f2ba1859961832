import { Args, Flags } from '@oclif/core';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { parseCluster, readClusterFile } from '../../config/parse.js';
import { selfOf } from '../../daemon/own-node.js';
import type { Draft } from '../../first-file/draft.js';
import { KeepalivedError, readKeepalived } from '../../first-file/keepalived-syntax.js';
import { withKeepalived } from '../../first-file/keepalived.js';
import { EXIT, Failure } from '../command.js';
import { DraftingCommand, nodeFlag, type Drafted } from '../drafting-command.js';

export default class Import extends DraftingCommand {
  static override summary = 'make packages of a keepalived.conf, and list what has no equivalent';
  static override description =
    'Nodes and nets are those of the cluster file. Where there is none yet they are what "baton discover" finds on this host. Run it on the host whose keepalived.conf it is, best on the master.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> /etc/keepalived/keepalived.conf',
    '<%= config.bin %> <%= command.id %> /etc/keepalived/keepalived.conf --write',
  ];
  static override args = { file: Args.string({ description: 'configuration of keepalived', required: true }) };
  static override flags = {
    node: nodeFlag,
    write: Flags.boolean({ description: 'write it to --config instead of printing it', default: false }),
  };

  async run(): Promise<Drafted> {
    const { args, flags } = await this.parse(Import);
    try {
      const statements = readKeepalived(args.file);
      const base: Draft = existsSync(flags.config)
        ? { text: readClusterFile(flags.config).text, notes: [] }
        : await this.firstDraft(flags.config, flags.node);
      const cluster = parseCluster(base.text, flags.config);
      const { text, notes } = withKeepalived(base.text, statements, {
        cluster,
        self: selfOf(cluster, flags.node),
        locate,
      });
      return this.deliver({ text, notes: [...base.notes, ...notes] }, flags.write ? flags.config : null);
    } catch (error) {
      throw error instanceof KeepalivedError ? new Failure(error.message, EXIT.usage) : error;
    }
  }
}

function locate(program: string): string {
  const folders = program.includes('/') ? [] : (process.env['PATH'] ?? '').split(delimiter);
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path)) ?? program;
}
