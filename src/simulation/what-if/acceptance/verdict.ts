/** Decides whether an audit accepts a cluster. The exit code and every report of `baton audit` follow this verdict. */

import type { Ms } from '../../../base/time.js';
import { formatConfigDuration } from '../../../config/values/duration.js';
import { faultLine, isServiceFault, type AuditCaseResult } from '../audit-case.js';
import {
  createCaseSimulator,
  runCompleteAudit,
  type AuditOptions,
  type AuditResult,
  type CaseSimulator,
} from '../audit.js';
import type { AuditFinding } from '../finding.js';
import type { WhatIfSituation } from '../situation.js';
import { compareAudits, type AuditComparison, type SampledAudit } from './comparison.js';
import { downtimeIn, FaultSamples, subjectsOf } from './samples.js';
import { describeChange, describeDowntime, describeUnjudged } from './wording.js';

export interface AcceptanceCriteria {
  maxDowntimeMs?: Ms;
  /** The earlier configuration to compare with. */
  against?: { path: string; situation: WhatIfSituation };
}

export interface AuditVerdict {
  isAccepted: boolean;
  maxDowntimeMs?: Ms;
  comparison?: AuditComparison & { path: string; fileDigest: string };
  /** Every simulated fault, with the reasons for which it fails the audit. */
  faults: { fault: string; failures: string[] }[];
  /** The reasons that belong to no single fault. */
  failures: string[];
}

export interface JudgedAudit extends AuditResult {
  verdict: AuditVerdict;
}

interface Failure {
  /** The line of the fault, or null if the failure concerns the cluster as a whole. */
  fault: string | null;
  text: string;
}

/** Runs the audit and judges it. Throws a `SimulationError` if any fault could not be simulated. */
export async function runJudgedAudit(
  situation: WhatIfSituation,
  { maxDowntimeMs, against }: AcceptanceCriteria,
  options: AuditOptions,
  simulate: CaseSimulator = createCaseSimulator(options),
): Promise<JudgedAudit> {
  const run = async (input: WhatIfSituation): Promise<SampledAudit> => ({
    ...(await runCompleteAudit(input, options.double, simulate)),
    samples: new FaultSamples(input, simulate),
  });
  const audit = await run(situation);
  const { report, pairs } = audit;
  const comparison = against && {
    path: against.path,
    fileDigest: against.situation.fileDigest,
    ...(await compareAudits(audit, await run(against.situation))),
  };
  const failures = comparison
    ? comparisonFailures(report, comparison)
    : [...findingFailures(report, report.findings), ...report.unjudged.map(unjudgedFailure)];
  if (maxDowntimeMs !== undefined) failures.push(...(await limitFailures(audit, maxDowntimeMs, against !== undefined)));
  const textsOf = (fault: string | null): string[] => failures.flatMap((it) => (it.fault === fault ? it.text : []));
  const lines = [...new Set([...report.singles, ...pairs].map(faultLine))];
  const verdict: AuditVerdict = {
    isAccepted: failures.length === 0,
    ...(maxDowntimeMs !== undefined && { maxDowntimeMs }),
    ...(comparison && { comparison }),
    faults: lines.map((fault) => ({ fault, failures: textsOf(fault) })),
    failures: textsOf(null),
  };
  return { ...report, verdict };
}

function findingFailures({ singles }: AuditResult, findings: readonly AuditFinding[], prefix = ''): Failure[] {
  return findings.flatMap(({ text, faults }): Failure[] => {
    const revealing = singles.filter((caseResult) => faults.includes(caseResult.faults.join(', '))).map(faultLine);
    return (revealing.length > 0 ? [...new Set(revealing)] : [null]).map((fault) => ({ fault, text: prefix + text }));
  });
}

function unjudgedFailure(name: string): Failure {
  return { fault: null, text: describeUnjudged(name) };
}

function comparisonFailures(report: AuditResult, comparison: AuditComparison): Failure[] {
  return [
    ...comparison.worse.map((change) => ({ fault: change.fault, text: describeChange(change) })),
    ...comparison.newSplitBrains.map((fault) => ({ fault, text: 'The fault now causes split brain.' })),
    ...findingFailures(report, comparison.newFindings, 'New single point of failure: '),
    ...comparison.newlyUnjudged.map(unjudgedFailure),
    ...comparison.newlyUnwatched.map((name) => ({
      fault: null,
      text: `No health check or monitor would notice a failure of the service of package ${name} any more.`,
    })),
  ];
}

/**
 * Judges the longest downtime of several runs. A comparison decides about the faults without recovery, so that an accepted single
 * point of failure stays accepted. No cluster recovers from every pair of faults.
 */
async function limitFailures(
  { report, pairs, samples }: SampledAudit,
  limitMs: Ms,
  isCompared: boolean,
): Promise<Failure[]> {
  const judged = [...report.singles, ...pairs].flatMap((caseResult) =>
    subjectsOf(caseResult)
      .filter((subject) => downtimeIn(caseResult, subject) < Infinity || (!isCompared && caseResult.parts.length === 1))
      .map((subject) => ({ trial: caseResult, subject })),
  );
  // A check can notice a dead service at once, or only after its whole interval.
  const isInDoubt = (caseResult: AuditCaseResult, ms: Ms): boolean =>
    ms <= limitMs && (isServiceFault(caseResult) || 2 * ms > limitMs);
  await samples.repeat(
    judged.flatMap(({ trial: caseResult, subject }) =>
      isInDoubt(caseResult, downtimeIn(caseResult, subject)) ? caseResult : [],
    ),
  );
  return judged.flatMap(({ trial: caseResult, subject }): Failure[] => {
    const longestMs = samples.downtimes(caseResult, subject).at(-1)!;
    const text = `${subject} is down ${describeDowntime(longestMs)}, which exceeds the limit of ${formatConfigDuration(limitMs)}.`;
    return longestMs > limitMs ? [{ fault: faultLine(caseResult), text }] : [];
  });
}
