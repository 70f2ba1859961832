/**
 * Formats the output of `baton audit`: first the single points of failure, each with its fix, and then every simulated
 * fault.
 */

import type { Colorizer } from '../../render/text/colors.js';
import { formatTable } from '../../render/text/table.js';
import { pluralize } from '../../render/text/words.js';
import { summarizeVerdict } from '../../simulation/what-if/acceptance/summary.js';
import type { AuditVerdict } from '../../simulation/what-if/acceptance/verdict.js';
import { describeUnjudged } from '../../simulation/what-if/acceptance/wording.js';
import { faultLine, type AuditCaseResult } from '../../simulation/what-if/audit-case.js';
import type { AuditResult } from '../../simulation/what-if/audit.js';
import { componentName } from '../../simulation/what-if/finding.js';
import { formatOutageDuration } from './outage-text.js';

export function auditText(audit: AuditResult, paint: Colorizer): string[] {
  const { cluster, findings, unjudged, cautions, assumed, trouble, singles, doubles, tried } = audit;
  return [
    paint.bold(`Audit of cluster ${cluster}, ${sourceText(audit)}: ${pluralize(tried, 'fault')} simulated`),
    ...assumed.map((text) => paint.dim(`Assumption: ${text}`)),
    ...trouble.map((text) => paint.warn(`Warning: the simulation may be inaccurate: ${text}`)),
    '',
    ...findingLines(audit, paint),
    ...unjudged.map((name) => paint.bad(describeUnjudged(name))),
    ...(cautions.length > 0 ? ['', paint.bold('Other warnings')] : []),
    ...cautions.map((text) => `  ${paint.warn(text)}`),
    '',
    ...faultTable('FAULT', singles, paint),
    ...doubleLines(doubles, paint),
    ...(findings.length + unjudged.length > 0 ? [] : ['', paint.good('No single point of failure was found.')]),
  ];
}

export function verdictText(verdict: AuditVerdict, paint: Colorizer): string[] {
  const summary = summarizeVerdict(verdict);
  if (summary === null) return [];
  const list = (title: string, lines: readonly string[], color: (text: string) => string): string[] =>
    lines.length === 0 ? [] : ['', paint.bold(title), ...lines.map((text) => `  ${color(text)}`)];
  const isOnlyCompared = verdict.maxDowntimeMs === undefined;
  return [
    ...list('Better than before', summary.improvements, paint.good),
    ...list('Notes', summary.notes, paint.dim),
    ...list(isOnlyCompared ? 'Worse than before' : 'Reasons for failing', summary.failures, paint.bad),
    '',
    (verdict.isAccepted ? paint.good : paint.bad)(summary.headline),
  ];
}

function sourceText({ from, node }: AuditResult): string {
  return from === 'live'
    ? `based on the current state reported by ${node ?? 'batond'}`
    : 'based on its configuration file';
}

function findingLines({ findings, unjudged }: AuditResult, paint: Colorizer): string[] {
  const none = unjudged.length === 0 ? paint.good('none') : 'none among the packages that could be audited';
  if (findings.length === 0) return [`${paint.bold('Single points of failure')}: ${none}`];
  return [
    `${paint.bold('Single points of failure')}: ${paint.bad(String(findings.length))}`,
    ...findings.flatMap(({ text, faults, cure }, i) => [
      `  ${i + 1}  ${paint.bad(text)}`,
      ...(faults.length > 0 ? [`     ${paint.dim(`Simulated faults: ${shortened(faults)}`)}`] : []),
      `     ${paint.good(`Fix: ${cure}`)}`,
    ]),
  ];
}

const FAULTS_SHOWN = 4;

function shortened(faults: readonly string[]): string {
  const more = faults.length - FAULTS_SHOWN;
  return more > 1 ? `${faults.slice(0, FAULTS_SHOWN).join('; ')}; and ${more} more` : faults.join('; ');
}

/** Formats a table with one row for each package that a fault affected, or a single row for a fault that affected none. */
function faultTable(title: string, cases: readonly AuditCaseResult[], paint: Colorizer): string[] {
  const rows = cases.flatMap((auditCase) => {
    const affected = auditCase.effects.filter(
      ({ ms, before, after, forGood }) => ms > 0 || forGood || before !== after,
    );
    const remark = remarkText(auditCase, paint);
    const first = faultLine(auditCase);
    if (affected.length === 0) return [[first, '-', paint.good('none'), '', remark]];
    return affected.map(({ subject, before, after, forGood, needsElection, downtimeMs }, i) => [
      i === 0 ? first : '',
      subject,
      forGood || after === null
        ? paint.bad('until repaired')
        : `${formatOutageDuration({ ms: downtimeMs })}${needsElection ? ' + election' : ''}`,
      after === null
        ? paint.bad('none')
        : after === before
          ? after
          : `${before ?? 'none'} → ${needsElection ? 'the next leader' : after}`,
      i === 0 ? remark : '',
    ]);
  });
  return formatTable(
    [{ title }, { title: 'AFFECTED' }, { title: 'DOWNTIME', align: 'right' }, { title: 'ACTIVE NODE' }, { title: '' }],
    rows,
    paint.dim,
  );
}

function remarkText({ twoHolders, rerouted }: AuditCaseResult, paint: Colorizer): string {
  const [both] = twoHolders;
  if (both) return paint.bad(`split brain: ${both.nodes.join(' and ')} both answer for ${formatOutageDuration(both)}`);
  return rerouted.length > 0 ? paint.warn('heartbeats depend on the public network') : '';
}

function doubleLines(doubles: AuditResult['doubles'], paint: Colorizer): string[] {
  if (doubles === null) return [];
  if (doubles.length === 0) return ['', paint.good('No pair of faults causes more damage than either fault alone.')];
  return [
    '',
    paint.bold(`Pairs of faults that cause damage only in combination: ${doubles.length}`),
    ...faultTable('FAULTS', doubles, paint),
    paint.dim(
      `Components involved: ${[...new Set(doubles.flatMap(({ parts }) => parts.map(componentName)))].join(', ')}`,
    ),
  ];
}
