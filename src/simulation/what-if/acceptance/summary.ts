/** Summarizes the verdict of an audit for the text output and the HTML report. */
import { formatConfigDuration } from '../../../config/values/duration.js';
import type { AuditVerdict } from './verdict.js';
import { describeChange } from './wording.js';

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
    notes: (comparison?.removedPackages ?? []).map((name) => `Package ${name} was removed, and is not compared.`),
  };
}
