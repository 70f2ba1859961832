/** Simulates the failure of one or two components. The result is one row of the audit. */

import type { Ms } from '../../base/time.js';
import { failuresBesidesSplitBrain } from '../report.js';
import type { FailableComponent } from './components.js';
import { computeOutcome, type SimulationOutcome } from './outcome.js';
import { simulateFaults } from './simulation-run.js';
import type { WhatIfSituation } from './situation.js';

export interface AuditCase {
  parts: AuditCaseResult['parts'];
  faults: string[];
  /** Another seed shifts the faults relative to the heartbeats, polls and checks. */
  seed?: number;
}

/** The effect of a failure on a package or address that was served before. */
export interface FailureEffect {
  /** The name of the affected package, or a node's own address if the cluster has no packages. */
  subject: string;
  before: string | null;
  after: string | null;
  /** The length of the longest outage. A value of 0 means no outage above 5 ms. */
  ms: Ms;
  /** The length of all outages together. */
  downtimeMs: Ms;
  forGood: boolean;
  /**
   * This is set if the package stays down until the service's own software elects a new leader. The other fields assume
   * that this happens at once.
   */
  needsElection?: true;
  /** It is set if the package ends on a node where its service has failed. */
  onDeadService?: true;
  /** It is set if the package's addresses answer at the end, but its ports or programs do not serve the clients. */
  isUnserved?: true;
}

export interface AuditCaseResult {
  /** The component that failed, such as `switch left`, or two components for a double fault. */
  parts: { kind: FailableComponent['kind']; name: string; node?: string }[];
  faults: string[];
  effects: FailureEffect[];
  twoHolders: SimulationOutcome['twoHolders'];
  /** The pairs of nodes whose heartbeats have only the public network left, as in `SimulationOutcome`. */
  rerouted: SimulationOutcome['rerouted'];
  /** The problems that occurred in the simulation run itself. */
  trouble: string[];
  /** The error that aborted the simulation, which makes the result meaningless. */
  broken?: string;
}

/** Runs a brief simulation, which continues to its full length only while a service is down. */
export async function runAuditCase(
  situation: WhatIfSituation,
  { parts, faults, seed = 1 }: AuditCase,
): Promise<AuditCaseResult> {
  const timedFaults = faults.map((fault) => ({ at: 0, fault }));
  const result = await simulateFaults(situation, timedFaults, { brief: true, seed });
  const outcome = computeOutcome(situation, result, { skipsDeadServices: true });
  const failures = failuresBesidesSplitBrain(result.report);
  return {
    parts: parts.map(({ kind, name, node }) => ({ kind, name, ...(node !== undefined && { node }) })),
    faults,
    effects: effectsOf(situation, outcome, parts).map((effect) =>
      result.elections?.includes(effect.subject) ? { ...effect, needsElection: true } : effect,
    ),
    twoHolders: outcome.twoHolders,
    rerouted: outcome.rerouted,
    trouble: [...result.differs, ...failures],
    ...(result.report.broken !== undefined && { broken: result.report.broken }),
  };
}

function effectsOf(
  { cluster }: WhatIfSituation,
  { packages, addresses }: SimulationOutcome,
  parts: AuditCase['parts'],
): FailureEffect[] {
  if (cluster.packages.length > 0) {
    return packages
      .filter(({ before, after }) => before !== null || after !== null)
      .map(({ package: subject, ...effect }) => ({ subject, ...effect }));
  }
  // In a multi-node cluster without packages, each node serves only its own addresses, so losing them with the node is
  // not reported.
  const dead = cluster.nodes.length > 1 ? parts.flatMap(({ kind, name }) => (kind === 'node' ? [name] : [])) : [];
  return addresses
    .filter(({ node }) => !dead.includes(node))
    .map(({ address, node, ms, downtimeMs, forGood }) => ({
      subject: address,
      before: node,
      after: forGood ? null : node,
      ms,
      downtimeMs,
      forGood,
    }));
}

/** Returns the packages or addresses that were served before the failure and are not served after it. */
export function servicesLostIn({ effects }: AuditCaseResult): string[] {
  return effects
    .filter(({ before, forGood, after }) => before !== null && (forGood || after === null))
    .map(({ subject }) => subject);
}

export function isServiceFault({ parts }: AuditCase): boolean {
  return parts.some(({ kind }) => kind === 'service');
}

/** Returns the faults of a case as one line, which `baton what-if` and scenarios accept. */
export function faultLine({ faults }: AuditCase): string {
  return faults.join(' + ');
}
