/** Compares the audit of a configuration with that of an earlier one, fault by fault. */
import { parseFault } from '../../../../drivers/scenario/fault.js';
import type { Ms } from '../../../core/input.js';
import { faultLine, isServiceFault, type AuditCaseResult } from '../audit-case.js';
import { holdersIn, type CompleteAudit } from '../audit.js';
import type { AuditFinding } from '../finding.js';
import { findFormerNames, type FormerName, type NameKind } from './former-names.js';
import { downtimeIn, subjectsOf, type FaultSamples } from './samples.js';

/** The typical downtime of a package or address after a fault. Null means that it stays down until the fault is repaired. */
export interface DowntimeChange {
  fault: string;
  subject: string;
  beforeMs: Ms | null;
  afterMs: Ms | null;
}

export interface AuditComparison {
  worse: DowntimeChange[];
  better: DowntimeChange[];
  /** The faults that cause split brain, and did not before. */
  newSplitBrains: string[];
  newFindings: AuditFinding[];
  fixedFindings: AuditFinding[];
  /** The packages that ran in the earlier simulation and no longer do, and new packages that do not run. */
  newlyUnjudged: string[];
  /** The packages whose failed service a health check or a monitor noticed before, and nothing notices now. */
  newlyUnwatched: string[];
  removedPackages: string[];
}

export interface SampledAudit extends CompleteAudit {
  samples: FaultSamples;
}

/** A difference of up to this much cannot be measured. */
const RESOLUTION_MS: Ms = 5;
/** A difference counts only if it exceeds the spread of the runs, or this share of the downtime if that is more, by the margin. */
const CHANCE = { share: 0.1, marginMs: 20 };

export async function compareAudits(now: SampledAudit, before: SampledAudit): Promise<AuditComparison> {
  const formerName = findFormerNames(now.situation, before.situation);
  const formerSubject = (subject: string): string => formerName('package', subject);
  const twins = pairFaults(now, before, formerName);
  const served = Object.keys(holdersIn(before.report.singles));
  const differences = twins.flatMap(([trial, former]) =>
    subjectsOf(trial)
      .filter((subject) => served.includes(formerSubject(subject)))
      .filter((subject) => {
        const [a, b] = [downtimeIn(trial, subject), downtimeIn(former, formerSubject(subject))];
        return a !== b && Math.abs(a - b) > RESOLUTION_MS;
      })
      .map((subject) => ({ trial, former, subject })),
  );
  await now.samples.repeat(differences.map(({ trial }) => trial));
  await before.samples.repeat(differences.map(({ former }) => former));
  const changes: Pick<AuditComparison, 'worse' | 'better'> = { worse: [], better: [] };
  for (const { trial, former, subject } of differences) {
    const [is, was] = [now.samples.downtimes(trial, subject), before.samples.downtimes(former, formerSubject(subject))];
    const change = { fault: faultLine(trial), subject, beforeMs: finiteMedian(was), afterMs: finiteMedian(is) };
    if (exceedsByMoreThanChance(is, was)) changes.worse.push(change);
    else if (exceedsByMoreThanChance(was, is)) changes.better.push(change);
  }
  return {
    ...changes,
    newSplitBrains: twins.flatMap(([trial, former]) =>
      trial.twoHolders.length > 0 && former.twoHolders.length === 0 ? faultLine(trial) : [],
    ),
    ...compareFindings(now, before, formerName),
    ...comparePackages(now, before, formerName),
  };
}

const median = (sorted: readonly Ms[]): Ms => sorted[sorted.length >> 1]!;
const finiteMedian = (sorted: readonly Ms[]): Ms | null => (median(sorted) === Infinity ? null : median(sorted));

/** Both lists are sorted, and Infinity stands for a run without recovery. */
export function exceedsByMoreThanChance(longer: readonly Ms[], shorter: readonly Ms[]): boolean {
  const usualMs = median(shorter);
  if (usualMs === Infinity) return false;
  const spreadMs = shorter.findLast((ms) => ms < Infinity)! - shorter[0]!;
  return median(longer) - usualMs > Math.max(spreadMs, CHANCE.share * usualMs) + CHANCE.marginMs;
}

