/** Reads the host's firewall, from nftables and from iptables-legacy. The rules of iptables-nft are in nftables. */

import { runTool } from '../../../drivers/host-tool.js';
import { commandOutput } from '../command-output.js';
import { readFileOrNull } from '../host-files.js';
import { stripGateTables } from './gate-tables.js';

export interface FirewallRule {
  /** The family and name of the table, as in `inet filter` or `iptables-legacy filter`. */
  table: string;
  chain: string;
  /** The hook of a chain that is bound to devices. Such chains form one list of rules, because each device needs its own. */
  deviceHook?: string;
  /** The rule as its tool lists it, without its comment. */
  listed: string;
  /**
   * The rule with its interfaces and its verdict in the syntax of nft, and with the elements of each named set of interfaces.
   * Counters and logging are left out, because twin rules may differ in them.
   */
  text: string;
}

const READ_TIMEOUT_MS = 5000;

/** Returns all rules except baton's own, in their order. Those that cannot be read, for example without root, are missing. */
export async function readFirewall(): Promise<FirewallRule[]> {
  const parts = await Promise.all([readNftablesRules(), readLegacyRules()]);
  return parts.flatMap((rules) => rules ?? []);
}

/** Returns null if the rules cannot be read now. The elements of sets that have addresses are never read, because they can be huge. */
export async function readNftablesRules(): Promise<FirewallRule[] | null> {
  const { code, stdout } = await runTool('nft', ['--stateless', '--terse', 'list', 'ruleset'], {
    timeoutMs: READ_TIMEOUT_MS,
  });
  if (code !== 0) return code === 'ENOENT' ? [] : null;
  const tables: FirewallRule[][] = [];
  for (const [listing, table] of stripGateTables(stdout).matchAll(/^table (\S+ \S+) +\{.*?^\}/gms)) {
    const sets = await readInterfaceSets(table!, listing);
    if (sets === null) return null;
    const chains = [...listing.matchAll(/^\tchain (\S+) \{\n(.*?)^\t\}/gms)];
    tables.push(chains.flatMap(([, chain, body]) => parseChain(table!, chain!, body!, sets)));
  }
  return tables.flat();
}

/** Maps each reference to a set or map of interfaces, such as `@inside`, to its elements in braces. */
async function readInterfaceSets(table: string, listing: string): Promise<Map<string, string> | null> {
  const sets = new Map<string, string>();
  for (const [, kind, name, type] of listing.matchAll(/^\t(set|map) (\S+) \{\s+(type.*)/gm)) {
    if (!/ifname|iface_index|[io]if\b/.test(type!) || type!.includes('addr')) continue;
    const set = await commandOutput('nft', ['--stateless', 'list', kind!, ...table.split(' '), name!]);
    if (set === null) return null;
    sets.set(`@${name}`, singleSpaced(/elements = (\{.*?\})/s.exec(set)?.[1] ?? '{ }'));
  }
  return sets;
}

function parseChain(table: string, chain: string, body: string, sets: ReadonlyMap<string, string>): FirewallRule[] {
  // The rules of an anonymous chain are indented further, and belong to the rule that jumps to them.
  const lines = body.split(/^\t\t(?![\t }])/m).map((line) => singleSpaced(line.replace(/(?:^| )comment "[^"]*"/g, '')));
  const header = lines.find((line) => line.startsWith('type ')) ?? '';
  const rules = lines
    .filter((line) => line !== '' && line !== header)
    .map((listed) => ({ table, chain, listed, text: comparableText(listed, sets) }));
  const [, deviceHook, devices] = /hook (ingress|egress) devices? (?:= )?(.*?) priority/.exec(header) ?? [];
  if (deviceHook === undefined) return rules;
  const names = devices!.match(/[^\s{},"]+/g)!.map((name) => `"${name}"`);
  const match = `${deviceHook === 'ingress' ? 'iifname' : 'oifname'} { ${names.join(', ')} }`;
  if (header.includes('policy drop')) rules.push({ table, chain, listed: 'policy drop', text: 'drop' });
  return rules.map((rule) => ({ ...rule, deviceHook, text: `${match} ${rule.text}` }));
}

const LOGGING = /log(?: (?:prefix "[^"]*"|(?:level|group|snaplen|queue-threshold) \S+|flags (?:(?:tcp|ip) )?\S+))*/;
const OBSERVATION = new RegExp(`(?<=^| )(?:counter(?: name "[^"]*")?|${LOGGING.source})(?= |$)`, 'g');

function comparableText(rule: string, sets: ReadonlyMap<string, string>): string {
  const text = rule.replace(OBSERVATION, '').replace(/@[\w./-]+/g, (name) => sets.get(name) ?? name);
  return singleSpaced(text.replace(/\bmeta (?=[io]if)/g, ''));
}

/** Returns null if the rules cannot be read now. */
export async function readLegacyRules(): Promise<FirewallRule[] | null> {
  const families: FirewallRule[][] = [];
  for (const family of ['ip', 'ip6']) {
    // Listing the rules would load the kernel's tables if nothing uses them yet.
    if (!readFileOrNull(`/proc/net/${family}_tables_names`)) continue;
    const { code, stdout } = await runTool(`${family}tables-legacy-save`, [], { timeoutMs: READ_TIMEOUT_MS });
    if (code === 0) families.push(parseLegacyRules(`${family}tables-legacy`, stdout));
    else if (code !== 'ENOENT') return null;
  }
  return families.flat();
}

function parseLegacyRules(tool: string, listing: string): FirewallRule[] {
  return [...listing.matchAll(/^\*(\S+)$(.*?)^COMMIT$/gms)].flatMap(([, name, body]) =>
    [...body!.matchAll(/^-A (\S+)(.*)/gm)].map(([, chain, rest]) => {
      const options = rest!.replace(/ -m comment --comment (?:"(?:\\.|[^"\\])*"|\S+)/g, '');
      return { table: `${tool} ${name}`, chain: chain!, listed: `-A ${chain}${options}`, text: inNftSyntax(options) };
    }),
  );
}

function inNftSyntax(options: string): string {
  const match = (_: string, not: string | undefined, direction: string, nic: string): string =>
    ` ${direction}ifname ${not === undefined ? '' : '!= '}"${nic.replace(/\+$/, '*')}"`;
  return options
    .replace(/( !)? -([io]) (\S+)/g, match)
    .replace(/ -j (ACCEPT|DROP|REJECT|RETURN)(?= |$)/, (_, verdict: string) => ` ${verdict.toLowerCase()}`)
    .replace(/ -j /, ' jump ')
    .replace(/ -g /, ' goto ')
    .trim();
}

const singleSpaced = (text: string): string => text.trim().replace(/\s+/g, ' ');
