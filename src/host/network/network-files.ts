/** Floating addresses in this host's network configuration: at the next boot, or when a card comes back, they are put there for good. */
import { join } from 'node:path';
import type { Cluster } from '../config/cluster.js';
import { floatingAddresses } from '../takeover/floating-address.js';
import type { HostNic } from './host.js';
import { namesIn, readIfAny } from './host-files.js';

export interface NetworkFileFinding {
  severity: 'warning';
  text: string;
  fix: string;
}

/** ifupdown, netplan, systemd-networkd, NetworkManager. */
const FILES = ['network/interfaces'];
const FOLDERS = ['network/interfaces.d', 'netplan', 'systemd/network', 'NetworkManager/system-connections'];

/** Words of lines that name an address without giving it to this host. */
const ELSEWHERE = /\b(?:route|via|gateway|destination|dns|nameservers?)\b/i;

/** `etc`: the folder that has them. Files that this user may not read are passed over. */
export function networkFileFindings(cluster: Cluster, host: readonly HostNic[], etc = '/etc'): NetworkFileFinding[] {
  // A real server of a load balancer has it on `lo`.
  const isReal = (address: string): boolean =>
    host.some(({ silent, addresses }) => silent === true && addresses.some((it) => it.address === address));
  const floating = floatingAddresses(cluster).filter(({ prefix }) => !isReal(prefix.address));
  const inFolders = FOLDERS.flatMap((folder) => namesIn(join(etc, folder)).map((file) => join(folder, file)));
  return [...FILES, ...inFolders].flatMap((file) => {
    const path = join(etc, file);
    const lines = (readIfAny(path) ?? '').split('\n');
    return floating.flatMap(({ package: name, prefix: { address } }) => {
      const at = lines.findIndex((line) => gives(line, address));
      if (at < 0) return [];
      const text = `${path}, line ${at + 1}, gives this host ${address}, the address of package ${name}, which baton alone puts there`;
      return [{ severity: 'warning', text, fix: 'take it out there; what is on the NIC now may stay' }];
    });
  });
}

/** With its prefix length, or after the word `address`: so all four write what a host is to have. */
function gives(line: string, address: string): boolean {
  const said = line.replace(/#.*/, '');
  if (ELSEWHERE.test(said)) return false;
  const words = said.split(/[\s,;=[\]'"]+/);
  return words.some(
    (word, i) =>
      word.toLowerCase().startsWith(`${address}/`) || (word.toLowerCase() === address && words[i - 1] === 'address'),
  );
}
