import { Args, Flags } from '@oclif/core';
import { NoDaemon } from '../../client/control.js';
import { parseDays } from '../../config/days.js';
import { unknownWord } from '../../config/problem.js';
import { reckon } from '../../report/reckoning.js';
import type { Report as Reckoned } from '../../report/report.js';
import { reportText } from '../../report/text.js';
import { readUptimeLog } from '../../report/uptime-file.js';
import type { NodeStatus } from '../../status.js';
import { BatonCommand, EXIT, Failure } from '../command.js';
import { writePage } from '../drill-files.js';
import { paintFor } from '../output/paint.js';

const ROWS_SHOWN = 10;

export default class Report extends BatonCommand {
  static override summary = 'uptime of each package, its outages with cause and length, moves, moves avoided, drills';
  static override description =
    'It is the view of this node, from its state directory, and needs no daemon. Time of which this node knows nothing is named, and counts neither as up nor as down.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> web --since 365d --json',
    '<%= config.bin %> <%= command.id %> --since 2026-11-01 --until 2026-12-01 --html november.html',
  ];
  static override enableJsonFlag = true;
  static override args = { name: Args.string({ description: 'only this package' }) };
  static override flags = {
    since: Flags.string({ description: 'so long ago, or a date in UTC', default: '30d', helpValue: '<time>' }),
    until: Flags.string({ description: 'the same for its end (default: now)', helpValue: '<time>' }),
    all: Flags.boolean({ description: `list everything, not the newest ${ROWS_SHOWN} of each kind` }),
    html: Flags.string({ description: 'as one printable HTML page that needs no other', helpValue: '<file>' }),
  };

  async run(): Promise<Reckoned> {
    const { args, flags } = await this.parse(Report);
    const from = momentOf('since', flags.since);
    const to = flags.until === undefined ? Infinity : momentOf('until', flags.until);
    if (from >= Math.min(to, Date.now()))
      throw new Failure(`--since (${flags.since}) has to be in the past, and before --until`, EXIT.usage);
    const { lines, unread } = await logOf(flags['state-dir']);
    const status = await this.statusIfAny(flags['run-dir']);
    const now = Date.now();
    if (status) lines.push({ event: 'alive', node: status.node, at: status.now, time: new Date(now).toISOString() });
    const reckoned = reckon(
      lines,
      { from, to, now },
      status?.packages.map(({ name }) => name),
    );
    const packages = reckoned.packages.filter(({ name }) => name === (args.name ?? name));
    if (args.name !== undefined && packages.length === 0) {
      const known = reckoned.packages.map(({ name }) => name);
      throw new Failure(unknownWord('package', args.name, known), EXIT.usage);
    }
    const report = { ...reckoned, ...(status && { cluster: status.cluster }), packages, unreadLines: unread };
    for (const line of reportText(report, paintFor(process.stdout), flags.all ? Infinity : ROWS_SHOWN)) this.log(line);
    if (flags.html !== undefined) {
      const { pageOfReport } = await import('../../report/page.js');
      this.log(`page: ${await writePage(pageOfReport(report), flags.html, 'report.html')}`);
    }
    return report;
  }

  private async statusIfAny(runDir: string): Promise<NodeStatus | null> {
    try {
      return await this.withDaemon(runDir, async (control) => (await control.status()).status);
    } catch (error) {
      if (error instanceof NoDaemon) return null;
      throw error;
    }
  }
}

async function logOf(stateDir: string): ReturnType<typeof readUptimeLog> {
  const log = await readUptimeLog(stateDir).catch(({ code, path }: NodeJS.ErrnoException) => {
    throw new Failure(`cannot read ${path ?? stateDir}: ${code}${code === 'EACCES' ? '\nrun this as root' : ''}`);
  });
  if (log.lines.length > 0) return log;
  throw new Failure(`there is nothing to report: batond has written no uptime log in ${stateDir} (--state-dir)`);
}

/** Milliseconds since 1970. Throws Failure. */
function momentOf(flag: string, text: string): number {
  const agoMs = parseDays(text);
  if (agoMs !== null) return Date.now() - agoMs;
  const [, day, hour = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?)Z?)?$/.exec(text) ?? [];
  const at = Date.parse(`${day}T${hour}Z`);
  // The 31st of a short month would be taken as the 1st of the next.
  if (!Number.isNaN(at) && new Date(at).toISOString().startsWith(day!)) return at;
  const expected = 'a duration such as 30d or 12h, or a date such as 2026-11-01 or 2026-11-01T08:00';
  throw new Failure(`--${flag}: found "${text}"; expected ${expected}`, EXIT.usage);
}
