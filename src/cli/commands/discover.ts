import { Flags } from '@oclif/core';
import { existsSync } from 'node:fs';
import { Failure } from '../command.js';
import { DraftingCommand, nodeFlag, type Drafted } from '../drafting-command.js';

export default class Discover extends DraftingCommand {
  static override summary = 'write a first cluster file from what this host has';
  static override description =
    'Finds the NICs that share a bridged net, the one that has the addresses, and the gateway. For that each NIC sends five small broadcast frames; nothing on the host is changed. Further hosts come in by "baton join".';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --cluster shop --write',
  ];
  static override flags = {
    node: nodeFlag,
    cluster: Flags.string({ description: "the cluster's name (default: that of the node)" }),
    write: Flags.boolean({ description: 'write it to --config instead of printing it', default: false }),
  };

  async run(): Promise<Drafted> {
    const { flags } = await this.parse(Discover);
    if (flags.write && existsSync(flags.config))
      throw new Failure(`${flags.config} exists and is left as it is; without --write the new one is printed`);
    const draft = await this.firstDraft(flags.config, flags.node, flags.cluster);
    const done = this.deliver(draft, flags.write ? flags.config : null);
    if (flags.write) this.log(`next: baton keygen; then on each further host: baton join ${flags.node}`);
    else this.logToStderr(`nothing is written; --write puts this into ${flags.config}`);
    return done;
  }
}
