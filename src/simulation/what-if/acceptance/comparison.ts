/** Compares the audit of a configuration with that of an earlier one, fault by fault. */

import { withoutZone } from '../../../base/ip.js';
import type { Ms } from '../../../base/time.js';
import { faultLine, isServiceFault, type AuditCaseResult } from '../audit-case.js';
import { holdersIn, type CompleteAudit } from '../audit.js';
import type { AuditFinding } from '../finding.js';
import { addressesOf, type FormerName, type NameKind } from './former-names.js';
import { downtimeIn, subjectsOf, type FaultSamples } from './samples.js';
import { casesOf, Twins } from './twins.js';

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
  /** The faults that no longer cause split brain, at the price of a little more downtime. */
  tradeOffs: DowntimeChange[];
  /** The downtime after faults of a kind that the earlier cluster could not have. */
  uncompared: Omit<DowntimeChange, 'beforeMs'>[];
  /** The faults that cause split brain, and did not before. */
  newSplitBrains: string[];
  newFindings: AuditFinding[];
  fixedFindings: AuditFinding[];
  /** The packages that ran in the earlier simulation and no longer do, and new packages that do not run. */
  newlyUnjudged: string[];
  /** The packages whose failed service a health check or a monitor noticed before, and nothing notices now. */
  newlyUnwatched: string[];
  removedPackages: string[];
  /** The virtual IPs that were removed from the remaining packages. */
  removedAddresses: { package: string; address: string }[];
}

export interface SampledAudit extends CompleteAudit {
  samples: FaultSamples;
}

/** A difference of up to this much cannot be measured. */
const RESOLUTION_MS: Ms = 5;
/** A difference counts only if it exceeds the spread of the runs, or this share of the downtime if that is more, by the margin. */
const CHANCE = { share: 0.1, marginMs: 20 };

/** The end of a split brain may cost this many of the earlier `nodeTimeout`s, because a new node then waits for a vote and a lease. */
const TRADE_OFF_TIMEOUTS = 3;

export async function compareAudits(now: SampledAudit, before: SampledAudit): Promise<AuditComparison> {
  const twins = new Twins(now, before);
  const isNewlySplit = (caseResult: AuditCaseResult): boolean =>
    splitPackagesIn(now, caseResult).some((name) => !twins.counterpartsOf(caseResult, name).some(causesSplitBrain));
  return {
    ...(await compareDowntimes(now, before, twins)),
    newSplitBrains: casesOf(now).filter(isNewlySplit).map(faultLine),
    ...compareFindings(now, before, twins),
    ...comparePackages(now, before, twins.formerName),
  };
}

const causesSplitBrain = ({ twoHolders }: AuditCaseResult): boolean => twoHolders.length > 0;

/** An address that belongs to no package stands for itself. */
function splitPackagesIn({ situation }: CompleteAudit, { twoHolders }: AuditCaseResult): string[] {
  const { packages } = situation.cluster;
  return twoHolders.map(
    ({ address }) =>
      packages.find(({ name }) => addressesOf(packages, name).includes(withoutZone(address)))?.name ?? address,
  );
}

type DowntimeChanges = Pick<AuditComparison, 'worse' | 'better' | 'tradeOffs' | 'uncompared'>;

/** A fault whose first run differs from that of the earlier fault with which it is compared. */
interface Difference {
  caseResult: AuditCaseResult;
  former: AuditCaseResult;
  subject: string;
  formerSubject: string;
}

function findDifferences(
  now: CompleteAudit,
  twins: Twins,
): { differences: Difference[] } & Pick<AuditComparison, 'uncompared'> {
  const differences: Difference[] = [];
  const uncompared: AuditComparison['uncompared'] = [];
  for (const caseResult of casesOf(now)) {
    for (const subject of subjectsOf(caseResult).filter((it) => twins.isCompared(it))) {
      const formerSubject = twins.formerName('package', subject);
      const counterparts = twins.counterpartsOf(caseResult, subject);
      const afterMs = downtimeIn(caseResult, subject);
      const beforeMs = Math.max(0, ...counterparts.map((it) => downtimeIn(it, formerSubject)));
      const former = counterparts.find((it) => downtimeIn(it, formerSubject) === beforeMs);
      // A fault is no improvement merely because another of its kind was worse.
      const hasChanged =
        afterMs > beforeMs + RESOLUTION_MS || (counterparts.length === 1 && beforeMs > afterMs + RESOLUTION_MS);
      if (!hasChanged) continue;
      if (former !== undefined) differences.push({ caseResult, former, subject, formerSubject });
      else uncompared.push({ fault: faultLine(caseResult), subject, afterMs: finiteMedian([afterMs]) });
    }
  }
  return { differences, uncompared };
}

