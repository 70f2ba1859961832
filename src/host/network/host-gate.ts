/** Reads and deletes this host's gate (baton's nftables tables) from outside the daemon. */

import { GATE_THREAD_NAME } from '../../../drivers/linux/gate/gatekeeper.js';
import { readGateLease, readGateLists, tableExists } from '../../../drivers/linux/gate/inspection.js';
import { INET_GATE_TABLE } from '../../../drivers/linux/gate/rules.js';
import { NftablesSession } from '../../../drivers/linux/netlink/nftables-session.js';

export { removeGateTables } from '../../../drivers/linux/gate/leftover-gate.js';

export const DELETE_GATE = 'nft delete table inet baton; nft delete table arp baton';

/**
 * Returns the virtual IPs that the gate covers, or only those that it blocks now. The list is empty if there is no gate,
 * or if it cannot be read.
 */
export async function readGatedAddresses(which: 'covered' | 'blocked' = 'covered'): Promise<readonly string[]> {
  let session: NftablesSession | undefined;
  try {
    session = new NftablesSession(GATE_THREAD_NAME);
    if (!(await tableExists(session, INET_GATE_TABLE))) return [];
    const { floating } = await readGateLists(session);
    if (which === 'covered') return floating;
    const { held, leftMs } = await readGateLease(session);
    return floating.filter((address) => leftMs === 0 || !held.includes(address));
  } catch {
    return [];
  } finally {
    session?.close();
  }
}