/** Returns each fault that both audits have, with its earlier result. */
function pairFaults(
  now: CompleteAudit,
  before: CompleteAudit,
  formerName: FormerName,
): [AuditCaseResult, AuditCaseResult][] {
  const earlier = new Map<string, AuditCaseResult>();
  const casesOf = ({ report, pairs }: CompleteAudit): AuditCaseResult[] => [...report.singles, ...pairs];
  for (const trial of casesOf(before))
    earlier.set(
      identityOf(trial, (_, name) => name),
      trial,
    );
  // A service that is watched in a new way is compared with the slowest way in which its failure was noticed before.
  const slowestOfService = ({ parts }: AuditCaseResult): AuditCaseResult | undefined =>
    before.report.singles.find(
      (trial) => isServiceFault(trial) && trial.parts[0]!.name === formerName('package', parts[0]!.name),
    );
  return casesOf(now).flatMap((trial): [AuditCaseResult, AuditCaseResult][] => {
    const isSingleService = isServiceFault(trial) && trial.parts.length === 1;
    const former =
      earlier.get(identityOf(trial, formerName)) ?? (isSingleService ? slowestOfService(trial) : undefined);
    return former ? [[trial, former]] : [];
  });
}

/** Identifies the faults of a case. The failure of a service is the same on whichever node it runs, and whichever checks notice it. */
function identityOf({ faults }: AuditCaseResult, nameOf: FormerName): string {
  const identities = faults.map(parseFault).map((fault) => {
    if (fault.fault === 'service-off') return `${fault.fault} ${nameOf('package', fault.package)}`;
    if (fault.fault === 'program-die') return `${fault.fault} ${nameOf('package', fault.package)} ${fault.nth}`;
    return JSON.stringify({
      ...fault,
      ...('node' in fault && { node: nameOf('node', fault.node) }),
      ...('at' in fault && fault.at && { at: nameOf('nic', `${fault.at.node}.${fault.at.nic}`) }),
      ...('switch' in fault && { switch: nameOf('switch', fault.switch) }),
      ...('trunk' in fault && fault.trunk && { trunk: nameOf('trunk', fault.trunk) }),
      ...('client' in fault && { client: nameOf('target', fault.client) }),
    });
  });
  return [...new Set(identities)].sort().join();
}

/** The kind of name that each kind of finding has. Null means that a cluster has at most one such finding. */
const FINDING_NAMES: Record<AuditFinding['kind'], NameKind | null> = {
  NIC: 'nic',
  card: 'card',
  switch: 'switch',
  trunk: 'trunk',
  net: 'net',
  node: 'node',
  daemon: 'node',
  'routing daemon': 'node',
  target: 'target',
  service: 'package',
  arbiter: null,
  'serial line': null,
  provider: null,
  quorum: null,
  heartbeat: null,
};

function compareFindings(
  now: CompleteAudit,
  before: CompleteAudit,
  formerName: FormerName,
): Pick<AuditComparison, 'newFindings' | 'fixedFindings'> {
  const privateNets = ({ situation }: CompleteAudit): number =>
    situation.cluster.nets.filter(({ heartbeat }) => heartbeat === 'private').length;
  const isSame = (finding: AuditFinding, former: AuditFinding): boolean => {
    if (finding.kind !== former.kind) return false;
    if (finding.kind === 'heartbeat') return privateNets(now) >= privateNets(before);
    const kind = FINDING_NAMES[finding.kind];
    return kind === null || formerName(kind, finding.name) === former.name;
  };
  const [findings, earlier] = [now.report.findings, before.report.findings];
  return {
    newFindings: findings.filter((finding) => !earlier.some((former) => isSame(finding, former))),
    fixedFindings: earlier.filter(
      (former) =>
        !findings.some(
          (finding) => isSame(finding, former) || (finding.kind === 'heartbeat' && former.kind === 'heartbeat'),
        ),
    ),
  };
}

function comparePackages(
  now: CompleteAudit,
  before: CompleteAudit,
  formerName: FormerName,
): Pick<AuditComparison, 'newlyUnjudged' | 'newlyUnwatched' | 'removedPackages'> {
  const namesIn = ({ situation }: CompleteAudit): string[] => situation.cluster.packages.map(({ name }) => name);
  const former = (name: string): string => formerName('package', name);
  const [runs, ran] = [holdersIn(now.report.singles), holdersIn(before.report.singles)];
  const isWatched = ({ report }: CompleteAudit, name: string): boolean =>
    report.singles.some((trial) => isServiceFault(trial) && trial.parts[0]!.name === name);
  const isNewlyUnjudged = (name: string): boolean =>
    former(name) in ran
      ? !(name in runs)
      : now.report.unjudged.includes(name) && !before.report.unjudged.includes(former(name));
  return {
    newlyUnjudged: namesIn(now).filter(isNewlyUnjudged),
    newlyUnwatched: namesIn(now).filter(
      (name) => name in runs && isWatched(before, former(name)) && !isWatched(now, name),
    ),
    removedPackages: namesIn(before).filter((name) => !namesIn(now).map(former).includes(name)),
  };
}
