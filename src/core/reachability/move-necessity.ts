/** Decides whether a move is optional, which means that it leaves a node that still serves clients and could make things worse. */

import { causeTraits } from '../reporting/placement-causes.js';
import type { PackageReachability, Trial } from './state.js';

/** Returns the part of the service that answers clients during a failure. */
export function whatStillAnswers({
  facts,
  finding,
}: Pick<PackageReachability, 'facts' | 'finding'>): Trial['answered'] {
  if (facts.isAnswering) return 'other-ports';
  return finding.state === 'partial' ? 'other-addresses' : 'nothing';
}

/** `answering` is what the old node still serves. */
export function necessityOfMove(cause: string, answering: Trial['answered'] | 'everything'): 'optional' | 'necessary' {
  const { optional = 'never' } = causeTraits(cause);
  switch (optional) {
    case 'never':
      // The node or its service has failed, or an operator has ordered the move.
      return 'necessary';
    case 'always':
      // A failback, a lossy link or a refused address. Clients that get no answer at all have nothing to lose.
      return answering === 'nothing' ? 'necessary' : 'optional';
    case 'if-answering':
      // Clients have failed. The loss of a whole address is an outage, even if other addresses work.
      return answering === 'other-ports' ? 'optional' : 'necessary';
  }
}
