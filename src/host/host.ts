/** Reads this host's NICs by running `ip`. That is slow, so it is used only for CLI commands and at daemon startup. */

import { toolOutput } from '../../drivers/host-tool.js';
import { readFileOrNull } from './host-files.js';

export interface HostAddress {
  family: 4 | 6;
  address: string;
  prefixLength: number;
  linkLocal: boolean;
  /**
   * The address's remaining lifetime in seconds, as set by DHCP or router advertisements. It is absent for a permanent
   * address.
   */
  validS?: number;
  /**
   * This is set if the address is deprecated and will expire by itself, like the virtual IPs of a configuration
   * that is no longer active.
   */
  isEnding?: true;
  /** This is set for an IPv6 privacy address (RFC 8981), which the host replaces daily and at each boot. */
  isTemporary?: true;
}

export interface HostNic {
  nic: string;
  /** The NIC's alternative names (`ip link property`), which other tools accept too. */
  altnames?: string[];
  ifindex: number;
  mac: string;
  mtu: number;
  /** The link type, such as `ether`, `loopback` or `infiniband`. */
  linkType: string;
  /** The device kind, such as `veth`, `bond` or `vlan`. It is absent for most physical NICs. */
  kind?: string;
  master?: string;
  masterKind?: string;
  /**
   * A bond's monitoring settings: its carrier check interval and ARP probe interval (0 means disabled), and its delay
   * after a carrier loss.
   */
  bond?: { miimonMs: number; arpIntervalMs: number; downDelayMs: number; isActiveBackup?: true };
  /** The parent NIC of a VLAN, macvlan or ipvlan. */
  below?: string;
  /** This is set for a veth whose other end is in the same network namespace. */
  isLocalPair?: true;
  admin: boolean;
  carrier: boolean;
  /** This is set if the interface does not announce its addresses, like `lo`, a dummy or a tunnel. */
  silent?: true;
  /** This is set if IPv6 is disabled, either for this NIC by a sysctl or in the whole kernel. */
  noIpv6?: 'sysctl' | 'kernel';
  addresses: HostAddress[];
}

const FOREVER = 0xffffffff;
const SILENT = ['LOOPBACK', 'NOARP'];

/** One link in the output of `ip -j -d address show`. */
interface IpLinkJson {
  ifname?: string;
  altnames?: string[];
  ifindex?: number;
  flags?: string[];
  mtu?: number;
  /** The parent link. It is null for a tunnel that is not bound to a device. */
  link?: string | null;
  master?: string;
  link_type?: string;
  address?: string;
  linkinfo?: { info_kind?: string; info_slave_kind?: string; info_data?: Record<string, unknown> };
  addr_info?: {
    family?: string;
    local?: string;
    prefixlen?: number;
    scope?: string;
    temporary?: boolean;
    valid_life_time?: number;
    preferred_life_time?: number;
  }[];
}

const STACKED = ['vlan', 'macvlan', 'macvtap', 'ipvlan', 'ipvtap'];

function parseBondSettings(linkinfo: IpLinkJson['linkinfo']): HostNic['bond'] {
  const { info_kind: kind, info_data: data } = linkinfo ?? {};
  if (kind !== 'bond' || data === undefined) return undefined;
  const numberOf = (name: string): number => (typeof data[name] === 'number' ? data[name] : 0);
  return {
    miimonMs: numberOf('miimon'),
    arpIntervalMs: numberOf('arp_interval'),
    downDelayMs: numberOf('downdelay'),
    ...(data['mode'] === 'active-backup' && { isActiveBackup: true }),
  };
}

/** Parses the output of `ip -j -d address show`, skipping the empty objects that iproute2 includes. */
export function parseHostNics(json: unknown): HostNic[] {
  return (json as IpLinkJson[]).flatMap((it) => {
    if (it.ifname === undefined || it.ifindex === undefined) return [];
    const { flags = [], addr_info: shownAddresses = [] } = it;
    const kind = it.linkinfo?.info_kind;
    const masterKind = it.linkinfo?.info_slave_kind;
    const bond = parseBondSettings(it.linkinfo);
    const addresses = shownAddresses.flatMap((shown): HostAddress[] => {
      if (shown.local === undefined || shown.prefixlen === undefined) return [];
      const family = shown.family === 'inet' ? 4 : 6;
      const ending = shown.preferred_life_time === 0 ? ({ isEnding: true } as const) : {};
      const { valid_life_time: validS = FOREVER } = shown;
      const lifetime = validS === FOREVER ? {} : { validS, ...ending };
      const linkLocal = family === 6 && shown.scope === 'link';
      const privacy = shown.temporary === true ? ({ isTemporary: true } as const) : {};
      return [{ family, address: shown.local, prefixLength: shown.prefixlen, linkLocal, ...lifetime, ...privacy }];
    });
    return [
      {
        nic: it.ifname,
        ...(it.altnames === undefined ? {} : { altnames: it.altnames }),
        ifindex: it.ifindex,
        mac: it.address ?? '',
        mtu: it.mtu ?? 0,
        linkType: it.link_type ?? 'unknown',
        ...(kind === undefined ? {} : { kind }),
        ...(it.master === undefined ? {} : { master: it.master }),
        ...(masterKind === undefined ? {} : { masterKind }),
        ...(bond === undefined ? {} : { bond }),
        ...(typeof it.link === 'string' && STACKED.includes(kind ?? '') ? { below: it.link } : {}),
        ...(typeof it.link === 'string' && kind === 'veth' ? { isLocalPair: true as const } : {}),
        admin: flags.includes('UP'),
        carrier: flags.includes('LOWER_UP'),
        ...(SILENT.some((flag) => flags.includes(flag)) ? { silent: true as const } : {}),
        addresses,
      },
    ];
  });
}

/** Returns this host's NICs. On failure it throws an Error with a message for the operator. */
export async function listHostNics(): Promise<HostNic[]> {
  return parseHostNics(await runIpJson('-d', 'address', 'show')).map((nic) => {
    const disabled = readFileOrNull(`/proc/sys/net/ipv6/conf/${nic.nic}/disable_ipv6`)?.trim();
    return disabled === '0' ? nic : { ...nic, noIpv6: disabled === undefined ? 'kernel' : 'sysctl' };
  });
}

export interface DefaultGateway {
  nic: string;
  address: string;
}

/** Returns the gateways of the default routes, with IPv4 first. Throws like `listHostNics`. */
export async function listDefaultGateways(): Promise<DefaultGateway[]> {
  const routes = await Promise.all(['-4', '-6'].map((family) => runIpJson(family, 'route', 'show', 'default')));
  return (routes.flat() as { dev?: string; gateway?: string }[]).flatMap(({ dev, gateway }) =>
    dev && gateway ? { nic: dev, address: gateway } : [],
  );
}

async function runIpJson(...args: string[]): Promise<unknown> {
  try {
    return JSON.parse(await toolOutput('ip', ['-j', ...args]));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw new Error('the ip command is not installed; run: apt-get install iproute2');
    throw new Error(`ip ${args.slice(1).join(' ')} failed: ${message.split('\n')[0]!}`);
  }
}
