/**
 * Lists the steps of a request in order. The coordinator determines which packages go where, and the node that received
 * the request expands that into steps.
 */

import type { Cluster, Package } from '../../../base/cluster.js';
import { copiedPaths, hasFilesToCopy } from '../../../base/configured/copied-files.js';
import { isProgram } from '../../../base/configured/package-programs.js';
import type { OperatorOverrides } from '../../membership/replication/cluster-state.js';
import type { MovedFiles, OperatorAnswer, OperatorRequest } from '../../request.js';
import { shouldRunWarmStandbyOnNode } from '../candidates/eligibility.js';
import { inDependencyOrder } from '../candidates/group.js';
import { decidePlacements } from '../decision.js';
import { describeLostService } from '../reporting/wording.js';
import type { ClusterSnapshot, RequestPlan } from '../state.js';

/**
 * For each package, the nodes on which it is stopped and started, and the same for its warm programs, which also run on
 * standby nodes.
 */
type PlannedMoves = Record<
  string,
  Record<PlannedStep['does'], { moving: string[]; warm: string[] }> & {
    /** Set if the package stops on its old node only after it has started on the new one. */
    drains?: true;
  }
>;

interface PlannedOutcome {
  ways?: PlannedMoves;
  stops?: string[];
  files?: MovedFiles[];
}

export interface PlannedStep {
  node: string;
  package: string;
  does: 'start' | 'halt';
  /** The virtual IP, or the name of the program, that the step acts on. */
  resource: string;
}

/**
 * Returns the nodes on which a plan stops and starts each package. The result's `ways` is absent if no affected package
 * has programs, because the plan's text is then sufficient. `stops` lists the running packages that it stops unasked, and
 * `files` those that it moves and that have files to copy.
 */
export function packageStopsAndStartsInPlan(
  snapshot: ClusterSnapshot,
  { ask }: OperatorRequest,
  { overrides, targets }: RequestPlan,
): PlannedOutcome {
  const { verdicts } = decidePlacements(snapshot, overrides);
  const ends: Record<string, string | null> = {};
  const ways: PlannedMoves = {};
  const stops: string[] = [];
  const files: MovedFiles[] = [];
  for (const pkg of inDependencyOrder(snapshot.packages)) {
    const { name, dependsOn, nodes } = pkg;
    const placement = snapshot.clusterState.placements[name];
    const from = placement?.state === 'run' ? placement.node : null;
    const verdict = verdicts[name]!;
    // A dependent package stays stopped until its dependencies have moved, and then follows them.
    const follows =
      verdict.cause === 'depends-on' ? nodes.find((node) => dependsOn.every((it) => ends[it] === node)) : null;
    const decided = verdict.to === 'node' ? verdict.node : verdict.to === 'rest' ? (follows ?? null) : from;
    const to = (ends[name] = targets[name]?.to ?? decided);
    const isRunning = from !== null && snapshot.nodes[from]?.jobs[name]?.state === 'running';
    if (isRunning && to === null) stops.push(name);
    if (isRunning && to !== null && to !== from && hasFilesToCopy(pkg)) {
      files.push({ package: name, paths: copiedPaths(pkg), from, to });
    }
    const moving = (node: string | null): string[] => (to === from || node === null ? [] : [node]);
    const warm = (under: OperatorOverrides, notUnder: OperatorOverrides): string[] =>
      warmOrder(pkg).length === 0
        ? []
        : nodes.filter(
            (it) => shouldRunWarmStandbyOnNode(under, pkg, it) && !shouldRunWarmStandbyOnNode(notUnder, pkg, it),
          );
    const halt = { moving: moving(from), warm: warm(snapshot.clusterState.orders, overrides) };
    const start = { moving: moving(to), warm: warm(overrides, snapshot.clusterState.orders) };
    const drains = pkg.drainMs !== undefined && from !== null && to !== null && snapshot.canRelay(pkg, [from, to]);
    if (to !== from || halt.warm.length + start.warm.length > 0) {
      ways[name] = { halt, start, ...(drains && { drains }) };
    }
  }
  const hasPrograms = snapshot.packages.some(({ name, resources }) => name in ways && resources.some(isProgram));
  const isAskedFor = ask === 'package-halt' || ask === 'cluster-halt';
  return {
    ...(hasPrograms && { ways }),
    ...(stops.length > 0 && !isAskedFor && { stops }),
    ...(files.length > 0 && { files }),
  };
}

/** Words what a dry run would take from the clients. The command line asks with these sentences, and the console shows them. */
export function addDryRunWarningsToAnswer({ packages }: Cluster, answer: OperatorAnswer): OperatorAnswer {
  const { stops, ...data } = ((answer.ok && answer.data) || {}) as PlannedOutcome;
  if (!stops) return answer;
  const warnings = packages
    .filter(({ name }) => stops.includes(name))
    .map(({ name, resources }) =>
      describeLostService(
        name,
        resources.flatMap((it) => (isProgram(it) ? [] : it.address.address)),
      ),
    );
  const lines = warnings.map((text) => `warning: ${text}`);
  return { ok: true, text: [answer.text, ...lines].join('\n'), data: { ...data, warnings } };
}

export function addDryRunStepsToAnswer({ packages }: Cluster, answer: OperatorAnswer): OperatorAnswer {
  const { ways, ...data } = ((answer.ok && answer.data) || {}) as PlannedOutcome;
  if (!ways) return answer;
  const each = (does: PlannedStep['does']): PlannedStep[] =>
    inDependencyOrder(packages).flatMap((pkg) => {
      const { warm = [], moving = [] } = ways[pkg.name]?.[does] ?? {};
      const on = (nodes: string[], resources: string[]): PlannedStep[] =>
        nodes.flatMap((node) => resources.map((resource) => ({ node, package: pkg.name, does, resource })));
      return [...on(warm, warmOrder(pkg)), ...on(moving, startOrder(pkg))];
    });
  const stops = each('halt').reverse();
  const isLate = (step: PlannedStep): boolean => ways[step.package]!.drains === true;
  const steps = [...stops.filter((step) => !isLate(step)), ...each('start'), ...stops.filter(isLate)];
  const lines = steps.map(
    ({ node, does, resource, package: name }, i) =>
      `  ${i + 1}. on ${node}: ${does === 'halt' ? 'stop' : 'start'} ${resource} of ${name}`,
  );
  return { ok: true, text: [answer.text, ...lines].join('\n'), data: { ...data, steps } };
}

function warmOrder({ resources }: Package): string[] {
  return resources.flatMap((it) => (isProgram(it) && it.warm ? it.name : []));
}

function startOrder({ resources }: Package): string[] {
  const moving = resources.filter((it) => !(isProgram(it) && it.warm));
  const deferred = moving.filter((it) => isProgram(it) && it.deferred);
  const ordered = [...moving.filter((it) => !deferred.includes(it)), ...deferred];
  return ordered.map((it) => (isProgram(it) ? it.name : it.address.address));
}
