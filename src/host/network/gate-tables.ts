/** Finds baton's own nftables tables (the gate) in the output of nft and in firewall files. The functions are pure. */

/** Matches one of baton's tables in the output of nft, which indents everything within a table. */
const GATE_TABLE = /^table (?:arp|inet|netdev) baton(?:_drain )? \{.*?^\}\n?/gms;

/** Removes baton's tables from the output of `nft list ruleset`. */
export function stripGateTables(ruleset: string): string {
  return ruleset.replace(GATE_TABLE, '');
}

/**
 * Returns whether the firewall file has a copy of baton's tables that can keep it from loading. One with flags was saved
 * under batond 0.12.0. The table of a relayed move names interfaces, which may not exist yet at boot.
 */
export function hasUnloadableGateTable(text: string): boolean {
  return /^\s*table\s+(?:netdev\s+baton\s|(?:arp|inet)\s+baton\s*\{.*\n\s*flags\s)/m.test(text);
}
