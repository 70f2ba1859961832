/**
 * Finds virtual IPs in this host's own network configuration, which would assign them permanently at the next
 * boot or when a NIC comes back.
 */

import { join } from 'node:path';
import type { Cluster } from '../../base/cluster.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import { isLinkLocal } from '../../base/ip.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import type { HostFinding } from '../finding.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../host-files.js';
import type { HostNic } from '../host.js';

export type NetworkFileFinding = HostFinding<'warning'>;

/** These files and directories cover ifupdown, netplan, systemd-networkd and NetworkManager. */
const FILES = ['network/interfaces'];
const FOLDERS = ['network/interfaces.d', 'netplan', 'systemd/network', 'NetworkManager/system-connections'];

/** Matches the lines that mention an address without assigning it to this host. */
const NON_ASSIGNING_KEYWORDS = /\b(?:route|via|gateway|destination|dns|nameservers?)\b/i;

/** Searches the network configuration files under `etc` for virtual IPs. Unreadable files are skipped. */
export function checkNetworkConfigFiles(
  cluster: Cluster,
  host: readonly HostNic[],
  etc = '/etc',
): NetworkFileFinding[] {
  // An address on `lo` or a similar interface is exempt, because a load balancer's real server has it there.
  const isReal = (address: string): boolean =>
    host.some(({ silent, addresses }) => silent === true && addresses.some((it) => it.address === address));
  // So is a link-local address, because a single line does not tell which interface gets it.
  const floating = floatingAddresses(cluster).filter(
    ({ id, net }) => isRoutedNet(cluster, net) || !(isReal(id) || isLinkLocal(id)),
  );
  const inFolders = FOLDERS.flatMap((folder) =>
    listDirectoryOrEmpty(join(etc, folder)).map((file) => join(folder, file)),
  );
  return [...FILES, ...inFolders].flatMap((file) => {
    const path = join(etc, file);
    const lines = (readFileOrNull(path) ?? '').split('\n');
    return floating.flatMap(({ package: name, prefix: { address } }) => {
      const at = lines.findIndex((line) => assignsAddress(line, address));
      if (at < 0) return [];
      const text = `${path}, line ${at + 1}, assigns ${address} to this host, but that is the virtual IP of package ${name}, which only baton should assign`;
      return [
        {
          severity: 'warning',
          text,
          fix: 'remove the address from that file (you do not need to remove it from the interface now)',
        },
      ];
    });
  });
}

/**
 * Returns whether a line assigns the address. All four formats write an assigned address with a prefix length or after
 * the keyword `address`.
 */
function assignsAddress(line: string, address: string): boolean {
  const content = line.replace(/#.*/, '');
  if (NON_ASSIGNING_KEYWORDS.test(content)) return false;
  const tokens = content.split(/[\s,;=[\]'"]+/);
  return tokens.some(
    (token, i) =>
      token.toLowerCase().startsWith(`${address}/`) || (token.toLowerCase() === address && tokens[i - 1] === 'address'),
  );
}
