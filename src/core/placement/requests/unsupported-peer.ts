/** Decides which requests are refused while a peer runs an unsupported version, which might ignore them. */

import type { ClusterRequest } from '../../request.js';

/** Halts and moves are needed for the upgrade itself. A refusal of the other allowed requests could keep a service down. */
const IS_ALLOWED = {
  'cluster-halt': true,
  'node-halt': true,
  'package-halt': true,
  'package-move': true,
  takeover: true,
  surrender: true,
  'cluster-run': true,
  'node-run': true,
  'node-remove': true,
  'node-fenced': true,
  'node-unfence': true,
  'node-unlock': true,
  'package-start': true,
  'package-enable': true,
  'package-unlock': true,
  'cluster-keep': false,
  'node-lock': false,
  'package-lock': false,
  'package-disable': false,
  'package-reset-failed': false,
} satisfies Record<ClusterRequest['ask'], boolean>;

export function needsSupportedPeers(request: ClusterRequest): boolean {
  if ('endDrain' in request && request.endDrain) return true;
  if ('safe' in request && request.safe) return true;
  return !IS_ALLOWED[request.ask];
}
