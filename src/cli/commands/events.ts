import { Flags } from '@oclif/core';
import { unknownNameMessage } from '../../config/problem.js';
import { toTerminalSafeJson } from '../../config/reading/characters.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import { isDetailEvent } from '../../render/events/verbosity.js';
import { colorizerFor } from '../../render/text/colors.js';
import { eventText } from '../../render/text/events-text.js';
import { BatonCommand, EXIT, CommandFailure } from '../command.js';
import { matchesFilter } from '../event-filter.js';
import { exitWhenStdoutCloses } from '../interruption.js';
import { parseSinceFlag } from '../since-flag.js';
import { printLines } from '../terminal.js';

export default class Events extends BatonCommand {
  static override summary = "Show this node's event log";
  static override description = [
    'Prints one line for each event: the time in UTC, the node, the event code, a sentence that describes the event, and the cause code in brackets. batond returns at most its 5,000 most recent events. Older events are in the journal.jsonl files in the state directory.',
    'Intermediate steps, such as elections and tests of the links, are printed only with --verbose or --json.',
    'With --json, the output is an array. With both --json and --follow, each event is printed as one JSON object per line.',
  ].join('\n\n');
  static override aliases = ['log'];
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --last 20 --follow',
    '<%= config.bin %> <%= command.id %> --since 10m --package web',
    '<%= config.bin %> <%= command.id %> --since "2026-11-01 14:00" --verbose',
    '<%= config.bin %> <%= command.id %> --json',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    follow: Flags.boolean({ char: 'f', description: 'Keep printing new events until interrupted', default: false }),
    last: Flags.integer({
      char: 'n',
      description: 'Show only this many of the most recent matching events',
      helpValue: '<count>',
      min: 0,
    }),
    since: Flags.string({
      description:
        'Show only events since this time: a duration such as 10m, 7d, -5m or "5 min ago", or a time such as 05:20, today, yesterday or 2026-11-01T14:00 (UTC unless it has an offset)',
      helpValue: '<time>',
    }),
    package: Flags.string({ description: 'Show only events about this package', helpValue: '<name>' }),
    verbose: Flags.boolean({
      char: 'v',
      description: 'Also show the intermediate steps, and the previous state and the evidence for each event',
      default: false,
    }),
  };

  /** Returns the events for JSON output, or undefined with `--follow`, where each event is printed as it arrives. */
  async run(): Promise<JournalLine[] | undefined> {
    const { flags } = await this.parse(Events);
    const paint = colorizerFor(process.stdout);
    const kept: JournalLine[] = [];
    const filter = { sinceMs: parseSinceFlag(flags.since), package: flags.package };
    const showsAll = flags.verbose || this.jsonEnabled();
    const show = (line: JournalLine): void => {
      if (this.jsonEnabled() && flags.follow) printLines('stdout', [toTerminalSafeJson(line)]);
      else if (this.jsonEnabled()) kept.push(line);
      else this.log(eventText(line, paint, flags.verbose));
    };
    if (flags.follow) exitWhenStdoutCloses();
    await this.withDaemon(flags['run-dir'], async (control) => {
      // Request the status first to detect a hung daemon. The event stream would not reveal that, because it can be
      // silent for hours.
      const { status } = await control.status();
      if (showsAll && filter.sinceMs === undefined && filter.package === undefined) {
        const last = flags.last === undefined ? {} : { last: flags.last };
        for await (const line of control.events({ follow: flags.follow, ...last })) show(line);
        return;
      }
      const past = await control.journal();
      const names = new Set([
        ...status.packages.map(({ name }) => name),
        ...past.flatMap((line) => line.package ?? []),
      ]);
      if (flags.package !== undefined && !names.has(flags.package)) {
        throw new CommandFailure(unknownNameMessage('package', flags.package, [...names]), EXIT.usage);
      }
      const isShown = (line: JournalLine): boolean =>
        (showsAll || !isDetailEvent(line)) && matchesFilter(line, filter, status);
      const matching = past.filter(isShown);
      for (const line of matching.slice(Math.max(0, matching.length - (flags.last ?? Infinity)))) show(line);
      if (!flags.follow) return;
      const after = past.at(-1);
      for await (const line of control.events({ follow: true, ...(after && { after }) })) if (isShown(line)) show(line);
    });
    return flags.follow ? undefined : kept;
  }
}
