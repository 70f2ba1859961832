/** Diagnoses firewall files whose copy of baton's own nftables tables can keep them from loading. The functions are pure. */

import { shellWord } from '../../config/shell-quote.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

/** Returns an error for each such file, because the kernel loads a file either whole or not at all. */
export function diagnoseSavedGateTables({ savedGates }: HostFacts): Diagnosis[] {
  return savedGates.map((path) => ({
    what: 'saved-gate',
    severity: 'error',
    text: `${path} contains a copy of baton's nftables tables that was saved during a move or under batond 0.12.0. Loading the file can fail, and may leave this host without any firewall`,
    fix: `Remove the tables from the file. Run: sed -i '/^table \\(arp\\|inet\\|netdev\\) baton\\(_drain \\)\\? {/,/^}/d' ${shellWord(path)} && nft -c -f ${shellWord(path)}`,
  }));
}
