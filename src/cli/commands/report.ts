import { Args, Flags } from '@oclif/core';
import { NoDaemon } from '../../client/control.js';
import { unknownNameMessage } from '../../config/problem.js';
import { readFailureReason } from '../../config/reading/bounded-file.js';
import { parseDurationWithDays } from '../../config/values/duration.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import { colorizerFor } from '../../render/text/colors.js';
import { computeReport } from '../../uptime/compute-report.js';
import type { AvailabilityReport as AvailabilityReportData } from '../../uptime/report.js';
import { formatReport } from '../../uptime/text.js';
import { isUptimeLogCurrent, readUptimeLog } from '../../uptime/uptime-file.js';
import { BatonCommand, EXIT, CommandFailure } from '../command.js';
import { writeHtmlPage } from '../report-files.js';

const ROWS_SHOWN = 10;

export default class Report extends BatonCommand {
  static override summary = 'Show the uptime, outages, moves and drills of each package';
  static override description =
    "The report is computed from this node's uptime log, so batond does not have to be running. The log includes what the other nodes observed. Periods without any data are listed as unknown and count as neither uptime nor downtime.";
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> web --since 365d --json',
    '<%= config.bin %> <%= command.id %> --since 2026-11-01 --until 2026-12-01 --html november.html',
  ];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'Report on this package only' }) };
  static override flags = {
    since: Flags.string({
      description: 'Start of the period: a duration before now, such as 12h or 30d, or a UTC date, such as 2026-11-01',
      default: '30d',
      helpValue: '<time>',
    }),
    until: Flags.string({
      description: 'End of the period, in the same form as --since (default: now)',
      helpValue: '<time>',
    }),
    all: Flags.boolean({ description: `List all entries instead of the newest ${ROWS_SHOWN} in each table` }),
    html: Flags.string({
      description: 'Also write the report to this file as a self-contained, printable HTML page',
      helpValue: '<file>',
    }),
  };

  async run(): Promise<AvailabilityReportData> {
    const { args, flags } = await this.parse(Report);
    const from = parseTimeFlag('since', flags.since);
    const to = flags.until === undefined ? Infinity : parseTimeFlag('until', flags.until);
    if (from >= Math.min(to, Date.now())) {
      throw new CommandFailure(`--since (${flags.since}) must be in the past and earlier than --until`, EXIT.usage);
    }
    const { lines, unread } = await loadUptimeLog(flags['state-dir']);
    const daemon = await this.statusIfAny(flags['run-dir']);
    const status = daemon?.status;
    const now = Date.now();
    if (daemon && isUptimeLogCurrent(daemon, lines)) {
      lines.push({
        event: 'alive',
        node: daemon.status.node,
        at: daemon.status.now,
        time: new Date(now).toISOString(),
      });
    }
    const computed = computeReport(
      lines,
      { from, to, now },
      status?.packages.map(({ name }) => name),
    );
    const packages = computed.packages.filter(({ name }) => name === (args.name ?? name));
    if (args.name !== undefined && packages.length === 0) {
      const known = computed.packages.map(({ name }) => name);
      throw new CommandFailure(unknownNameMessage('package', args.name, known), EXIT.usage);
    }
    const report = { ...computed, ...(status && { cluster: status.cluster }), packages, unreadLines: unread };
    for (const line of formatReport(report, colorizerFor(process.stdout), flags.all ? Infinity : ROWS_SHOWN)) {
      this.log(line);
    }
    if (flags.html !== undefined) {
      const { renderReportPage: pageOfReport } = await import('../../uptime/page.js');
      this.log(`Wrote the report to ${await writeHtmlPage(pageOfReport(report), flags.html, 'report.html')}`);
    }
    return report;
  }

  private async statusIfAny(runDir: string): Promise<DaemonStatus | null> {
    try {
      return await this.withDaemon(runDir, (control) => control.status());
    } catch (error) {
      if (error instanceof NoDaemon) return null;
      throw error;
    }
  }
}

async function loadUptimeLog(stateDir: string): ReturnType<typeof readUptimeLog> {
  const log = await readUptimeLog(stateDir).catch((error: NodeJS.ErrnoException) => {
    const { code, path } = error;
    throw new CommandFailure(
      `cannot read the uptime log ${path ?? stateDir}: ${readFailureReason(error)}${code === 'EACCES' ? '\nRun this command as root.' : ''}`,
    );
  });
  if (log.lines.length > 0) return log;
  throw new CommandFailure(
    `there is nothing to report, because ${stateDir} contains no uptime log\nStart batond first, or give its state directory with --state-dir.`,
  );
}

/** Parses a duration or date into milliseconds since 1970. Throws `CommandFailure` if the text is invalid. */
function parseTimeFlag(flag: string, text: string): number {
  const agoMs = parseDurationWithDays(text);
  if (agoMs !== null) return Date.now() - agoMs;
  const [, day, hour = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?)Z?)?$/.exec(text) ?? [];
  const at = Date.parse(`${day}T${hour}Z`);
  // `Date.parse` would turn the 31st of a 30-day month into the 1st of the next month.
  if (!Number.isNaN(at) && new Date(at).toISOString().startsWith(day!)) return at;
  const expected = 'a duration such as 30d or 12h, or a date such as 2026-11-01 or 2026-11-01T08:00';
  throw new CommandFailure(`--${flag}: found "${text}"; expected ${expected}`, EXIT.usage);
}
