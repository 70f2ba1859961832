import { Args, Flags, type Interfaces } from '@oclif/core';
import { userInfo } from 'node:os';
import { resolve } from 'node:path';
import { NoDaemon, type Control } from '../../client/control.js';
import type { Cluster, Package } from '../../config/cluster.js';
import { STAY_MS } from '../../config/drill-plan.js';
import { drillPlan, drillTimes } from '../../config/drill-schema.js';
import { parseClusterFile, readClusterFile } from '../../config/parse.js';
import { unknownWord } from '../../config/problem.js';
import { copierOf } from '../../copy/before-drill.js';
import { Calendar } from '../../practice/calendar.js';
import { Drill as LiveDrill, promiseOf, type DrillResult } from '../../practice/drill.js';
import { withDrill } from '../../practice/plan-text.js';
import { resultText } from '../../practice/result-text.js';
import { siteOf } from '../../practice/site.js';
import { dryRunFlag } from '../cluster-command.js';
import { BatonCommand, EXIT, Failure } from '../command.js';
import { tasksInForce } from '../copy-command.js';
import { interruptible } from '../interruption.js';
import { unlessRefused } from '../operate.js';
import { paintFor } from '../output/paint.js';
import { makePlan, problemsOf } from '../plan.js';
import { ProgressLine } from '../progress-line.js';
import { trialEnd } from '../trial-end.js';

export interface Scheduled {
  ok: true;
  text: string;
  /** When the next drill is due. Absent: there is no schedule. */
  next?: string;
  /** Absent: nothing was applied. */
  revision?: number;
}

type Given = Interfaces.InferredFlags<typeof Drill.flags & typeof Drill.baseFlags>;

const time = (description: string) => Flags.string({ description, helpValue: '<time>' });
const ofSchedule = (description: string, helpValue: string) =>
  Flags.string({ description, helpValue, dependsOn: ['every'] });

