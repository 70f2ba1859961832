/**
 * Finds the card that a missing NIC has probably become. If a kernel upgrade renames the primary NIC, the host still gives
 * it the node's address, while baton adds that address to a standby NIC. The kernel may then use either for the clients.
 */

import type { NodeEnvironment } from '../../environment.js';
import type { UnlistedAddress } from '../../input.js';
import type { HealthState } from '../state.js';

/** Returns the unlisted NIC that has an address of the missing NIC's network, if there is one. */
export function findRenamedNic(env: NodeEnvironment, state: HealthState, nic: string): UnlistedAddress | undefined {
  if (state.unlistedAddresses === undefined || env.host[nic] !== undefined) return undefined;
  const own = env.self.nets.find(({ primary }) => primary === nic)?.addresses ?? [];
  return state.unlistedAddresses.find(({ address }) => own.some((it) => it.address === address));
}

/** Returns the present names of all renamed NICs. */
export function renamedNics(env: NodeEnvironment, state: HealthState): string[] {
  return [...new Set(env.self.nets.flatMap(({ primary }) => findRenamedNic(env, state, primary)?.nic ?? []))];
}
