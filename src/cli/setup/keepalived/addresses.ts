/** Translates the virtual IPs of an instance into address resources. */

import type { IpPrefix } from '../../../base/cluster.js';
import { isLinkLocal } from '../../../base/ip.js';
import { parsePrefix, prefixContains } from '../../../config/values/address.js';
import type { NodeFile } from './node-file.js';
import { KeepalivedError, type KeepalivedStatement } from './statement.js';

/** An address resource as the configuration file spells it. */
export interface ImportedAddress {
  address: string;
  net: string;
  label?: string;
  mac?: string;
}

const OPTIONS_WITH_VALUE = new Set([
  'dev',
  'label',
  'scope',
  'brd',
  'broadcast',
  'peer',
  'preferred_lft',
  'track_group',
]);

export function translateAddresses(file: NodeFile, instance: KeepalivedStatement): ImportedAddress[] {
  const nic = file.value(instance, 'interface');
  const vmac = file.last(instance, 'use_vmac', 2);
  const hasMacEverywhere = file.flag(instance, 'use_vmac_addr');
  const entries = [...advertisedEntries(file, instance), ...file.entries(instance, 'virtual_ipaddress_excluded')];
  return entries.map((entry) => {
    const prefix = parsePrefix(entry.keyword, true);
    if (prefix === null) throw new KeepalivedError(`${entry.at}: ${entry.keyword} is not an IP address`);
    const options = optionsOf(entry);
    const take = (name: string): string | undefined => {
      const value = options.get(name);
      options.delete(name);
      return value;
    };
    const dev = underlyingNic(file, instance, take('dev')) ?? nic ?? file.value(file.globals, 'default_interface');
    const net = networkOf(file, entry, dev, prefix);
    const hasMac = take('use_vmac') !== undefined || (dev === nic ? vmac !== undefined : hasMacEverywhere);
    const label = prefix.family === 4 && !hasMac ? take('label') : undefined;
    if (options.get('scope') === (isLinkLocal(prefix.address) ? 'link' : 'global')) take('scope');
    for (const [name, value] of options) {
      file.note(entry, `the address option ${`${name} ${value}`.trim()} was not imported, because ${whyNot(name)}`);
    }
    return {
      address: entry.keyword.includes('/') ? `${prefix.address}/${prefix.prefixLength}` : prefix.address,
      net,
      ...(label && { label }),
      ...(hasMac && { mac: virtualMac(file, instance, vmac ?? entry, prefix, dev === nic ? null : net) }),
    };
  });
}

/** The first address decides whether an instance is for IPv4 or IPv6. */
function advertisedEntries(file: NodeFile, instance: KeepalivedStatement): KeepalivedStatement[] {
  const entries = file.entries(instance, 'virtual_ipaddress');
  const families = entries.map(({ keyword }) => parsePrefix(keyword, true)?.family);
  return entries.filter((entry, i) => {
    if (families[i] === undefined || families[i] === families[0]) return true;
    file.skip(
      entry,
      'keepalived ignores an address of another family than the first; to use it, move it to virtual_ipaddress_excluded and import again',
    );
    return false;
  });
}

/** Replaces the name of the macvlan device that keepalived creates for `use_vmac` with the interface below it. */
export function underlyingNic(file: NodeFile, instance: KeepalivedStatement, dev?: string): string | undefined {
  const vmac = file.peek(instance, 'use_vmac').at(-1);
  const isMacvlan = vmac && dev === (vmac.words[0] ?? `vrrp.${file.value(instance, 'virtual_router_id')}`);
  return isMacvlan ? file.value(instance, 'interface') : dev;
}

function optionsOf({ words }: KeepalivedStatement): Map<string, string> {
  const options = new Map<string, string>();
  for (let i = 0; i < words.length; i++) {
    options.set(words[i]!, OPTIONS_WITH_VALUE.has(words[i]!) ? (words[++i] ?? '') : '');
  }
  return options;
}

function whyNot(option: string): string {
  if (option === 'label') return 'only an IPv4 address without a virtual MAC can have a label';
  if (option === 'no_track') return 'baton always restores a virtual IP that was removed';
  return parsePrefix(option, true)
    ? 'keepalived reads only one address on a line'
    : "baton's virtual IPs have no such option";
}

function networkOf(file: NodeFile, entry: KeepalivedStatement, dev: string | undefined, prefix: IpPrefix): string {
  const { name, nets } = file.node;
  const inSubnet = nets.find(({ addresses }) =>
    addresses.some((own) => own.family === prefix.family && prefixContains(own, prefix.address)),
  );
  const found = dev === undefined ? (inSubnet ?? file.netOf('eth0')) : file.netOf(dev);
  if (found === undefined) {
    throw new KeepalivedError(
      dev === undefined
        ? `${entry.at}: ${entry.keyword} has no interface and is in no subnet of node ${name}; add dev INTERFACE to the line and import again`
        : `${entry.at}: interface ${dev} is not configured for node ${name}; add it to baton's configuration file and import again`,
    );
  }
  if (dev === undefined) {
    file.note(entry, `${entry.keyword} has no interface, so it was put on the network ${found.net}`);
  }
  return found.net;
}

/**
 * Returns the VRRP virtual MAC of RFC 9568, section 7.3, but with the locally administered bit set, as baton requires.
 * baton also requires another MAC on each network, so `otherNet` changes the fourth byte.
 */
function virtualMac(
  file: NodeFile,
  instance: KeepalivedStatement,
  statement: KeepalivedStatement,
  { family }: IpPrefix,
  otherNet: string | null,
): string {
  const id = Number(file.value(instance, 'virtual_router_id') ?? 0);
  const netNumber = file.context.cluster.nets.findIndex(({ name }) => name === otherNet) + 1;
  const given = statement.words.find((word) => /^[\da-f]{1,2}(?::[\da-f]{1,2}){4,5}:?$/i.test(word));
  const bytes = given?.match(/\w+/g)!.map((it) => parseInt(it, 16)) ?? [0, 0, 0x5e, netNumber, family === 4 ? 1 : 2];
  const mac = [bytes[0]! | 2, ...bytes.slice(1), id]
    .slice(0, 6)
    .map((byte) => byte.toString(16).padStart(2, '0'))
    .join(':');
  file.note(
    statement,
    `the virtual MAC address is ${mac}, because baton uses only locally administered addresses, and its macvlan device has another name; update any firewall rule or switch setting that names either`,
  );
  return mac;
}
