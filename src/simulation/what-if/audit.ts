/**
 * Implements `baton audit`, which simulates every single fault, and with `double` every pair. It reports what breaks
 * and how to fix it.
 */

import { describeScenarioLayout } from '../../../drivers/scenario/scenario-layout.js';
import { packageVersion } from '../../config/version.js';
import type { ScenarioLayout } from '../../render/charts/site-layout.js';
import { servicesLostIn, type AuditCaseResult, type AuditCase } from './audit-case.js';
import { listComponents, listServiceComponents, type FailableComponent } from './components.js';
import { SimulationError } from './fault-error.js';
import { findSinglePointsOfFailure, revealsSinglePointOfFailure, type AuditFinding } from './finding.js';
import { runAuditCases } from './jobs.js';
import { buildSimulationModel } from './model.js';
import { buildWhatIfScenario } from './simulation-run.js';
import type { WhatIfSituation } from './situation.js';
import { collectAuditWarnings } from './warnings.js';

export interface AuditResult {
  cluster: string;
  from: 'live' | 'file';
  node: string | null;
  /** The version of baton that made the audit, and the time at which it ended, in ISO 8601. */
  version: string;
  date: string;
  /** The SHA-256 digest of the configuration file, and the digest of its settings that `baton check` prints. */
  fileDigest: string;
  digest: string;
  /** Descriptions of the assumptions that were made where information was missing. */
  assumed: string[];
  /** The single points of failure that were found. */
  findings: AuditFinding[];
  /** The packages that do not run in the simulator even without a fault, so the audit says nothing about them. */
  unjudged: string[];
  /** Warnings about failover plans and settings that conflict. */
  cautions: string[];
  /** The result of every single fault, with the faults that reveal a single point of failure first. */
  singles: AuditCaseResult[];
  /** The pairs of faults that cause harm that neither causes alone. It is null if pairs were not requested. */
  doubles: AuditCaseResult[] | null;
  /** The number of simulated cases, including pairs. */
  tried: number;
  /** Descriptions of problems in the simulation runs, and of state that could not be reproduced. */
  trouble: string[];
  /** The layout of the site, under the name that `--json` prints. */
  setting: ScenarioLayout;
  /** The faults that are currently present in the cluster. */
  down: string[];
}

export interface AuditOptions {
  double: boolean;
  /** The number of parallel worker processes. With 1, everything runs in this process. */
  jobs: number;
  /** Reports the progress. `all` grows when the results so far call for more simulations. */
  onTried?: (done: number, all: number) => void;
  signal?: AbortSignal;
}

/** An audit with the result of every pair of faults, of which its report has only the harmful ones. */
export interface CompleteAudit {
  situation: WhatIfSituation;
  report: AuditResult;
  pairs: AuditCaseResult[];
}

/** Simulates the cases, and returns their results in the same order. Throws a `SimulationError` if one could not be simulated. */
export type CaseSimulator = (situation: WhatIfSituation, cases: readonly AuditCase[]) => Promise<AuditCaseResult[]>;

/** Identifies what a simulation reads. The comments and the layout of the file are no part of that. */
function inputsOf(situation: WhatIfSituation): string {
  return JSON.stringify({ ...situation, fileDigest: undefined, cluster: situation.cluster.digest });
}

const keyOf = ({ parts, faults, seed = 1 }: AuditCase): string =>
  JSON.stringify([parts.map(({ kind, name }) => [kind, name]), faults, seed]);

/** Returns a simulator that counts the progress of all its calls together, and repeats no simulation whose inputs are equal. */
export function createCaseSimulator({ jobs, onTried, signal }: Omit<AuditOptions, 'double'>): CaseSimulator {
  const results = new Map<string, Map<string, AuditCaseResult>>();
  let [done, all] = [0, 0];
  return async (situation, wanted) => {
    const inputs = inputsOf(situation);
    const known = results.getOrInsert(inputs, new Map());
    const cases = wanted.filter((it) => !known.has(keyOf(it)));
    all += cases.length;
    onTried?.(done, all);
    const onTrial = (): void => onTried?.(++done, all);
    const caseResults = await runAuditCases(situation, cases, { jobs, onTrial, ...(signal && { signal }) });
    for (const { faults, broken } of caseResults) if (broken !== undefined) throw new SimulationError(faults, broken);
    for (const [i, caseResult] of caseResults.entries()) known.set(keyOf(cases[i]!), caseResult);
    return wanted.map((it) => known.get(keyOf(it))!);
  };
}

