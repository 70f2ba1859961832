/** Finds the loss that a node reports. On a large network, the shared rows prove more than the node acts on. */

import type { LinkFaultStatus } from '../../reporting/link-status.js';
import type { NetState } from '../interfaces/nic-state.js';
import type { HealthContextWithoutActions } from '../state.js';
import { findLossyTrunk, isLossy, touches } from './blame.js';
import { buildLossMatrix } from './matrix.js';
import { listProvenLoss, recordOwnLoss, type TrunkFinder } from './proven-loss.js';
import { newestRows } from './shared-rows.js';
import type { NetQuality } from './state.js';

const isTrunk = ({ kind }: LinkFaultStatus): boolean => kind === 'trunk';

/** The NICs far from a trunk are not under test, so their few idle probes must tell their side. A blamed NIC has no side. */
const findTrunkFromIdleProbes: TrunkFinder = (paths, blamed) => {
  const betweenOthers = paths.filter((path) => !blamed.some((nic) => touches(path, nic)));
  return findLossyTrunk(betweenOthers, 1);
};

/** Returns the proven loss of the whole network. */
export function listReportedLoss(context: HealthContextWithoutActions, net: NetState): readonly LinkFaultStatus[] {
  const quality = context.state.quality?.nets[net.name];
  if (quality?.sharedRows === undefined) return quality?.faults ?? [];
  const rows = newestRows(context, net);
  const hasLossyRow = Object.values(rows).some(({ paths }) => Object.values(paths).some(isLossy));
  if (quality.faults.length === 0 && !hasLossyRow) return [];
  const evidence = { nics: quality.nics, rows, faults: quality.reportedLoss ?? [] };
  const faults = listProvenLoss(context, net, evidence, buildLossMatrix(context, net, rows), findTrunkFromIdleProbes);
  // If rows are missing, or no probes connect the parts of one side, only the nearby part of a trunk is known.
  return faults.some(isTrunk) ? faults : [...faults, ...quality.faults.filter(isTrunk)];
}

/** A node that is far from a lossy trunk can still ping its targets across it, and would otherwise suspect the targets. */
export function updateReportedLoss(context: HealthContextWithoutActions, net: NetState, quality: NetQuality): void {
  if (quality.sharedRows === undefined) return;
  quality.reportedLoss = listReportedLoss(context, net);
  recordOwnLoss(context, net, quality, quality.reportedLoss);
}
