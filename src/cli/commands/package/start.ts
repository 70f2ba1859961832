import { Args, Flags } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import { yesFlag } from '../../confirmation.js';
import type { OperatorResult } from '../../operator-request.js';

export default class PackageStart extends ClusterOperationCommand {
  static override summary = 'Start a stopped or disabled package';
  static override description =
    'The package starts on the node where it last ran. If that is not possible, it starts on the first node in its "nodes" list that can run it.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> web',
    '<%= config.bin %> <%= command.id %> web --to beta',
  ];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = {
    to: Flags.string({ description: 'Node to start the package on' }),
    ...yesFlag,
    ...dryRunFlag,
  };

  async run(): Promise<OperatorResult> {
    const { args, flags } = await this.parse(PackageStart);
    const to = flags.to === undefined ? {} : { to: flags.to };
    const request = {
      ask: 'package-start',
      package: args.name,
      ...to,
      dryRun: flags['dry-run'],
    } as const;
    return this.sendAdminRequest(flags['run-dir'], request, flags);
  }
}