/** Runs the audit. Throws a `SimulationError` if any fault could not be simulated. */
export async function runAudit(situation: WhatIfSituation, options: AuditOptions): Promise<AuditResult> {
  return (await runCompleteAudit(situation, options.double, createCaseSimulator(options))).report;
}

export async function runCompleteAudit(
  situation: WhatIfSituation,
  double: boolean,
  simulate: CaseSimulator,
): Promise<CompleteAudit> {
  const { cluster, from, node } = situation;
  const parts = listComponents(situation);
  const ofParts = await simulate(situation, singleFaults(parts));
  // A service can fail only where it runs, which the first simulations have shown.
  const services = listServiceComponents(cluster, holdersIn(ofParts));
  const serviceFaults = singleFaults(services);
  const later = await simulate(situation, [
    ...serviceFaults,
    ...(double ? buildFaultPairs([...parts, ...services]) : []),
  ]);
  const singles = [...ofParts, ...later.slice(0, serviceFaults.length)];
  const pairs = later.slice(serviceFaults.length);
  const { scenario, before: down } = buildWhatIfScenario(situation, []);
  const report: AuditResult = {
    cluster: cluster.name,
    from,
    node,
    version: packageVersion(),
    date: new Date().toISOString(),
    fileDigest: situation.fileDigest,
    digest: cluster.digest,
    assumed: buildSimulationModel(situation).assumed,
    findings: findSinglePointsOfFailure(situation, singles),
    unjudged: findUntestedPackages(situation, singles),
    cautions: collectAuditWarnings(situation, singles),
    singles: [...singles].sort((a, b) => severity(b) - severity(a)),
    doubles: double ? pairs.filter((caseResult) => isWorseThanSingles(caseResult, singles)) : null,
    tried: singles.length + pairs.length,
    trouble: [...new Set([...singles, ...pairs].flatMap(({ trouble }) => trouble))],
    setting: describeScenarioLayout(scenario),
    down,
  };
  return { situation, report, pairs };
}

function singleFaults(parts: readonly FailableComponent[]): AuditCase[] {
  return parts.flatMap((part) => part.ways.map((faults) => ({ parts: [part], faults })));
}

/** Maps each package or address that was served before the faults to its node. */
export function holdersIn(caseResults: readonly AuditCaseResult[]): Record<string, string> {
  const effects = caseResults.flatMap((caseResult) => caseResult.effects);
  return Object.fromEntries(effects.flatMap(({ subject, before }) => (before === null ? [] : [[subject, before]])));
}

function findUntestedPackages(
  { from, cluster, deviations }: WhatIfSituation,
  singles: readonly AuditCaseResult[],
): string[] {
  const served = Object.keys(holdersIn(singles));
  const wanted = cluster.packages.filter(({ name, enabled }) =>
    from === 'live' ? name in deviations.holders && !deviations.stopped.includes(name) : enabled,
  );
  return wanted.map(({ name }) => name).filter((name) => !served.includes(name));
}

/**
 * Returns all pairs of components, each with its first failure mode. A node is not paired with its own NICs or daemon,
 * which fail with it anyway.
 */
function buildFaultPairs(parts: readonly FailableComponent[]): AuditCase[] {
  return parts.flatMap((component, i) =>
    parts.slice(i + 1).flatMap((other): AuditCase[] => {
      const isWithin = (part: FailableComponent, whole: FailableComponent): boolean =>
        (whole.kind === 'node' && part.node === whole.name) ||
        (whole.kind === 'card' && whole.ways[0]!.includes(part.ways[0]![0]!));
      if (isWithin(component, other) || isWithin(other, component)) return [];
      return [{ parts: [component, other], faults: [...new Set([...component.ways[0]!, ...other.ways[0]!])] }];
    }),
  );
}

/** Returns a sort key that ranks harmful cases first, and then longer outages. */
function severity(caseResult: AuditCaseResult): number {
  const longest = Math.max(0, ...caseResult.effects.map(({ downtimeMs }) => downtimeMs));
  return (revealsSinglePointOfFailure(caseResult) ? 1e9 : 0) + longest;
}

/** Returns whether the pair takes something down that neither component takes down alone, in any of its failure modes. */
function isWorseThanSingles(pair: AuditCaseResult, singles: readonly AuditCaseResult[]): boolean {
  const alone = singles.filter(({ parts: [part] }) =>
    pair.parts.some(({ kind, name }) => kind === part!.kind && name === part!.name),
  );
  const lost = new Set(alone.flatMap(servicesLostIn));
  const both = alone.some(({ twoHolders }) => twoHolders.length > 0);
  return servicesLostIn(pair).some((subject) => !lost.has(subject)) || (pair.twoHolders.length > 0 && !both);
}
