/**
 * Tracks whether each of a package's nodes is ready to run it. Every node reports to the others which scripts, units,
 * agents, users and mount points it has.
 */

import type { Package } from '../../../base/cluster.js';
import { findPackage } from '../../../base/lookup.js';
import { NEVER, type Ms } from '../../../base/time.js';
import { sendToPeer } from '../../health/health.js';
import type { PackagePrerequisites, Input } from '../../input.js';
import type { Reason } from '../../reporting/reason.js';
import { PART_KIND } from '../../wire/part.js';
import { decodePrerequisites, encodePrerequisites } from '../../wire/prerequisites.js';
import { countDroppedInput, type PlacementStageContext, type ClusterSnapshot } from '../state.js';

/** The interval at which the report is repeated, because it is not acknowledged and a restarted daemon has lost it. */
const REPORT_INTERVAL_MS: Ms = 5000;

export function exchangePackagePrerequisites(context: PlacementStageContext, input: Input): void {
  const { env, state, now } = context;
  if (input.kind === 'equipment-seen') {
    for (const [name, prerequisites] of Object.entries(input.packages)) {
      storePrerequisites(context, env.self.name, name, prerequisites);
    }
    if (state.prerequisites) state.prerequisites.sayAt = now;
  }
  for (const { node, parts } of env.heard) {
    for (const { kind, bytes } of parts) if (kind === PART_KIND.prerequisites) handleReport(context, node, bytes);
  }
  if (input.kind === 'woke' && now >= (state.prerequisites?.sayAt ?? Infinity)) sendReport(context);
}

function handleReport(context: PlacementStageContext, node: string, bytes: Uint8Array): void {
  const { env } = context;
  const decoded = decodePrerequisites(bytes);
  if (decoded !== null && findPackage(env.cluster, decoded[0]) !== undefined) {
    storePrerequisites(context, node, ...decoded);
  } else {
    countDroppedInput(context, 'equipment-damaged');
  }
}

function storePrerequisites(
  { state, now }: PlacementStageContext,
  node: string,
  name: string,
  prerequisites: PackagePrerequisites,
): void {
  const { of } = (state.prerequisites ??= { of: {}, sayAt: now });
  const known = (of[name] ??= {});
  known[node] = { ...known[node], ...prerequisites };
  // Force a new evaluation, so that the alarms are updated.
  state.lastInputs = null;
  state.lookedAt = NEVER;
}

function sendReport({ env, state, health, now, out }: PlacementStageContext): void {
  const { name: self } = env.self;
  state.prerequisites!.sayAt = now + REPORT_INTERVAL_MS;
  const parts = Object.entries(state.prerequisites!.of).flatMap(([name, known]) =>
    known[self] ? encodePrerequisites(name, known[self]) : [],
  );
  if (parts.length === 0) return;
  for (const { name } of env.cluster.nodes) if (name !== self) sendToPeer(env, health, now, name, parts, out);
}

/**
 * Returns, for each of the package's nodes, the prerequisites that are missing or differ from the owner's, or null if
 * the node has not reported. The result is undefined if no node has reported.
 */
export function prerequisiteProblems(
  { state }: PlacementStageContext,
  snapshot: ClusterSnapshot,
  pkg: Package,
): Record<string, Reason[] | null> | undefined {
  const known = state.prerequisites?.of[pkg.name];
  if (known === undefined) return undefined;
  const heard = pkg.nodes.filter(
    (node) => node in known && ['alive', 'suspect'].includes(snapshot.nodes[node]!.health),
  );
  const model = heard.find((node) => node === snapshot.clusterState.placements[pkg.name]?.node) ?? heard[0]!;
  const faultsOf = (node: string): Reason[] =>
    Object.entries(known[node]!).flatMap(([prerequisite, digest]): Reason[] => {
      if (digest === null) return [{ code: 'prerequisite-missing', node, prerequisite }];
      return digest === (known[model]![prerequisite] ?? digest)
        ? []
        : [{ code: 'prerequisite-differs', node, prerequisite, from: model }];
    });
  return Object.fromEntries(pkg.nodes.map((node) => [node, heard.includes(node) ? faultsOf(node) : null]));
}
