/** Asks the program `ip` for this host's NICs. That is slow, and only for commands and the start of the daemon. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

export interface HostAddress {
  family: 4 | 6;
  address: string;
  prefixLength: number;
  linkLocal: boolean;
  /** Seconds left; absent: forever. DHCP and router advertisements make such. */
  validS?: number;
  /** Nothing new uses it, and it will go by itself: so are floating addresses of a cluster file that is no longer in force. */
  isEnding?: true;
}

export interface HostNic {
  nic: string;
  /** The NIC's other names (`ip link property`), which tools accept, too. */
  altnames?: string[];
  ifindex: number;
  mac: string;
  mtu: number;
  /** `ether`, `loopback`, `infiniband` ... */
  linkType: string;
  /** `veth`, `bond`, `vlan`; absent for most physical cards. */
  kind?: string;
  master?: string;
  masterKind?: string;
  /**
   * Only for a bond: how often it checks the carrier of its ports, or asks by ARP (0: never), and how long it waits after a
   * loss.
   */
  bond?: { miimonMs: number; arpIntervalMs: number; downDelayMs: number };
  /** The NIC below a VLAN, macvlan or ipvlan. */
  below?: string;
  admin: boolean;
  carrier: boolean;
  /** Tells nobody of its addresses: `lo`, a dummy, a tunnel. */
  silent?: true;
  addresses: HostAddress[];
}

const FOREVER = 0xffffffff;
const SILENT = ['LOOPBACK', 'NOARP'];

/** One link as `ip -j -d address show` tells of it. */
interface Shown {
  ifname?: string;
  altnames?: string[];
  ifindex?: number;
  flags?: string[];
  mtu?: number;
  /** Null: of a tunnel that hangs on none. */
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
    valid_life_time?: number;
    preferred_life_time?: number;
  }[];
}

const STACKED = ['vlan', 'macvlan', 'macvtap', 'ipvlan', 'ipvtap'];

function bondIn(linkinfo: Shown['linkinfo']): HostNic['bond'] {
  const { info_kind: kind, info_data: data } = linkinfo ?? {};
  if (kind !== 'bond' || data === undefined) return undefined;
  const numberOf = (name: string): number => (typeof data[name] === 'number' ? data[name] : 0);
  return {
    miimonMs: numberOf('miimon'),
    arpIntervalMs: numberOf('arp_interval'),
    downDelayMs: numberOf('downdelay'),
  };
}

/** The answer of `ip -j -d address show`. iproute2 puts empty objects among the real ones; they are left out. */
export function readHost(json: unknown): HostNic[] {
  return (json as Shown[]).flatMap((it) => {
    if (it.ifname === undefined || it.ifindex === undefined) return [];
    const { flags = [], addr_info: shownAddresses = [] } = it;
    const kind = it.linkinfo?.info_kind;
    const masterKind = it.linkinfo?.info_slave_kind;
    const bond = bondIn(it.linkinfo);
    const addresses = shownAddresses.flatMap((one): HostAddress[] => {
      if (one.local === undefined || one.prefixlen === undefined) return [];
      const family = one.family === 'inet' ? 4 : 6;
      const ending = one.preferred_life_time === 0 ? ({ isEnding: true } as const) : {};
      const { valid_life_time: validS = FOREVER } = one;
      const lifetime = validS === FOREVER ? {} : { validS, ...ending };
      const linkLocal = family === 6 && one.scope === 'link';
      return [{ family, address: one.local, prefixLength: one.prefixlen, linkLocal, ...lifetime }];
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
        admin: flags.includes('UP'),
        carrier: flags.includes('LOWER_UP'),
        ...(SILENT.some((flag) => flags.includes(flag)) ? { silent: true as const } : {}),
        addresses,
      },
    ];
  });
}

/** Throws an Error with a sentence for the operator. */
export async function observeHost(): Promise<HostNic[]> {
  return readHost(await askIp('-d', 'address', 'show'));
}

export interface Gateway {
  nic: string;
  address: string;
}

/** Of the default routes, those of IPv4 first. Throws as `observeHost`. */
export async function observeGateways(): Promise<Gateway[]> {
  const routes = await Promise.all(['-4', '-6'].map((family) => askIp(family, 'route', 'show', 'default')));
  return (routes.flat() as { dev?: string; gateway?: string }[]).flatMap(({ dev, gateway }) =>
    dev && gateway ? { nic: dev, address: gateway } : [],
  );
}

async function askIp(...words: string[]): Promise<unknown> {
  try {
    const { stdout } = await promisify(execFile)('ip', ['-j', ...words], { maxBuffer: 1 << 26 });
    return JSON.parse(stdout);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw new Error('the program ip is missing; do: apt-get install iproute2');
    throw new Error(`ip ${words.slice(1).join(' ')} failed: ${message.split('\n')[0]!}`);
  }
}
