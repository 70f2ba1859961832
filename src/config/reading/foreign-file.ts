/**
 * Recognizes another program's configuration that was passed as baton's configuration file, and points to the
 * documentation of baton's format.
 */

import { shellWord } from '../shell-quote.js';

const QUICK_START_HINT = 'baton uses its own format, which is described in docs/reference/configuration.md';

interface Foreign {
  sign: RegExp;
  what: string;
  /** A hint on how that program's settings map to baton's. */
  hint?: string;
  /** The baton command that converts the file. */
  converter?: string;
}

const KNOWN: readonly Foreign[] = [
  {
    sign: /^[ \t]*(?:vrrp_(?:instance|script|sync_group)|global_defs|virtual_server)\b/m,
    what: 'a keepalived configuration',
    converter: 'baton import',
  },
  {
    sign: /^[ \t]*(?:totem|nodelist)\s*\{/m,
    what: 'a corosync configuration',
    hint: 'each ring becomes a network with heartbeat set, and each nodelist entry becomes an entry under nodes',
  },
  {
    sign: /<cib\b|<primitive\b|^[ \t]*primitive \S+ /m,
    what: 'a Pacemaker configuration',
    hint: 'each resource group becomes a package, IPaddr2 becomes an address resource, and stonith resources go under fenceAgents',
  },
  {
    sign: /^network:(?=.*\n(?:[ \t#].*\n|\n){0,1000}?[ \t]+(?:version|renderer|ethernets|bonds|vlans|bridges):)/m,
    what: 'a netplan configuration',
  },
  { sign: /^[ \t]*iface \S+ inet6?\b/m, what: 'an ifupdown configuration' },
  { sign: /^\[(?:Match|NetDev|connection)\]\s*$/m, what: 'a systemd-networkd or NetworkManager configuration' },
];

/**
 * Returns an error message if the text is in a known foreign format, and null otherwise. `offset` is the position of
 * the text that identified the format.
 */
export function detectOtherConfigFormat(text: string, file: string): { offset: number; text: string } | null {
  for (const { sign, what, hint, converter } of KNOWN) {
    const match = sign.exec(text);
    if (match === null) continue;
    const offset = match.index + match[0].search(/\S/);
    const advice = converter === undefined ? hint : `to convert this file, run: ${converter} ${shellWord(file)}`;
    return { offset, text: `this is ${what}; ${QUICK_START_HINT}${advice === undefined ? '' : ` (${advice})`}` };
  }
  if (!/^topology:/m.test(text) || !/^steps:/m.test(text)) return null;
  return {
    offset: text.search(/^topology:/m),
    text: `this is a test scenario, not a configuration file; run: baton scenario run ${shellWord(file)}`,
  };
}
