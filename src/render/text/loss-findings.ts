/** Words the loss on a network that no located fault explains. */

import type { LinkDetails, LinkQualityStatus } from '../../core/reporting/link-status.js';
import type { NodeStatus } from '../../core/status.js';
import { isTargetPath, measuredPaths } from '../measured-paths.js';
import { formatLoss } from './link-words.js';
import { pluralize } from './words.js';

export interface MeasuredNetwork {
  quality?: LinkQualityStatus;
  /** The speed and switch port of each NIC, by `node/nic`. */
  links?: Record<string, LinkDetails>;
}

/** Describes the lossy paths of a network on which no fault is located. Returns null if there is nothing of the kind. */
export function unlocatedLoss({ faults, paths }: LinkQualityStatus): string | null {
  const lossy = paths.filter(({ state }) => state === 'lossy').sort((a, b) => b.lossRatio - a.lossRatio);
  if (faults.length > 0 || lossy.length === 0) return null;
  const { from, to, lossRatio } = lossy[0]!;
  const others = lossy.length > 1 ? `, and frames are also lost on ${pluralize(lossy.length - 1, 'other path')}` : '';
  return `${formatLoss(lossRatio)} of the frames from ${from} to ${to} are lost${others}. The fault has not been located.`;
}

/** Returns sentences about the paths whose queues are full, or null. Only the history has their loss. */
export function describeCongestion(status: NodeStatus): string | null {
  const paths = measuredPaths(status).filter((path) => !isTargetPath(path));
  const congested = paths.filter(({ state }) => state === 'congested').length;
  if (congested === 0) return null;
  return `Full queues drop frames on ${congested} of ${pluralize(paths.length, 'measured path')}. To see the loss, run "baton links --history".`;
}

/** Returns a clause for a network that has no lossy path but is not spotless either, or null if it is. */
export function lossCaveat({ quality }: MeasuredNetwork): string | null {
  const paths = quality?.paths ?? [];
  const congested = paths.filter(({ state }) => state === 'congested').length;
  if (congested > 0) return `${pluralize(congested, 'path is', 'paths are')} congested`;
  if (quality?.isTesting) return 'a frame was lost, and a test for loss is still running';
  const losing = paths.filter(({ lossRatio }) => lossRatio > 0).length;
  return losing > 0 ? `${pluralize(losing, 'path')} lost a few frames recently` : null;
}
