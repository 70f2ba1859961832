import { resolve } from 'node:path';
import { Args, Flags, type Interfaces } from '@oclif/core';
import type { Cluster, Package } from '../../base/cluster.js';
import { DRILL_STAY_DEFAULT_MS } from '../../base/model/drill-plan.js';
import { NoDaemon, type Control } from '../../client/control.js';
import { createPreDrillCopier } from '../../companion/copy/before-move.js';
import { DrillCalendar } from '../../companion/drill/calendar.js';
import { createDrillEnvironment } from '../../companion/drill/drill-environment.js';
import { LiveFailoverDrill, drillDowntimeLimit, type DrillResult } from '../../companion/drill/drill.js';
import { withDrillSchedule } from '../../companion/drill/plan-text.js';
import { formatDrillResult } from '../../companion/drill/result-text.js';
import { parseClusterFile } from '../../config/parse.js';
import { unknownNameMessage } from '../../config/problem.js';
import { escapeControlCharacters } from '../../config/reading/characters.js';
import { drillPlanSchema, drillDurationSchemas } from '../../config/schema/drill-schema.js';
import { colorizerFor } from '../../render/text/colors.js';
import { dryRunFlag } from '../cluster-command.js';
import { BatonCommand, EXIT, CommandFailure } from '../command.js';
import { activeCopyTasks } from '../copy-command.js';
import { currentUserName } from '../current-user.js';
import { runInterruptible } from '../interruption.js';
import { throwIfRefused } from '../operator-request.js';
import { planConfigChange, whyConfigPlanIsBlocked } from '../plan.js';
import { waitForConfigProbationEnd } from '../probation-wait.js';
import { ProgressLine } from '../progress-line.js';
import { readTrustedClusterFile } from '../trusted-file.js';

export interface DrillScheduleResult {
  ok: true;
  text: string;
  /**
   * The time at which the next drill (a failover test on the live cluster) is due. It is absent if there is no
   * schedule.
   */
  next?: string;
  /** The configuration revision that contains the new schedule. It is absent if nothing was applied. */
  revision?: number;
}

type DrillFlags = Interfaces.InferredFlags<typeof Drill.flags & typeof Drill.baseFlags>;

const durationFlag = (description: string) => Flags.string({ description, helpValue: '<time>' });
const scheduleFlag = (description: string, helpValue: string) =>
  Flags.string({ description, helpValue, dependsOn: ['every'] });

export default class Drill extends BatonCommand {
  static override summary = 'Test failover by moving a package to a standby node and back, now or on a schedule';
  static override description = `A drill makes two planned moves on the live cluster and measures the downtime of each, so clients are interrupted twice. The drill is skipped unless a standby node is ready, nothing is locked and this node has no alarm. The exit code is ${EXIT.refused} if the drill is skipped, fails or exceeds the downtime limit. With --every, the command writes a schedule into the configuration file and applies it, instead of running a drill.`;
  static override examples = [
    '<%= config.bin %> <%= command.id %> web --dry-run',
    '<%= config.bin %> <%= command.id %> web --within 200ms',
    '<%= config.bin %> <%= command.id %> web --every 30d --days tue,wed --hours 9-11 --zone Europe/Berlin',
    '<%= config.bin %> <%= command.id %> web --every never',
  ];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Name of the package', required: true }) };
  static override flags = {
    within: durationFlag(
      "Downtime limit for each move (default: the configured value, or 1s plus the start timeouts of the package's programs)",
    ),
    notice: durationFlag(
      'Delay between announcing the drill and the first move (default: none, or 1m for a scheduled drill)',
    ),
    stay: durationFlag('How long the package runs on the standby node (default: the configured value, or 5s)'),
    to: Flags.string({
      description: 'Standby node to move the package to (default: chosen by baton)',
      helpValue: '<node>',
      exclusive: ['every'],
    }),
    by: Flags.string({
      description:
        'Name of the person who requested the drill, for the event log and notifications (default: the current user)',
      helpValue: '<who>',
    }),
    // The web console passes the token's role and the client's address in this flag.
    'on-behalf-of': Flags.string({
      helpValue: '<who>',
      description: 'Author to record for the two moves, instead of the current user (only for root)',
    }),
    every: durationFlag('Schedule a drill at this interval, such as 30d, or remove the schedule with "never"'),
    days: scheduleFlag('Start scheduled drills only on these days, such as tue,wed', '<days>'),
    hours: scheduleFlag('Start scheduled drills only during these hours, such as 9-11', '<hours>'),
    zone: scheduleFlag('Time zone for --days and --hours (default: UTC)', '<zone>'),
    ...dryRunFlag,
  };

  readonly #progress = new ProgressLine();

