import { Args } from '@oclif/core';
import { BatonCommand } from '../../command.js';
import { lockFlags, parseLockFlags } from '../../lock-flags.js';
import {
  parseNodeAndNicArgs,
  resolveNamedNic,
  sendOperatorRequest,
  type OperatorResult,
} from '../../operator-request.js';

export default class LinkLock extends BatonCommand {
  static override summary = 'Exclude an interface from automatic failover';
  static override description =
    'baton does not automatically move addresses to a locked interface, and moves them away only if the interface loses carrier. Run the command on the node that has the interface.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> eth1 --reason "cable work" --for 2h',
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
  static override usage = '<%= command.id %> [NODE] NIC [--for 2h] [--reason TEXT] [--dry-run]';
  static override flags = lockFlags;

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(LinkLock);
    const lock = parseLockFlags(flags);
    const done = await this.withDaemon(flags['run-dir'], async (control) => {
      const { node, nic } = await resolveNamedNic(control, parseNodeAndNicArgs(args.node, args.nic));
      return sendOperatorRequest(control, node, { ask: 'link-lock', nic, ...lock });
    });
    this.log(done.text);
    return done;
  }
}
