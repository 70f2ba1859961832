/** From the lines of the uptime log to the report. No I/O and no clock. */
import type { JournalLine } from '../client/document.js';
import type { Ms } from '../input.js';
import { MENDING_CAUSES } from './mending.js';
import type { DrillEntry, Move, Outage, PackageReport, Report } from './report.js';
import { isService, rounded } from './service.js';
import { isRemoval, spellsOf, type Spell } from './spells.js';
import { runsOf } from './timeline.js';
import type { UptimeLine } from './uptime-file.js';

/** Milliseconds since 1970. */
export interface Period {
  from: Ms;
  to: Ms;
  now: Ms;
}

/** These faults were there for a while before a check, a monitor or a poll found them. */
const FOUND_LATE = /^(?:net-down|check-failed|program-failed|local-switch|restart)/;

const iso = (at: Ms): string => new Date(at).toISOString();

/** `lines`: at least one. `names`: packages that are listed even if no line speaks of them. */
export function reckon(
  lines: readonly UptimeLine[],
  asked: Period,
  names: readonly string[] = [],
): Omit<Report, 'unreadLines'> {
  const runs = runsOf(lines, asked.now);
  const to = Math.min(asked.to, asked.now);
  const period = { from: Math.min(Math.max(asked.from, runs[0]!.from), to), to, now: asked.now };
  const all = runs.flatMap((run) => run.lines);
  const told = new Set([...names, ...all.filter(isService).map((line) => line.package)]);
  const packages = [...told].flatMap((name) => {
    const spells = spellsOf(runs, name, period.now);
    const last = spells.at(-1)?.marks.at(-1);
    if (isRemoval(last) && last!.at <= period.from && !names.includes(name)) return [];
    const drills = all.filter((line) => line.event === 'drill' && line.package === name);
    return packageReport(name, spells, drills, period);
  });
  const switches = all
    .filter(({ event, at }) => event === 'switch-done' && isWithin(at, period))
    .map(({ at, net = '', from = '', to = '', cause }) => ({ time: iso(at), net, from, to, cause }));
  return { format: 1, node: lines.at(-1)!.node, from: iso(period.from), to: iso(to), packages, switches };
}

function isWithin(at: Ms, { from, to }: Period): boolean {
  return at >= from && at <= to;
}

function packageReport(name: string, spells: Spell[], drills: JournalLine[], period: Period): PackageReport {
  const first = { at: -Infinity, phase: 'unknown', cause: 'not-seen-yet' } as const;
  const unseen: Spell = { kind: 'unknown', from: first.at, to: spells[0]?.from ?? period.now, marks: [first] };
  const all = [unseen, ...spells];
  const lengthOf = ({ from, to }: Spell): Ms => Math.max(0, Math.min(to, period.to) - Math.max(from, period.from));
  const timeOf = ({ from }: Spell): string => iso(Math.max(from, period.from));
  const total = (kind: Spell['kind']): Ms =>
    rounded(all.reduce((sum, spell) => sum + (spell.kind === kind ? lengthOf(spell) : 0), 0));
  // To the cluster the moves of a drill are an operator's.
  const named = (cause: string, at: Ms): string =>
    cause === 'operator' && drills.findLast((line) => line.at <= at)?.cause === 'announced' ? 'drill' : cause;
  const [servedMs, outMs] = [total('served'), total('out')];
  const served = all.filter(({ kind }) => kind === 'served').map(({ marks }) => marks[0]!);
  return {
    name,
    uptime: servedMs + outMs === 0 ? null : servedMs / (servedMs + outMs),
    ...{ servedMs, outMs, haltedMs: total('halted'), unknownMs: total('unknown') },
    outages: all.flatMap((spell, i): Outage[] => {
      if (spell.kind !== 'out' || (lengthOf(spell) === 0 && !isWithin(spell.from, period))) return [];
      const outage = outageOf(all[i - 1]!, spell, all[i + 1]);
      const ofDrill = named(outage.cause, spell.from) === 'drill' && { cause: 'drill', text: '' };
      return [{ time: timeOf(spell), ms: rounded(lengthOf(spell)), ...outage, ...ofDrill }];
    }),
    moves: served.flatMap(({ at, node = '', cause }, i): Move[] => {
      const from = served[i - 1]?.node ?? node;
      return from !== node && isWithin(at, period) ? [{ time: iso(at), from, to: node, cause: named(cause, at) }] : [];
    }),
    avoided: served
      .filter(({ at, cause }) => MENDING_CAUSES.includes(cause) && isWithin(at, period))
      .map(({ at, cause, text = '' }) => ({ time: iso(at), cause, text })),
    drills: drills.flatMap((line, i) => (isWithin(line.at, period) ? drillEntry(line, drills[i + 1]) : [])),
    unknown: all
      .filter((spell) => spell.kind === 'unknown' && lengthOf(spell) > 0)
      .map((spell) => ({ time: timeOf(spell), ms: rounded(lengthOf(spell)), cause: unknownCause(spell) })),
  };
}

function outageOf(before: Spell, { marks }: Spell, after: Spell | undefined): Omit<Outage, 'time' | 'ms'> {
  const [first, end] = [marks[0]!, after?.kind === 'served' ? after.marks[0] : undefined];
  // The coordinator's reason for a new placement says more than what was seen first.
  const isPlacedAnew = end !== undefined && before.kind === 'served' && end.epoch !== before.marks[0]!.epoch;
  const { cause, text = '' } = isPlacedAnew ? end : (marks.findLast((mark) => mark.text && !mark.unheard) ?? first);
  const isSeenInPart = before.kind !== 'served' || after === undefined || after.kind === 'unknown';
  const isOverstated = first.unheard === true || end?.byBeat === true;
  const bound = isSeenInPart || FOUND_LATE.test(cause) ? 'at-least' : isOverstated ? 'at-most' : 'about';
  return { bound, cause, text, ...(after === undefined && { lasts: true }) };
}

function unknownCause({ marks }: Spell): string {
  return (marks.find(({ phase }) => phase === 'unknown') ?? marks[0]!).cause;
}

/** An announcement is told only if no result follows it. */
function drillEntry({ at, cause, evidence }: JournalLine, next: JournalLine | undefined): DrillEntry[] {
  const told = { time: iso(at), text: typeof evidence?.['text'] === 'string' ? evidence['text'] : '' };
  if (cause === 'passed' || cause === 'failed' || cause === 'skipped') return [{ ...told, verdict: cause }];
  return (next?.cause ?? 'announced') === 'announced' ? [{ ...told, verdict: 'unfinished' }] : [];
}
