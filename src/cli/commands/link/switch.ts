import { Args, Flags } from '@oclif/core';
import { BatonCommand } from '../../command.js';
import { resolveNamedNic, sendOperatorRequest, type OperatorResult } from '../../operator-request.js';

export default class LinkSwitch extends BatonCommand {
  static override summary = "Move a network's addresses to another interface of this node";
  static override examples = [
    '<%= config.bin %> <%= command.id %> --net public',
    '<%= config.bin %> <%= command.id %> alpha --net public --to eth1',
    '<%= config.bin %> <%= command.id %> --net public --dry-run',
  ];
  static override enableJsonFlag = true;
  static override args = {
    node: Args.string({ description: 'Name of this node, as a safeguard: the command is refused on any other node' }),
  };
  static override flags = {
    net: Flags.string({ description: 'Name of the network', required: true }),
    to: Flags.string({ description: 'Interface to move the addresses to (default: the best available interface)' }),
    'dry-run': Flags.boolean({ description: 'Show what would be done, without doing it', default: false }),
  };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(LinkSwitch);
    const { net, to } = flags;
    const request = { ask: 'link-switch' as const, net, dryRun: flags['dry-run'] };
    const done = await this.withDaemon(flags['run-dir'], async (control) => {
      if (to === undefined) return sendOperatorRequest(control, args.node, request);
      const { node, nic } = await resolveNamedNic(control, { node: args.node, nic: to });
      return sendOperatorRequest(control, node, { ...request, to: nic });
    });
    this.log(done.text);
    return done;
  }
}