export default class Drill extends BatonCommand {
  static override summary = 'move a package to its standby and back, and measure it; now, or on a schedule';
  static override description = `Only if a standby is ready and nothing is locked or alarmed. Clients are interrupted twice, as by any planned move. Exit code ${EXIT.refused} if the drill is skipped, fails, or is slower than promised. With --every the command runs no drill itself: the schedule is put into the cluster file, and that is applied.`;
  static override examples = [
    '<%= config.bin %> <%= command.id %> web --dry-run',
    '<%= config.bin %> <%= command.id %> web --within 200ms',
    '<%= config.bin %> <%= command.id %> web --every 30d --days tue,wed --hours 9-11 --zone Europe/Berlin',
    '<%= config.bin %> <%= command.id %> web --every never',
  ];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'the package', required: true }) };
  static override flags = {
    within: time("the longest outage of each move (default: as in the file, or 1s and its programs' time-outs)"),
    notice: time('from the announcement to the first move (default: none now, 1m on a schedule)'),
    stay: time('how long the standby serves (default: as in the file, or 5s)'),
    to: Flags.string({ description: 'the standby (default: the best one)', helpValue: '<node>', exclusive: ['every'] }),
    by: Flags.string({ description: 'who is named in the announcement (default: this user)', helpValue: '<who>' }),
    every: time('drill so often, such as 30d; "never" ends that'),
    days: ofSchedule('only on these days, such as tue,wed', '<days>'),
    hours: ofSchedule('only in these hours, such as 9-11', '<hours>'),
    zone: ofSchedule('of days and hours (default: UTC)', '<zone>'),
    ...dryRunFlag,
  };

  readonly #progress = new ProgressLine();

  async run(): Promise<DrillResult | Scheduled> {
    const { args, flags } = await this.parse(Drill);
    checkFlags(flags);
    const result = await this.withDaemon(flags['run-dir'], async (control) => {
      const { text, path } = await control.clusterFile();
      const { cluster } = parseClusterFile(text, path);
      const { packages } = cluster;
      const one = packages.find(({ name }) => name === args.name);
      const known = packages.map(({ name }) => name);
      if (one === undefined) throw new Failure(unknownWord('package', args.name, known), EXIT.usage);
      return flags.every === undefined
        ? this.drill(control, cluster, one, flags)
        : this.schedule(control, one, path, flags);
    }).finally(() => this.#progress.end());
    for (const line of 'legs' in result ? resultText(result, paintFor(process.stdout)) : [result.text]) this.log(line);
    if (!result.ok) process.exitCode = EXIT.refused;
    return result;
  }

  private async drill(control: Control, cluster: Cluster, one: Package, flags: Given): Promise<DrillResult> {
    const given = (flag: keyof typeof drillTimes): number | undefined => drillTimes[flag].optional().parse(flags[flag]);
    const order = {
      package: one.name,
      ...(flags.to !== undefined && { to: flags.to }),
      by: (flags.by ?? process.env['SUDO_USER'] ?? userInfo().username).slice(0, 100),
      withinMs: given('within') ?? promiseOf(one),
      noticeMs: given('notice') ?? 0,
      stayMs: given('stay') ?? one.drill?.stayMs ?? STAY_MS,
    };
    const { node } = (await control.status()).status;
    const copy = copierOf(cluster, node, resolve(flags['run-dir']), () => tasksInForce(control, flags));
    const drill = new LiveDrill(siteOf(control, flags['state-dir'], cluster, copy), order, (text) =>
      this.#progress.show(text),
    );
    if (flags['dry-run']) return drill.dryRun();
    return interruptible((signal) => drill.run(signal)).catch((error: unknown) => {
      if (error instanceof NoDaemon)
        error.message += `\nthe drill is cut off; the cluster serves ${one.name} as after any loss of a daemon. Where: baton status`;
      throw error;
    });
  }

  private async schedule(control: Control, { name }: Package, path: string, flags: Given): Promise<Scheduled> {
    // Applying the file would put in force whatever else somebody has begun to write into it.
    if ((await control.status()).diskFile !== undefined)
      throw new Failure(`${path} is not the cluster file in force; see what differs: baton file diff`);
    const before = readClusterFile(path);
    const keys = flags.every === 'never' ? null : keysOf(flags);
    const file = parseClusterFile(withDrill(before.text, name, keys), `${path} with that schedule`);
    const calendar = Calendar.of(file.cluster, name);
    const due = calendar && new Date(calendar.nextDue(Date.now() - calendar.lateMs)).toISOString();
    const next = due === null ? {} : { next: due };
    const text =
      due === null ? `${name} has no schedule` : `${name} is drilled every ${flags.every}, next due at ${due}`;
    if (file.cluster.digest === before.cluster.digest) return { ok: true, text: `${text}, as before`, ...next };
    this.#progress.show('every node reads the file');
    const problems = problemsOf(await makePlan(control, flags['run-dir'], path, file, false));
    if (problems.length > 0) throw new Failure([...problems, 'nothing is changed'].join('\n'));
    if (flags['dry-run']) return { ok: true, text: `would be done: ${text}`, ...next };
    const { data } = unlessRefused(await control.file(flags['run-dir'], { does: 'apply', text: file.text }));
    const revision = (data as { number: number }).number;
    await trialEnd(flags['run-dir'], revision, (told) => this.#progress.show(told));
    return { ok: true, text: `${text} (revision ${revision})`, ...next, revision };
  }
}

/** The flags that are keys of `drill` in the cluster file. */
function keysOf({ every, within, notice, stay, days, hours, zone }: Given): Record<string, string | string[]> {
  const keys = Object.entries({ every, within, notice, stay, days: days?.split(','), hours, zone });
  return Object.fromEntries(keys.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])));
}

/** By the rules of the cluster file, which wants an `every` in any case. Throws Failure. */
function checkFlags(flags: Given): void {
  const every = flags.every === undefined || flags.every === 'never' ? '30d' : flags.every;
  const [issue] = drillPlan.safeParse({ ...keysOf(flags), every }).error?.issues ?? [];
  const flag = issue?.path[0] as keyof Given;
  if (issue) throw new Failure(`--${flag}: found "${flags[flag]}"; expected ${issue.message}`, EXIT.usage);
}
