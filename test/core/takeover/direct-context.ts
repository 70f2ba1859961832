/** Lets a table test call one function of the takeover stage on the state of a bench. */

import type { PeerLookupAndMessaging, TakeoverContext } from '../../../src/core/takeover/context.js';
import type { FloatingBench } from './floating/floating-bench.js';

export function contextOf(bench: FloatingBench, mayServeUnleased = false): TakeoverContext {
  const { env, state, now, servingPermission, verdicts } = bench;
  const peers = { mayServeUnleased: () => mayServeUnleased } as PeerLookupAndMessaging;
  return { env, state, now, servingPermission, peers, verdict: (nic) => verdicts[nic]!, out: [] };
}

/** Lists the logged changes of a package's state, as the new state and its cause. */
export function loggedPackageChanges({ out }: TakeoverContext): string[] {
  return out.flatMap((action) =>
    action.kind === 'journal' && action.entry.event === 'package' ? `${action.entry.to} ${action.entry.cause}` : [],
  );
}
