/**
 * Records a request to a ping target in the three records that count it. `contact.ts` knows whether the target answers,
 * `witness.ts` compares the NICs during a loss test, and `target-loss.ts` measures the path for the link monitor.
 */

import { recordWitnessRequest } from '../quality/witness.js';
import type { HealthContextWithoutActions } from '../state.js';
import { recordRequest } from './contact.js';
import { openTargetRequest } from './target-loss.js';
import type { TargetPath } from './target-path.js';

/** Returns the ID that a ping must carry. */
export function recordSentRequest(
  context: HealthContextWithoutActions,
  { nic, target }: TargetPath,
  kind: 'echo' | 'probe',
): number {
  const { now } = context;
  // The silence of a target that is known to ignore pings proves nothing.
  if (kind === 'probe' || target.pings.trust.is !== 'distrusted') recordRequest(target.contact, now);
  recordWitnessRequest(context, nic, target, kind);
  return openTargetRequest(target, kind, now);
}
