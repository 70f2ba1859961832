/**
 * Diagnoses firewall files that contain a saved copy of baton's own nftables tables, which no file may restore. The
 * functions are pure.
 */

import { shellWord } from '../../config/shell-quote.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

/**
 * Returns an error for each such file. It loads at boot, but while batond runs, it owns the tables, so the kernel
 * rejects the whole file. By then `flush ruleset` may have run, which leaves the host without a firewall.
 */
export function diagnoseSavedGateTables({ savedGates }: HostFacts): Diagnosis[] {
  return savedGates.map((path) => ({
    what: 'saved-gate',
    severity: 'error',
    text: `${path} contains a saved copy of baton's nftables tables. Loading the file while batond runs can fail, and may leave this host without any firewall`,
    fix: `Remove the tables from the file (docs/configuring/gate.md explains how to save a ruleset without them). Run: sed -i '/^table \\(arp\\|inet\\|netdev\\) baton\\(_drain \\)\\? {/,/^}/d' ${shellWord(path)} && nft -c -f ${shellWord(path)}`,
  }));
}