async function compareDowntimes(now: SampledAudit, before: SampledAudit, twins: Twins): Promise<DowntimeChanges> {
  const { differences, uncompared } = findDifferences(now, twins);
  await now.samples.repeat(differences.map(({ caseResult }) => caseResult));
  await before.samples.repeat(differences.map(({ former }) => former));
  const changes: DowntimeChanges = { worse: [], better: [], tradeOffs: [], uncompared };
  const allowanceMs = TRADE_OFF_TIMEOUTS * before.situation.cluster.timing.nodeTimeoutMs;
  for (const { caseResult, former, subject, formerSubject } of differences) {
    const [is, was] = [now.samples.downtimes(caseResult, subject), before.samples.downtimes(former, formerSubject)];
    const change = { fault: faultLine(caseResult), subject, beforeMs: finiteMedian(was), afterMs: finiteMedian(is) };
    if (exceedsByMoreThanChance(was, is)) changes.better.push(change);
    if (!exceedsByMoreThanChance(is, was)) continue;
    const endsSplitBrain =
      before.samples.runs(former).some(causesSplitBrain) && !now.samples.runs(caseResult).some(causesSplitBrain);
    const isAffordable = !is.includes(Infinity) && median(is) - median(was) <= allowanceMs;
    if (endsSplitBrain && isAffordable) changes.tradeOffs.push(change);
    else changes.worse.push(change);
  }
  return changes;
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

/** Returns the former names as each package sees them that the finding takes down or splits. */
function viewsOf(now: CompleteAudit, twins: Twins, { faults, subjects }: AuditFinding): FormerName[] {
  const revealing = now.report.singles.filter((caseResult) => faults.includes(caseResult.faults.join(', ')));
  const harmed = [...subjects, ...revealing.flatMap((caseResult) => splitPackagesIn(now, caseResult))];
  return harmed.length === 0 ? [twins.formerName] : harmed.map((subject) => twins.formerNamesFor(subject));
}

function compareFindings(
  now: CompleteAudit,
  before: CompleteAudit,
  twins: Twins,
): Pick<AuditComparison, 'newFindings' | 'fixedFindings'> {
  const privateNets = ({ situation }: CompleteAudit): number =>
    situation.cluster.nets.filter(({ heartbeat }) => heartbeat === 'private').length;
  const isSame = (finding: AuditFinding, former: AuditFinding, formerName: FormerName): boolean => {
    const kind = FINDING_NAMES[finding.kind];
    return finding.kind === former.kind && (kind === null || formerName(kind, finding.name) === former.name);
  };
  const [findings, earlier] = [now.report.findings, before.report.findings];
  const isNew = (finding: AuditFinding): boolean =>
    (finding.kind === 'heartbeat' && privateNets(now) < privateNets(before)) ||
    viewsOf(now, twins, finding).some((view) => !earlier.some((former) => isSame(finding, former, view)));
  const remains = (former: AuditFinding): boolean =>
    findings.some((finding) => viewsOf(now, twins, finding).some((view) => isSame(finding, former, view)));
  return { newFindings: findings.filter(isNew), fixedFindings: earlier.filter((former) => !remains(former)) };
}

function comparePackages(
  now: CompleteAudit,
  before: CompleteAudit,
  formerName: FormerName,
): Pick<AuditComparison, 'newlyUnjudged' | 'newlyUnwatched' | 'removedPackages' | 'removedAddresses'> {
  const namesIn = ({ situation }: CompleteAudit): string[] => situation.cluster.packages.map(({ name }) => name);
  const former = (name: string): string => formerName('package', name);
  const [runs, ran] = [holdersIn(now.report.singles), holdersIn(before.report.singles)];
  const isWatched = ({ report }: CompleteAudit, name: string): boolean =>
    report.singles.some((caseResult) => isServiceFault(caseResult) && caseResult.parts[0]!.name === name);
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
    removedAddresses: namesIn(now).flatMap((name) =>
      addressesOf(before.situation.cluster.packages, former(name))
        .filter((address) => !addressesOf(now.situation.cluster.packages, name).includes(address))
        .map((address) => ({ package: name, address })),
    ),
  };
}
