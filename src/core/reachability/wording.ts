/** Describes the states of reachability for operators. */
import type { ReachabilityStatus } from '../status.js';

export const REACHABILITY_PHRASES: Readonly<Record<ReachabilityStatus['state'], string>> = {
  reachable: 'is reachable',
  unverified: 'is not verified',
  doubtful: 'may be unreachable',
  partial: 'is partly unreachable',
  unreachable: 'is unreachable',
};
