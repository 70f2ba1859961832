/** Derives each package's state for the status output and the alarms. */
import type { PlacementAlarm, PlacementFacts } from '../alarm.js';
import { clearAlarmsWhere, raiseAlarm, recordDecision } from '../journal.js';
import { compareVersions, formatStateVersion } from '../membership/cluster-state.js';
import { needsManualFencing } from '../membership/exclusive.js';
import { bansOf } from './bans.js';
import { countMove } from './damping.js';
import * as membership from '../membership/member.js';
import { isRelayed } from '../membership/relayed-move.js';
import type { NodeStatus, PackageStatus } from '../status.js';
import type { LocalPackageState } from '../environment.js';
import { lossyNetsOf, packageNetsDownOrUnknown, packageNamesPlacedOn } from './eligibility.js';
import { packageChecksStatus } from './check-results.js';
import { prerequisiteProblems } from './prerequisites.js';
import { failureInCurrentPlacement, isDisabledByFailure, findIncompleteStop } from './failed-programs.js';
import { findLock } from './locks.js';
import { isLeftToOtherSoftware } from './other-software.js';
import { packagesWithPrograms, maxMoveDelayFromProgramsMs } from './programs.js';
import { predictFailoverReadiness } from './failover-readiness.js';
import { decidePlacements, type PlacementDecision } from './placement.js';
import { outrankingNodes, packagePrioritiesStatus, preferredNode } from './priorities.js';
import type { ClusterSnapshot, ObservedPackage, PlacementStageContext } from './state.js';
import { isLeftOnUnheardNode, mayBeServedAlone } from './unheard-owner.js';
import type { PlacementVerdict } from './verdict.js';
import { explainPlacementCause } from './wording.js';

/** A failover ends within this time, so a package that is not running for longer is reported. */
const downAfterMs = ({ nodeTimeoutMs }: ClusterSnapshot): number => 2 * nodeTimeoutMs;

function stateOf(job: LocalPackageState['state']): PackageStatus['state'] {
  return job === 'suspended' ? 'halted' : job;
}

/** Returns the package's state as its owner reports it or, without a report, as its placement implies. */
export function observedPackageState(
  { nodes, document }: ClusterSnapshot,
  name: string,
): Omit<ObservedPackage, 'since'> {
  const placement = document.placements[name];
  const node = placement?.node ?? null;
  const epoch = placement === undefined ? null : formatStateVersion(placement.epoch);
  const giver = placement?.giver;
  // The source node serves the package until a prepared move completes.
  if (
    giver !== undefined &&
    nodes[giver.node]?.health === 'alive' &&
    nodes[giver.node]!.jobs[name]?.state === 'running'
  )
    return { state: 'running', node: giver.node, epoch: formatStateVersion(giver.epoch) };
  if (isServedThroughRelay({ nodes, document }, name)) return { state: 'running', node, epoch };
  // This node's cluster state is out of date if the coordinator does not hear it.
  for (const other in nodes) {
    const { state, epoch: its } = nodes[other]!.jobs[name] ?? {};
    if (
      state === 'running' &&
      its &&
      placement &&
      nodes[other]!.health === 'alive' &&
      compareVersions(its, placement.epoch) > 0
    )
      return { state, node: other, epoch: formatStateVersion(its) };
  }
  if (findIncompleteStop({ nodes, document }, name) !== null) return { state: 'unclean', node, epoch };
  if (isDisabledByFailure({ document }, name)) return { state: 'failed', node, epoch };
  const there = node === null ? undefined : nodes[node];
  const answers = there?.health === 'alive' || there?.health === 'suspect';
  if (node === null || !answers) return { state: 'halted', node, epoch };
  const job = there.jobs[name];
  if (job?.held === false && failureInCurrentPlacement({ nodes, document }, name))
    return { state: 'failed', node, epoch };
  if (placement!.state === 'halt') return { state: job?.held === true ? 'halting' : 'halted', node, epoch };
  if (job === undefined || job.state === 'halted') return { state: 'starting', node, epoch };
  return { state: stateOf(job.state), node, epoch };
}

/** Returns whether the source node of a relayed move forwards the clients to a node that has yet to report running. */
function isServedThroughRelay({ nodes, document }: Pick<ClusterSnapshot, 'nodes' | 'document'>, name: string): boolean {
  const placement = document.placements[name];
  if (!isRelayed(placement) || placement.state !== 'run') return false;
  const stateOn = (node: string): unknown => nodes[node]?.health === 'alive' && nodes[node].jobs[name]?.state;
  // In a move back, the destination node is still draining (rule M8).
  const isDraining = placement.giver.drainMs !== undefined && stateOn(placement.node) === 'halting';
  return stateOn(placement.giver.node) === 'halting' && (stateOn(placement.node) === 'starting' || isDraining);
}

function isServedByOther({ env }: PlacementStageContext, { document }: ClusterSnapshot, name: string): boolean {
  return isLeftToOtherSoftware(env.self.name, env.jobs[name], document.orders);
}

