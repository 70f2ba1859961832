import { Args } from '@oclif/core';
import { BatonCommand } from '../../command.js';
import { lockFlags, lockWords } from '../../lock-flags.js';
import { nodeAndNic, operate, type Operated } from '../../operate.js';

export default class LinkLock extends BatonCommand {
  static override summary = 'no switch to a NIC by itself, nor from it while it has a carrier';
  static override examples = [
    '<%= config.bin %> <%= command.id %> eth1 --reason "cable work" --for 2h',
    '<%= config.bin %> <%= command.id %> alpha eth1',
  ];
  static override enableJsonFlag = true;
  static override args = {
    node: Args.string({ description: 'the NIC, or this node (any other refuses) and then its NIC', required: true }),
    nic: Args.string({ description: 'the NIC' }),
  };
  static override usage = '<%= command.id %> [NODE] NIC [--for 2h] [--reason TEXT] [--dry-run]';
  static override flags = lockFlags;

  async run(): Promise<Operated> {
    const { args, flags } = await this.parse(LinkLock);
    const { node, nic } = nodeAndNic(args.node, args.nic);
    const request = { ask: 'link-lock' as const, nic, ...lockWords(flags) };
    const done = await this.withDaemon(flags['run-dir'], (control) => operate(control, node, request));
    this.log(done.text);
    return done;
  }
}
