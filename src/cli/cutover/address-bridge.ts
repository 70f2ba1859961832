/**
 * Keeps virtual IPs answering while they are on no Ethernet interface. That is necessary because keepalived removes its
 * addresses when it starts, and adds them only when it has become master seconds later. Meanwhile the addresses are on
 * `lo`, which keeps their connections alive, and this process answers ARP requests and neighbor solicitations for them.
 */

import { type BridgedAddress, startAddressResponder } from '../../host/network/address-responder.js';
import { run, succeeds } from './system.js';

export type { BridgedAddress };

/** If this process is killed, the addresses leave `lo` by themselves after this time. */
const LIFETIME_S = 600;

const hostPrefix = (address: string): string => `${address}/${address.includes(':') ? 128 : 32}`;

/**
 * Runs `work` while the addresses are bridged. Its argument `announce` tells the clients to use the MAC address of each
 * address's interface.
 */
export async function whileBridged<T>(
  addresses: readonly BridgedAddress[],
  work: (announce: () => void) => Promise<T>,
): Promise<T> {
  const responder = startAddressResponder(addresses);
  const added: string[] = [];
  try {
    for (const { address } of addresses) {
      // An LVS real server already has the address on lo, and must keep it.
      const present = await run('ip', '-o', 'address', 'show', 'dev', 'lo', 'to', hostPrefix(address));
      if (present.includes('valid_lft forever')) continue;
      const lifetime = ['valid_lft', String(LIFETIME_S), 'preferred_lft', '0'];
      await run('ip', 'address', 'replace', hostPrefix(address), 'dev', 'lo', ...lifetime);
      added.push(address);
    }
    return await work(responder.announce);
  } finally {
    for (const address of added) await succeeds('ip', 'address', 'del', hostPrefix(address), 'dev', 'lo');
    responder.close();
  }
}
