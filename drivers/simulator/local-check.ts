/** Runs a health check against a simulated host's own services. A service that is off has crashed. */
import type { Ms } from '../../src/core/input.js';
import { SERVICE_WATCH_MS, type AgentChannelInput, type RunHealthCheckAction } from '../agent/agent-port.js';
import type { Host } from './host.js';
import { checkedLinkState } from './services.js';

/** The time that a health check of a service on the same host takes. */
const CHECK_MS: Ms = 0.5;

/** `nth` is the number of the check in its package, counted from 1. */
export function runLocalCheck(
  { sim: { clock }, services, nics }: Host,
  { id, package: name, check, withinMs, watch }: RunHealthCheckAction,
  nth: number,
  deliver: (input: AgentChannelInput) => void,
): void {
  clock.after(CHECK_MS, () => {
    if (!services.stateForCheck(name, nth).isOn || !checkedLinkState(nics, check).isOn) {
      if (services.hangs) {
        const answer = {
          kind: 'check-answered',
          id,
          result: 'fails',
          text: `no answer within ${withinMs} ms`,
        } as const;
        return void clock.after(withinMs, () => deliver(answer));
      }
      const text = check.kind === 'interface' ? 'the interface has no carrier' : 'ECONNREFUSED';
      return deliver({ kind: 'check-answered', id, result: 'fails', text, ...(watch && { isGone: true }) });
    }
    deliver({ kind: 'check-answered', id, result: 'passes', text: '' });
    if (!watch) return;
    // The real watch polls, and notices after half an interval on average.
    services.watch(name, nth, () =>
      clock.after(SERVICE_WATCH_MS / 2, () => deliver({ kind: 'services-vanished', ids: [id] })),
    );
  });
}
