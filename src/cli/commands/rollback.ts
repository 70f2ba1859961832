import { Args } from '@oclif/core';
import { parseClusterFile } from '../../config/parse.js';
import { ApplyConfigCommand, applyConfigFlags, applyResultText, type ApplyResult } from '../apply-config-command.js';
import { dryRunFlag } from '../cluster-command.js';
import { CommandFailure } from '../command.js';
import { confirmHarm, yesFlag, type ConfirmationFlags } from '../confirmation.js';
import { earlierRevisions, RevisionHistory } from '../history.js';
import type { ConfigChangePlan } from '../plan.js';

export default class Rollback extends ApplyConfigCommand {
  static override summary = 'Return the cluster to an earlier configuration';
  static override description = [
    'Applies an earlier revision again under a new revision number, like "baton apply --revision". By default, this is the configuration that was active before the current one. Revisions that were rolled back automatically are skipped. A second rollback therefore undoes the first.',
    'In a terminal, the command asks before it removes a node, or the last standby of a package.',
    'The command is refused while a revision is in its probation period, or is waiting for "baton apply --keep". To list the revisions, use "baton file log".',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> 12',
  ];
  static override enableJsonFlag = true;
  static override args = {
    revision: Args.integer({ description: 'Revision to return to (default: the previous configuration)', min: 1 }),
  };
  static override flags = { ...applyConfigFlags, ...dryRunFlag, ...yesFlag };

  async run(): Promise<ApplyResult | { plan: ConfigChangePlan }> {
    const { args, flags } = await this.parse(Rollback);
    const history = new RevisionHistory(flags['state-dir']);
    const target =
      args.revision === undefined ? earlierRevisions(history.revisions).at(-1) : history.revision(args.revision);
    if (target === undefined) {
      throw new CommandFailure(
        'this node has no earlier configuration to roll back to\nTo list the revisions, run: baton file log',
      );
    }
    const name = `revision ${target.number}`;
    const chosen = { name, file: parseClusterFile(await history.text(target), name) };
    if (flags['dry-run']) {
      const plan = await this.withDaemon(flags['run-dir'], (control) => this.plan(control, flags, chosen));
      await this.confirmLosses(plan, { yes: true });
      return { plan };
    }
    const { revision, plan } = await this.withDaemon(flags['run-dir'], (control) => this.apply(control, flags, chosen));
    const state = await this.awaitOutcome(revision, flags);
    this.log(applyResultText({ revision, state, plan }));
    return { revision, state, plan };
  }

  /** A rollback is meant to undo a change, but its user may not know that the change added a node. */
  protected confirmLosses(
    { lostRedundancy = [] }: ConfigChangePlan,
    flags: ConfirmationFlags,
    isStillTrue?: () => Promise<boolean>,
  ): Promise<void> {
    return confirmHarm(lostRedundancy, flags, isStillTrue);
  }
}
