/** Logs the changes that the kernel reports for the ports of a bond or team. `bonds/` tests those ports. */

import type { Ms } from '../../../base/time.js';
import type { Action } from '../../action.js';
import type { LagPort } from '../../input.js';
import type { Cause } from '../../reporting/cause.js';
import { recordDecision } from '../../reporting/journal.js';
import type { HealthState } from '../state.js';
import type { NicState } from './nic-state.js';

/** Stores a NIC's ports and logs their changes. `observed` is undefined if the NIC is missing or is not a bond or team. */
export function logPortChanges(
  state: HealthState,
  nic: NicState,
  observed: readonly LagPort[] | undefined,
  now: Ms,
  out: Action[],
): void {
  const before = nic.ports;
  nic.ports = observed === undefined ? null : [...observed];
  if (before === null || observed === undefined) return;
  const stateOf = (ports: readonly LagPort[], name: string): string =>
    ports.find((port) => port.nic === name)?.state ?? 'gone';
  for (const port of new Set([...before, ...observed].map((one) => one.nic))) {
    const [from, to] = [stateOf(before, port), stateOf(observed, port)];
    if (from === to) continue;
    const evidence = { port, ports: Object.fromEntries(observed.map((one) => [one.nic, one.state])) };
    // The name of the port serves as the event's cause.
    out.push({
      kind: 'journal',
      entry: { at: now, event: 'port', net: nic.net, nic: nic.nic, from, to, cause: port as Cause, evidence },
    });
    recordDecision({ state, now, out }, nic.nic, `port ${port} changed from ${from} to ${to}`, 'port', evidence);
  }
}
