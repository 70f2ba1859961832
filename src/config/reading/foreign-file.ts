/** Recognizes configurations of other programs that are given as a cluster file, and says where to begin with baton's own. */

const BEGIN = 'baton has a file of its own; begin with "A first cluster in ten minutes" in README.md';

interface Foreign {
  sign: RegExp;
  what: string;
  /** Which settings of that program correspond to which of baton's. */
  hint?: string;
}

const KNOWN: readonly Foreign[] = [
  {
    sign: /^\s*(?:vrrp_(?:instance|script|sync_group)|global_defs|virtual_server)\b/m,
    what: 'a configuration of keepalived',
    hint: 'baton import makes packages of it',
  },
  {
    sign: /^\s*(?:totem|nodelist)\s*\{/m,
    what: 'a configuration of corosync',
    hint: 'a ring becomes a net with heartbeat, a node of the nodelist one of nodes',
  },
  {
    sign: /<cib\b|<primitive\b|^\s*primitive \S+ /m,
    what: 'a configuration of Pacemaker',
    hint: 'a group with its IPaddr2 becomes a package with addresses, a stonith resource one of fenceAgents',
  },
  {
    sign: /^network:(?=[^]*^\s+(?:version|renderer|ethernets|bonds|vlans|bridges):)/m,
    what: 'a configuration of netplan',
  },
  { sign: /^\s*iface \S+ inet6?\b/m, what: 'a configuration of ifupdown' },
  { sign: /^\[(?:Match|NetDev|connection)\]\s*$/m, what: 'a configuration of systemd-networkd or NetworkManager' },
];

/** Null: none that is known. `offset`: what tells it. */
export function foreignFile(text: string): { offset: number; text: string } | null {
  for (const { sign, what, hint } of KNOWN) {
    const match = sign.exec(text);
    if (match === null) continue;
    const offset = match.index + match[0].search(/\S/);
    return { offset, text: `this is ${what}; ${BEGIN}${hint === undefined ? '' : ` (${hint})`}` };
  }
  if (!/^topology:/m.test(text) || !/^steps:/m.test(text)) return null;
  return { offset: text.search(/^topology:/m), text: 'this is a scenario; run it with: baton scenario run FILE' };
}
