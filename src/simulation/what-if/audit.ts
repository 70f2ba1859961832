/**
 * Implements `baton audit`, which simulates every single fault, and with `double` every pair. It reports what breaks
 * and how to fix it.
 */
import type { ScenarioLayout } from '../../render/charts/site-layout.js';
import { describeScenarioLayout } from '../../../drivers/scenario/scenario-layout.js';
import { collectAuditWarnings } from './warnings.js';
import { SimulationError } from './fault-error.js';
import { findSinglePointsOfFailure, revealsSinglePointOfFailure, type AuditFinding } from './finding.js';
import { runAuditCases } from './jobs.js';
import { buildSimulationModel } from './model.js';
import { listComponents, type FailableComponent } from './components.js';
import { buildWhatIfScenario } from './simulation-run.js';
import type { WhatIfClusterInput } from './situation.js';
import { servicesLostIn, type AuditCaseResult, type AuditCase } from './audit-case.js';

export interface AuditResult {
  cluster: string;
  from: 'live' | 'file';
  node: string | null;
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
  setting: ScenarioLayout;
  /** The faults that are currently present in the cluster. */
  down: string[];
}

export interface AuditOptions {
  double: boolean;
  /** The number of parallel worker processes. With 1, everything runs in this process. */
  jobs: number;
  onTried?: (done: number, all: number) => void;
  signal?: AbortSignal;
}

/** Runs the audit. Throws a `SimulationError` if any fault could not be simulated. */
export async function runAudit(situation: WhatIfClusterInput, options: AuditOptions): Promise<AuditResult> {
  const parts = listComponents(situation);
  const orders = parts.flatMap((part) => part.ways.map((faults): AuditCase => ({ parts: [part], faults })));
  const pairs = options.double ? buildFaultPairs(parts) : [];
  let done = 0;
  options.onTried?.(done, orders.length + pairs.length);
  const trials = await runAuditCases(situation, [...orders, ...pairs], {
    jobs: options.jobs,
    onTrial: () => options.onTried?.(++done, orders.length + pairs.length),
    ...(options.signal && { signal: options.signal }),
  });
  for (const { faults, broken } of trials) if (broken !== undefined) throw new SimulationError(faults, broken);
  const singles = trials.slice(0, orders.length);
  const { cluster, from, node } = situation;
  const { scenario, before: down } = buildWhatIfScenario(situation, []);
  return {
    cluster: cluster.name,
    from,
    node,
    assumed: buildSimulationModel(situation).assumed,
    findings: findSinglePointsOfFailure(situation, singles),
    unjudged: findUntestedPackages(situation, singles),
    cautions: collectAuditWarnings(situation, singles),
    singles: [...singles].sort((a, b) => severity(b) - severity(a)),
    doubles: options.double ? trials.slice(orders.length).filter((trial) => isWorseThanSingles(trial, singles)) : null,
    tried: trials.length,
    trouble: [...new Set(trials.flatMap(({ trouble }) => trouble))],
    setting: describeScenarioLayout(scenario),
    down,
  };
}

function findUntestedPackages(
  { from, cluster, deviations }: WhatIfClusterInput,
  singles: readonly AuditCaseResult[],
): string[] {
  const served = singles.flatMap(({ effects }) =>
    effects.filter(({ before }) => before !== null).map(({ subject }) => subject),
  );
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
function severity(trial: AuditCaseResult): number {
  const longest = Math.max(0, ...trial.effects.map(({ downtimeMs }) => downtimeMs));
  return (revealsSinglePointOfFailure(trial) ? 1e9 : 0) + longest;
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
