/** Summarizes the verdict of an audit for the text output and the HTML report. */

import { formatConfigDuration } from '../../../config/values/duration.js';
import type { AuditComparison } from './comparison.js';
import type { AuditVerdict } from './verdict.js';
import { describeChange, describeDowntime } from './wording.js';

export interface VerdictSummary {
  headline: string;
  failures: string[];
  improvements: string[];
  notes: string[];
}

/** Returns null if there is neither a limit nor a comparison, because the findings then say everything. */
export function summarizeVerdict(verdict: AuditVerdict): VerdictSummary | null {
  const { isAccepted, maxDowntimeMs, comparison, faults, failures } = verdict;
  const criteria = [
    ...(maxDowntimeMs === undefined ? [] : [`with a downtime limit of ${formatConfigDuration(maxDowntimeMs)}`]),
    ...(comparison === undefined ? [] : [`in comparison with ${comparison.path}`]),
  ];
  if (criteria.length === 0) return null;
  return {
    headline: `The cluster ${isAccepted ? 'passes' : 'fails'} the audit ${criteria.join(', and ')}.`,
    failures: [...faults.flatMap((it) => it.failures.map((text) => `${it.fault}: ${text}`)), ...failures],
    improvements: [
      ...(comparison?.better ?? []).map((change) => `${change.fault}: ${describeChange(change)}`),
      ...(comparison?.fixedFindings ?? []).map(({ text }) => `No longer true: ${text}`),
    ],
    notes: comparison === undefined ? [] : notesOn(comparison),
  };
}

/** Lists the changes that fail no audit, but that a reviewer should see. */
function notesOn({ tradeOffs, uncompared, removedPackages, removedAddresses }: AuditComparison): string[] {
  return [
    ...tradeOffs.map(
      (change) => `Trade-off: ${change.fault} no longer causes split brain, but ${describeChange(change)}`,
    ),
    ...uncompared.map(
      ({ fault, subject, afterMs }) =>
        `${fault}: ${subject} is down ${describeDowntime(afterMs)}. The earlier file has no fault of this kind.`,
    ),
    ...removedPackages.map((name) => `Package ${name} was removed, and is not compared.`),
    ...removedAddresses.map(
      (it) => `The virtual IP ${it.address} was removed from package ${it.package}, and is not compared.`,
    ),
  ];
}