/** Records the changes since the last evaluation, for the `since` field and for `baton why`. */
export function trackPackageChanges(context: PlacementStageContext, snapshot: ClusterSnapshot): void {
  const { state, now } = context;
  for (const { name } of snapshot.packages) {
    const observed = observedPackageState(snapshot, name);
    const before = state.seen[name];
    if (before !== undefined && before.state === observed.state && before.node === observed.node) {
      before.epoch = observed.epoch;
      continue;
    }
    state.seen[name] = { ...observed, since: now };
    if (before?.node === observed.node || observed.node === null) continue;
    const coordinator = membership.knownCoordinator(context.membership);
    if (coordinator === context.env.self.name) continue;
    const [reason] = membership.placementReasons(snapshot.document, name);
    // Record no decision for a placement that already existed when this daemon started. The daemon cannot know when it
    // was made, and its reason is in the cluster state.
    if (before === undefined && reason !== undefined) continue;
    const arrival = membership.placementReasons(snapshot.document, name).at(-1);
    if (arrival !== undefined) countMove(context, name, arrival.cause);
    const evidence = { epoch: observed.epoch, coordinator, before: before?.node ?? null };
    const why =
      reason === undefined
        ? `the coordinator${coordinator === null ? '' : ` ${coordinator}`} recorded no reason`
        : reason.text || explainPlacementCause(reason.cause);
    recordDecision(
      context,
      name,
      `${name} is assigned to ${observed.node}: ${why}`,
      reason?.cause ?? 'document',
      evidence,
    );
  }
}

interface DueAlarm extends PlacementFacts {
  what: PlacementAlarm;
}

/** Raises the package alarms that have become due, and clears the ones that no longer apply. */
export function updatePackageAlarms(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  decided: PlacementDecision,
): void {
  const keys = new Set<string>();
  for (const { what, ...facts } of [
    ...dueAlarms(context, snapshot, decided),
    ...prerequisiteAlarms(context, snapshot),
  ]) {
    const key = `${what} ${facts.package}`;
    keys.add(key);
    raiseAlarm(context, key, what, facts);
  }
  clearAlarmsWhere(context, (_, key) => !keys.has(key));
}

/** Returns the placement alarms that apply now. A planned move raises none. */
function dueAlarms(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  { verdicts }: PlacementDecision,
): DueAlarm[] {
  const { orders } = snapshot.document;
  return snapshot.packages.flatMap((pkg): DueAlarm[] => {
    const { name, enabled } = pkg;
    const verdict = verdicts[name];
    if (
      verdict === undefined ||
      verdict.cause === 'kept' ||
      orders.clusterHalted ||
      orders.packages[name]?.halted === true
    )
      return [];
    const due: DueAlarm[] = [];
    const { alarm, delay } = verdict;
    const why = delay === undefined ? verdict.why : [...verdict.why, delay];
    const node = snapshot.document.placements[name]?.node ?? null;
    if (alarm !== undefined)
      due.push({ what: alarm, package: name, reasons: why, ...(verdict.to === 'node' && { staysOn: node! }) });
    const isEnabled = orders.packages[name]?.enabled ?? enabled;
    const { state } = observedPackageState(snapshot, name);
    const isBusy = state !== 'halted' && state !== 'unclean' && snapshot.nodes[node ?? '']?.jobs[name]?.isBusy === true;
    if (state !== 'running' && isServedByOther(context, snapshot, name)) return due;
    // No node has probed the addresses yet, and during a cutover keepalived is still serving them.
    if (verdict.awaitsPreferred) return due;
    // Rule O5: the addresses that a sole voter's previous daemon left keep answering until this one is elected.
    if (context.env.jobs[name]?.wasUnleased) return due;
    const isDown = state !== 'running' && (!isBusy || snapshot.lasts(`busy ${name}`, maxMoveDelayFromProgramsMs(pkg)));
    if ((isEnabled || state === 'failed') && isDown && snapshot.lasts(`down ${name}`, downAfterMs(snapshot))) {
      if (isLeftOnUnheardNode(context, snapshot, name, () => verdict)) return due;
      const awaited = snapshot.awaited?.[name] ?? null;
      const reasons = awaited === null ? why : [...why, awaited];
      due.push({
        what: 'package-down',
        package: name,
        reasons: reasons.length > 0 ? reasons : [{ code: 'not-running-yet', on: node }],
      });
    }
    return due;
  });
}

function prerequisiteAlarms(context: PlacementStageContext, snapshot: ClusterSnapshot): DueAlarm[] {
  return packagesWithPrograms(context.env.cluster).flatMap((pkg): DueAlarm[] => {
    const lacks = Object.values(prerequisiteProblems(context, snapshot, pkg) ?? {}).flatMap((reasons) => reasons ?? []);
    return lacks.length === 0 ? [] : [{ what: 'adoptive-not-ready', package: pkg.name, reasons: lacks }];
  });
}

/**
 * Returns each node's role, according to whether it runs its own packages (`primary`), other nodes' packages
 * (`takeover`), both (`dual`) or none (`idle`).
 */
