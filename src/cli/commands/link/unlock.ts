import { Args, Flags } from '@oclif/core';
import { BatonCommand } from '../../command.js';
import {
  parseNodeAndNicArgs,
  resolveNamedNic,
  sendOperatorRequest,
  type OperatorResult,
} from '../../operator-request.js';

export default class LinkUnlock extends BatonCommand {
  static override summary = 'Include a locked interface in automatic failover again';
  static override examples = [
    '<%= config.bin %> <%= command.id %> eth1',
    '<%= config.bin %> <%= command.id %> alpha eth1',
  ];
  static override enableJsonFlag = true;
  static override args = {
    node: Args.string({
      description: "Name of the interface. If two arguments are given, the first is this node's name, as a safeguard",
      required: true,
    }),
    nic: Args.string({ description: 'Name of the interface, when the command is given as NODE NIC' }),
  };
  static override usage = '<%= command.id %> [NODE] NIC [--dry-run]';
  static override flags = {
    'dry-run': Flags.boolean({ description: 'Show what would be done, without doing it', default: false }),
  };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(LinkUnlock);
    const done = await this.withDaemon(flags['run-dir'], async (control) => {
      const { node, nic } = await resolveNamedNic(control, parseNodeAndNicArgs(args.node, args.nic));
      return sendOperatorRequest(control, node, { ask: 'link-unlock', nic, dryRun: flags['dry-run'] });
    });
    this.log(done.text);
    return done;
  }
}
