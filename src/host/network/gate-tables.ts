/** Finds baton's own nftables tables (the gate) in the output of nft and in firewall files. The functions are pure. */

/** Matches one of baton's tables in the output of nft, which indents everything within a table. */
const GATE_TABLE = /^table (?:arp|inet|netdev) baton(?:_drain )? \{.*?^\}\n?/gms;

/** Removes baton's tables from the output of `nft list ruleset`. */
export function stripGateTables(ruleset: string): string {
  return ruleset.replace(GATE_TABLE, '');
}

/** Returns whether the firewall file defines baton's tables. */
export function definesGateTables(text: string): boolean {
  return /^\s*table\s+(?:arp|inet|netdev)\s+baton\b/m.test(text);
}
