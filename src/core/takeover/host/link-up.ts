/**
 * Brings up the configured NICs that are down when batond starts or when they appear. A standby has no address, so
 * usually no network configuration names it. Each NIC is brought up at most once, and never after it was seen up, so an
 * administrator who sets it down is not overridden. The run directory keeps that knowledge across a restart of batond,
 * but not across a stop or a reboot.
 */

import type { Ms } from '../../../base/time.js';
import { configuredNicNames } from '../../health/interfaces/nic-index.js';
import type { NicObservation } from '../../input.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { saveRunDirectoryRecord } from '../daemon-run/run-record.js';
import { onlyMonitors } from './involvement.js';
import { describePortMembership, primaryNicNames } from './own-nets.js';
import { requestKernelChange } from './pending-changes.js';

/** The time that the host's network configuration gets to bring up a primary itself. */
const PRIMARY_DELAY_MS: Ms = 5000;
/**
 * The delay before a standby is brought up. udev may still rename a NIC that has just appeared, which older kernels
 * allow only while it is down.
 */
const STANDBY_DELAY_MS: Ms = 500;

/**
 * Records which of these NICs are up, and schedules bringing up the others. Returns true if the state saved in the run
 * directory must be rewritten.
 */
export function trackLinkStates({ env, state, now }: TakeoverContext, nics: readonly NicObservation[]): boolean {
  const mine = new Set(configuredNicNames(env.self));
  let hasChanged = false;
  for (const { nic, ifindex, admin } of nics) {
    if (!mine.has(nic) || state.linksUp?.[nic] === ifindex) continue;
    if (admin) {
      (state.linksUp ??= {})[nic] = ifindex;
      delete state.linksDue?.[nic];
      hasChanged = true;
    } else {
      (state.linksDue ??= {})[nic] ??=
        now + (primaryNicNames(env.self).includes(nic) ? PRIMARY_DELAY_MS : STANDBY_DELAY_MS);
    }
  }
  return hasChanged;
}

export function setLinksUp(context: TakeoverContext): void {
  const { env, state, now } = context;
  if (!state.ready || nextLinkUpAt(state.linksDue) > now) return;
  for (const [nic, at] of Object.entries(state.linksDue!)) {
    if (at > now) continue;
    delete state.linksDue![nic];
    const observed = env.host[nic];
    if (
      observed === undefined ||
      observed.admin ||
      onlyMonitors(env) ||
      describePortMembership(observed) !== null ||
      state.stopping !== null
    ) {
      continue;
    }
    (state.linksUp ??= {})[nic] = observed.ifindex;
    requestKernelChange(context, { for: 'link', nic }, { steps: [{ do: 'set-link', nic, up: true }] });
  }
  saveRunDirectoryRecord(context);
}

/**
 * Logs the kernel's response to bringing a NIC up. A NIC that stays down has the health `down admin`, which `baton
 * status` shows.
 */
export function logLinkUpResult(context: TakeoverContext, nic: string, failure: string | null): void {
  const evidence = { link: 'down → up', ...(failure !== null && { failure }) };
  logEvent(context, { event: 'settings', nic, cause: failure === null ? 'needed' : 'refused', evidence });
}

/** Returns the time at which the next NIC is due to be brought up, or Infinity if none is. */
export function nextLinkUpAt(due: Readonly<Record<string, Ms>> | undefined): Ms {
  let next = Infinity;
  for (const nic in due) next = Math.min(next, due[nic]!);
  return next;
}