  async run(): Promise<DrillResult | DrillScheduleResult> {
    const { args, flags } = await this.parse(Drill);
    checkFlags(flags);
    const result = await this.withDaemon(flags['run-dir'], async (control) => {
      control.onBehalfOf = flags['on-behalf-of'] ?? control.onBehalfOf;
      const { text, path } = await control.clusterFile();
      const { cluster } = parseClusterFile(text, path);
      const { packages } = cluster;
      const pkg = packages.find(({ name }) => name === args.name);
      const known = packages.map(({ name }) => name);
      if (pkg === undefined) throw new CommandFailure(unknownNameMessage('package', args.name, known), EXIT.usage);
      return flags.every === undefined
        ? this.drill(control, cluster, pkg, flags)
        : this.schedule(control, pkg, path, flags);
    }).finally(() => this.#progress.end());
    for (const line of 'legs' in result ? formatDrillResult(result, colorizerFor(process.stdout)) : [result.text]) {
      this.log(line);
    }
    if (!result.ok) process.exitCode = EXIT.refused;
    return result;
  }

  private async drill(control: Control, cluster: Cluster, pkg: Package, flags: DrillFlags): Promise<DrillResult> {
    const given = (flag: keyof typeof drillDurationSchemas): number | undefined =>
      drillDurationSchemas[flag].optional().parse(flags[flag]);
    const order = {
      package: pkg.name,
      ...(flags.to !== undefined && { to: flags.to }),
      by: (flags.by ?? currentUserName()).slice(0, 100),
      withinMs: given('within') ?? drillDowntimeLimit(pkg),
      noticeMs: given('notice') ?? 0,
      stayMs: given('stay') ?? pkg.drill?.stayMs ?? DRILL_STAY_DEFAULT_MS,
    };
    const { node } = (await control.status()).status;
    const copy = createPreDrillCopier(cluster, node, resolve(flags['run-dir']), () => activeCopyTasks(control, flags));
    const drill = new LiveFailoverDrill(
      createDrillEnvironment(control, flags['state-dir'], cluster, copy),
      order,
      (text) => this.#progress.show(text),
    );
    if (flags['dry-run']) return drill.dryRun();
    return runInterruptible((signal) => drill.run(signal)).catch((error: unknown) => {
      if (error instanceof NoDaemon) {
        error.message += `\nThe drill was interrupted, and the cluster handles ${pkg.name} as it does after any failure of batond. To see where the package is running, run: baton status`;
      }
      throw error;
    });
  }

  private async schedule(
    control: Control,
    { name }: Package,
    path: string,
    flags: DrillFlags,
  ): Promise<DrillScheduleResult> {
    // Refuse if the configuration file on disk differs from the active one, because saving the schedule would also
    // activate any unfinished edits in it.
    if ((await control.status()).diskFile !== undefined) {
      throw new CommandFailure(
        `the schedule was not changed, because ${path} differs from the active configuration. To see the differences, run: baton file diff`,
      );
    }
    const before = await readTrustedClusterFile(path, flags['state-dir']);
    const keys = flags.every === 'never' ? null : drillConfigFromFlags(flags);
    const file = parseClusterFile(withDrillSchedule(before.text, name, keys), `${path} with the new drill schedule`);
    const calendar = DrillCalendar.forPackage(file.cluster, name);
    const due = calendar && new Date(calendar.nextDue(Date.now() - calendar.lateMs)).toISOString();
    const next = due === null ? {} : { next: due };
    const text =
      due === null
        ? `${name} has no drill schedule`
        : `a drill of ${name} is scheduled every ${flags.every}; the next one is due at ${due}`;
    if (file.cluster.digest === before.cluster.digest) return { ok: true, text: `${text} (unchanged)`, ...next };
    this.#progress.show('Checking the configuration on every node');
    const options = { ...flags, rehearsal: false, triesCommands: false };
    const problems = whyConfigPlanIsBlocked(await planConfigChange(control, path, file, options));
    if (problems.length > 0) {
      throw new CommandFailure([...problems.map(escapeControlCharacters), 'nothing was changed'].join('\n'));
    }
    if (flags['dry-run']) return { ok: true, text: `dry run, with this change: ${text}`, ...next };
    const { data } = throwIfRefused(await control.file(flags['run-dir'], { does: 'apply', text: file.text }));
    const revision = (data as { number: number }).number;
    await waitForConfigProbationEnd(flags['run-dir'], revision, (progressText) => this.#progress.show(progressText));
    return { ok: true, text: `${text} (revision ${revision})`, ...next, revision };
  }
}

/** Returns the flags that correspond to keys under `drill` in the configuration file. */
function drillConfigFromFlags({
  every,
  within,
  notice,
  stay,
  days,
  hours,
  zone,
}: DrillFlags): Record<string, string | string[]> {
  const keys = Object.entries({ every, within, notice, stay, days: days?.split(','), hours, zone });
  return Object.fromEntries(keys.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])));
}

/**
 * Validates the flags against the configuration schema, and throws `CommandFailure` if one is invalid. The schema requires
 * `every`, so a placeholder is supplied if needed.
 */
function checkFlags(flags: DrillFlags): void {
  const every = flags.every === undefined || flags.every === 'never' ? '30d' : flags.every;
  const [issue] = drillPlanSchema.safeParse({ ...drillConfigFromFlags(flags), every }).error?.issues ?? [];
  const flag = issue?.path[0] as keyof DrillFlags;
  if (issue) throw new CommandFailure(`--${flag}: found "${flags[flag]}"; expected ${issue.message}`, EXIT.usage);
}