export function nodeRoles(snapshot: ClusterSnapshot): NodeStatus['roles'] {
  const role = (node: string): NodeStatus['roles'][string] => {
    const names = packageNamesPlacedOn(snapshot.document.placements, node);
    const own = snapshot.packages.filter((pkg) => names.includes(pkg.name) && preferredNode(pkg) === node).length;
    if (names.length === 0) return 'idle';
    if (own === names.length) return 'primary';
    return own === 0 ? 'takeover' : 'dual';
  };
  return Object.fromEntries(Object.keys(snapshot.nodes).map((node) => [node, role(node)]));
}

/** Returns the pending failbacks by package. */
function failbackStatuses(
  { state, now }: PlacementStageContext,
  snapshot: ClusterSnapshot,
  verdictOf: (name: string) => PlacementVerdict | undefined,
): Record<string, PackageStatus['failback']> {
  const { placements } = snapshot.document;
  const away = snapshot.packages.filter((pkg) => {
    const node = placements[pkg.name]?.node;
    return pkg.failback === 'automatic' && node && outrankingNodes(snapshot, pkg, node).length > 0;
  });
  const statuses: Record<string, PackageStatus['failback']> = {};
  for (const { name } of away) {
    const pending = verdictOf(name)?.failback;
    if (pending === undefined) continue;
    const { node, condition, delayMs, suspended } = pending;
    const remainingMs = Math.max(0, Math.ceil((state.since[condition] ?? now) + delayMs - now));
    statuses[name] = { node, remainingMs, ...(suspended && { suspended: snapshot.wording.reason(suspended) }) };
  }
  return statuses;
}

export function buildPackageStatuses(context: PlacementStageContext, snapshot: ClusterSnapshot): PackageStatus[] {
  const { orders } = snapshot.document;
  const elsewhere = predictFailoverReadiness(
    snapshot,
    (node) => membership.isNeededForQuorum(context.env, context.membership, node),
    (name, node) => needsManualFencing(context.env.cluster, name, node),
  );
  // Deciding the placements again is expensive, and most status reports do not need it.
  let decided: PlacementDecision | undefined;
  const verdictOf = (name: string): PlacementVerdict | undefined =>
    (decided ??= decidePlacements(snapshot, orders)).verdicts[name];
  const failbacks = failbackStatuses(context, snapshot, verdictOf);
  return snapshot.packages.map((pkg) => {
    const { name, enabled, resources } = pkg;
    const priorities = packagePrioritiesStatus(snapshot, pkg);
    const checks = packageChecksStatus(snapshot, pkg);
    const { state, node, epoch } = observedPackageState(snapshot, name);
    const ready = elsewhere[name];
    const lacks = Object.entries(prerequisiteProblems(context, snapshot, pkg) ?? {}).map(
      ([where, reasons]) => [where, reasons?.map(snapshot.wording.reason) ?? null] as const,
    );
    const barred = pkg.nodes.filter((other) => bansOf(snapshot, name, other)[0]?.cause === 'program-failed');
    const failovers = orders.packages[name]?.failovers;
    const addresses = resources.flatMap((it) => (it.kind === 'address' ? [it.address.address] : []));
    const netsDown = state === 'running' ? packageNetsDownOrUnknown(snapshot, pkg, node!, false) : [];
    const netsLossy = lossyNetsOf(snapshot, pkg, node ?? '').flatMap(({ net, isLossy }) => (isLossy ? net : []));
    const reachability = snapshot.reachability?.[name]?.finding;
    const moveFallback = membership.describeMoveFallback(context.env, context.membership, pkg);
    const since = context.state.seen[name]?.since ?? context.state.startedAt;
    const isOnUnheardNode =
      context.now - since >= downAfterMs(snapshot) &&
      isLeftOnUnheardNode(context, snapshot, name, () => verdictOf(name));
    return {
      name,
      state,
      since,
      node,
      epoch,
      enabled: orders.packages[name]?.enabled ?? enabled,
      locked: findLock(orders, `package ${name}`) !== null,
      addresses,
      ...((orders.clusterHalted || orders.packages[name]?.halted === true) && { isStopped: true as const }),
      ...(state !== 'running' && isServedByOther(context, snapshot, name) && { isServedByOther: true as const }),
      ...(isOnUnheardNode && { isOnUnheardNode }),
      ...(mayBeServedAlone(context, snapshot, name) && { mayBeServedAlone: true as const }),
      ...(netsDown.length > 0 && { netsDown }),
      ...(netsLossy.length > 0 && { netsLossy }),
      ...(ready && { ready: { ...ready, why: ready.blockers.map(snapshot.wording.reason) } }),
      ...(checks !== undefined && { checks }),
      ...(reachability && { reachability }),
      ...(priorities && { priorities }),
      ...(failbacks[name] && { failback: failbacks[name] }),
      ...(barred.length > 0 && { barred }),
      ...(failovers && { failovers: failovers.count }),
      ...(lacks.length > 0 && { lacks: Object.fromEntries(lacks) }),
      ...(moveFallback !== null && { moveFallback }),
      reasons: membership.placementReasons(snapshot.document, name),
    };
  });
}
