import { Args, Flags, type Interfaces } from '@oclif/core';
import type { Control } from '../../client/control.js';
import type { FileOrder } from '../../client/protocol.js';
import { parseDuration } from '../../config/duration.js';
import { parseClusterFile, readClusterFile, type ClusterFile } from '../../config/parse.js';
import { BatonCommand, EXIT, Failure } from '../command.js';
import { History } from '../history.js';
import { operate, unlessRefused } from '../operate.js';
import { paintFor } from '../output/paint.js';
import { planText } from '../output/plan-text.js';
import { makePlan, problemsOf, type Plan } from '../plan.js';
import { ProgressLine } from '../progress-line.js';
import { trialEnd, type TrialEnd } from '../trial-end.js';

export interface Applied {
  revision: number;
  state: TrialEnd | 'committed';
  /** Absent: nothing had to be applied. */
  plan?: Plan;
}

type Given = Interfaces.InferredFlags<typeof Apply.flags & typeof Apply.baseFlags>;

/** Less is over before anybody has tried anything. */
const CONFIRM_MIN_MS = 5000;

export default class Apply extends BatonCommand {
  static override summary = 'put a cluster file in force on all nodes, or on none';
  static override description =
    'Addresses that stay in their package lose no packet. The cluster goes back by itself if it is not well within 10 s. A node that is away takes the file when it returns. Each node writes it over its own cluster file, unless somebody has edited that.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> ./cluster.yaml --confirm 5m',
    '<%= config.bin %> <%= command.id %> --keep',
    '<%= config.bin %> <%= command.id %> --revision 12',
  ];
  static override enableJsonFlag = true;
  static override args = { file: Args.string({ description: 'cluster file (default: --config)' }) };
  static override flags = {
    confirm: Flags.string({
      description: 'go back unless --keep is said within this time, such as 5m',
      helpValue: '<time>',
    }),
    keep: Flags.boolean({
      description: 'confirm the revision that waits for it',
      exclusive: ['confirm', 'revision', 'reload', 'cold'],
    }),
    revision: Flags.integer({
      description: 'apply this former revision again (baton file log)',
      helpValue: '<number>',
      min: 1,
    }),
    cold: Flags.boolean({ description: 'even if all daemons have to restart for it' }),
    reload: Flags.boolean({
      description: "for systemctl reload: this node's own file, unless another revision came since it was edited",
      exclusive: ['confirm', 'revision', 'cold'],
    }),
    wait: Flags.boolean({ description: 'wait for the end of the trial', default: true, allowNo: true }),
    rehearsal: Flags.boolean({
      description: 'ask the simulator what clients will notice',
      default: true,
      allowNo: true,
    }),
  };

  async run(): Promise<Applied> {
    const { args, flags } = await this.parse(Apply);
    if (args.file !== undefined && (flags.keep || flags.reload || flags.revision !== undefined))
      throw new Failure('--keep, --reload and --revision take no file', EXIT.usage);
    const confirmMs = flags.confirm === undefined ? undefined : parseDuration(flags.confirm);
    if (confirmMs === null || (confirmMs ?? Infinity) < CONFIRM_MIN_MS)
      throw new Failure(
        `--confirm: found "${flags.confirm}"; expected a duration of 5s or more, such as 5m`,
        EXIT.usage,
      );
    const { revision, plan } = await this.withDaemon(flags['run-dir'], async (control) => {
      if (flags.keep) return { revision: await this.order(control, flags, { does: 'keep' }) };
      return flags.reload
        ? this.reload(control, flags)
        : this.apply(control, flags, await this.chosen(args.file, flags), confirmMs);
    });
    const state = await this.outcome(revision, flags);
    this.log(endText(revision, state));
    return { revision, state, ...(plan && { plan }) };
  }

  private async outcome(revision: number, flags: Given): Promise<Applied['state']> {
    // The file of a cluster that was never changed.
    if (revision === 1) return 'settled';
    if (!flags.wait) return 'committed';
    const progress = new ProgressLine();
    return trialEnd(flags['run-dir'], revision, (text) => progress.show(text)).finally(() => progress.end());
  }

  private async chosen(named: string | undefined, flags: Given): Promise<{ name: string; file: ClusterFile }> {
    if (flags.revision === undefined)
      return { name: named ?? flags.config, file: readClusterFile(named ?? flags.config) };
    const history = new History(flags['state-dir']);
    const name = `revision ${flags.revision}`;
    return { name, file: parseClusterFile(await history.text(history.revision(flags.revision)), name) };
  }

  /** All nodes may be given one file and reloaded at once: the first applies it, and the others find it in force. */
  private async reload(control: Control, flags: Given): Promise<{ revision: number; plan?: Plan }> {
    const [{ diskFile, status }, { path }] = await Promise.all([control.status(), control.clusterFile()]);
    const { number = 1, by = 'another node', departs } = status.file ?? {};
    if (diskFile?.isOfOlder)
      throw new Failure(
        `revision ${number} came from ${by} since ${path} was edited\nsee what differs: baton file diff; to apply it all the same: baton apply`,
      );
    if (diskFile?.state === 'edited' || departs !== undefined)
      return this.apply(control, { ...flags, rehearsal: false }, { name: path, file: readClusterFile(path) });
    await control.file(flags['run-dir'], { does: 'rewrite' });
    return { revision: number };
  }

  private async apply(
    control: Control,
    flags: Given,
    { name, file }: { name: string; file: ClusterFile },
    confirmMs?: number,
  ): Promise<{ revision: number; plan: Plan }> {
    const progress = new ProgressLine();
    progress.show('every node reads the file');
    const plan = await makePlan(control, flags['run-dir'], name, file, flags.rehearsal).finally(() => progress.end());
    for (const line of [...planText(plan, paintFor(process.stdout)), '']) this.log(line);
    const problems = problemsOf(plan);
    if (plan.cold.length > 0 && !flags.cold)
      problems.push(`all daemons have to restart for ${plan.cold.join(', ')}: baton apply --cold`);
    if (problems.length > 0) throw new Failure([...problems, 'nothing is changed'].join('\n'));
    for (const move of plan.moves) {
      const { text } = await operate(control, undefined, {
        ask: 'package-move',
        package: move.package,
        ...(move.to !== null && { to: move.to }),
      });
      this.log(text);
    }
    const order = {
      does: 'apply',
      text: file.text,
      cold: flags.cold === true,
      ...(confirmMs !== undefined && { confirmMs }),
    } as const;
    return { revision: await this.order(control, flags, order), plan };
  }

  /** Returns the number of the revision. */
  private async order(control: Control, flags: Given, order: FileOrder): Promise<number> {
    const { data } = unlessRefused(await control.file(flags['run-dir'], order));
    return (data as { number: number }).number;
  }
}

function endText(revision: number, state: Applied['state']): string {
  switch (state) {
    case 'settled':
      return `revision ${revision} is in force`;
    case 'committed':
      return `revision ${revision} is committed; baton status tells how its trial ends`;
    case 'unconfirmed':
      return `revision ${revision} is in force, and goes back unless you say in time: baton apply --keep`;
    case 'left':
      return `revision ${revision} is committed, and this node has left the cluster: ask another one how the trial ends`;
  }
}
