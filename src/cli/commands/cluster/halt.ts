import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import { ClusterOperationCommand, dryRunFlag } from '../../cluster-command.js';
import type { OperatorResult } from '../../operator-request.js';

const PAUSE_S = 10;

/** oclif does not tell a command by which of its aliases it was called. */
function isSpelledStop(): boolean {
  return /^cluster[ :]stop\b/.test(process.argv.slice(2).join(' '));
}

export default class ClusterHalt extends ClusterOperationCommand {
  static override summary = 'Stop all packages on all nodes, or enter maintenance mode';
  static override description =
    'batond keeps running on every node. To start the packages again, or to leave maintenance mode, use "baton cluster run". On a terminal, the spelling "cluster stop" first waits ten seconds, because it stops only the local node in other cluster managers.';
  static override aliases = ['cluster:stop'];
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %> --keep-packages',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    'keep-packages': Flags.boolean({
      description:
        'Enter maintenance mode: stop monitoring and failover, but leave programs and virtual IPs in place, even while batond is stopped',
      default: false,
    }),
    yes: Flags.boolean({ description: 'Skip the wait of "cluster stop"' }),
    ...dryRunFlag,
  };

  async run(): Promise<OperatorResult> {
    const { flags } = await this.parse(ClusterHalt);
    const stopsPackages = !flags['keep-packages'] && !flags['dry-run'];
    if (isSpelledStop() && stopsPackages && process.stdout.isTTY && !flags.yes && !this.jsonEnabled()) {
      this.log(
        `This stops every package on every node in ${PAUSE_S} s. Press Ctrl+C to cancel, or add --yes to skip the wait.`,
      );
      this.log('To take only one node out of service, run: baton node halt NODE');
      await sleep(PAUSE_S * 1000);
    }
    return this.sendAdminRequest(flags['run-dir'], {
      ask: flags['keep-packages'] ? 'cluster-keep' : 'cluster-halt',
      dryRun: flags['dry-run'],
    });
  }
}
