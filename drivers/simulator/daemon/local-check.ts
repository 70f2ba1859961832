/** Runs a health check against a simulated host's own services. A service that is off has crashed. */

import type { Ms } from '../../../src/base/time.js';
import type { CheckFailure } from '../../../src/core/input.js';
import { SERVICE_WATCH_MS, type AgentChannelInput, type RunHealthCheckAction } from '../../agent/agent-port.js';
import type { Host } from '../host/host.js';
import { checkedLinkState } from '../host/services.js';

/** The time that a health check of a service on the same host takes. */
const CHECK_MS: Ms = 0.5;

/** `nth` is the number of the check in its package, counted from 1. */
export function runLocalCheck(
  { sim: { clock }, services, nics }: Host,
  { id, package: name, check, withinMs, watch }: RunHealthCheckAction,
  nth: number,
  deliver: (input: AgentChannelInput) => void,
): void {
  const fail = (failure: CheckFailure, isGone?: true): void =>
    deliver({ kind: 'check-answered', id, result: 'fails', failure, ...(isGone && { isGone }) });
  clock.after(CHECK_MS, () => {
    if (!services.stateForCheck(name, nth).isOn || !checkedLinkState(nics, check).isOn) {
      if (services.hangs) return void clock.after(withinMs, () => fail({ code: 'timed-out', withinMs }));
      return fail({ code: check.kind === 'interface' ? 'no-carrier' : 'refused' }, watch);
    }
    deliver({ kind: 'check-answered', id, result: 'passes' });
    if (!watch) return;
    // The real watch polls, and notices after half an interval on average.
    services.watch(name, nth, () =>
      clock.after(SERVICE_WATCH_MS / 2, () => deliver({ kind: 'services-vanished', ids: [id] })),
    );
  });
}
