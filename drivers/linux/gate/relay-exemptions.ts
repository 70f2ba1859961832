/**
 * Defines which IP packets may use a floating address that is not in `held`, during a relayed move (rules M1 to M5).
 * The chains `relay_in` and `relay_out` of the inet table see only packets that would otherwise be dropped, so they
 * cost nothing for a held address. A packet that returns from them still needs the lease, and ARP and neighbor
 * advertisements are not exempted.
 *
 *   armed      destination   address and MAC of the source node. A frame that matches puts the address into `opened`.
 *   opened     both          addresses that may send and receive. On the source node, the element is the linger time.
 *   moving     both          addresses for which `opened` counts, so that an old element has no effect
 *   draining   source        addresses that keep their TCP connections
 */
import type { Ms } from '../../../src/core/input.js';
import type { NftChain, NftSet } from '../netlink/nftables.js';
import { NFT_META_KEY } from '../netlink/nftables-expression.js';
import {
  drop,
  dynamic,
  field,
  ICMP6_TYPE,
  IP_FAMILIES,
  IPV6,
  isIn,
  meta,
  ofEthernet,
  ofIcmp6Type,
  ofTcp,
  plain,
  setOfAddresses,
  TCP_FLAG,
  tcpFlags,
  TYPE,
  typeOfKey,
  unequal,
  type IpFamily,
  type Rule,
} from './rule-parts.js';

type Direction = 'in' | 'out';

/** How long an armed address stays open after the last forwarded frame. This is far longer than a move takes. */
export const OPENED_MS: Ms = 60_000;
const OPENED_MAX = 65_536;
/** Each field of a concatenated key is padded to a multiple of four bytes. */
export const PADDED_MAC_BYTES = 8;

export const EXEMPTION_SETS: readonly NftSet[] = IP_FAMILIES.flatMap((ip) => [
  plain(`armed${ip.version}`, typeOfKey(ip.addressType, TYPE.mac), ip.addressBytes + PADDED_MAC_BYTES),
  dynamic(setOfAddresses(`opened${ip.version}`, ip), OPENED_MAX),
  setOfAddresses(`moving${ip.version}`, ip),
  setOfAddresses(`draining${ip.version}`, ip),
]);

export const jumpToExemptions = (direction: Direction): Rule => [{ do: 'jump', chain: `relay_${direction}` }];

function openOnForwardedFrame({ version, inInet, destination }: IpFamily): Rule {
  return [
    ...inInet,
    ...ofEthernet,
    destination,
    { ...field.sourceMac, into: version === 4 ? 9 : 2 },
    isIn(`armed${version}`),
    meta(NFT_META_KEY.protocol),
    isIn('lease'),
    destination,
    { do: 'remember', set: `opened${version}`, forMs: OPENED_MS },
  ];
}

function exemptions(direction: Direction, ip: IpFamily): Rule[] {
  const addressIn = (set: string): Rule => [
    direction === 'in' ? ip.destination : ip.source,
    isIn(`${set}${ip.version}`),
  ];
  const whileDraining = [
    [...ofTcp, ...tcpFlags(TCP_FLAG.synAndAck), unequal(TCP_FLAG.syn)],
    ...(direction === 'in' ? [ip.tooBig] : []),
    // The kernel resolves a neighbor from the source address of the waiting packet, and the answer goes to that address.
    ...(ip === IPV6 ? [ofIcmp6Type(direction === 'in' ? ICMP6_TYPE.advertisement : ICMP6_TYPE.solicitation)] : []),
  ];
  return [
    [...addressIn('moving'), ...addressIn('opened')],
    ...whileDraining.map((match) => [...addressIn('draining'), ...match]),
    // A transaction may have moved the address from `moving` to `held` since the calling rule looked it up.
    addressIn('held'),
  ].map((match) => [...ip.inInet, ...match, { do: 'return' }]);
}

export const EXEMPTION_CHAINS: readonly NftChain[] = [
  {
    name: 'relay_in',
    rules: [...IP_FAMILIES.flatMap((ip) => [openOnForwardedFrame(ip), ...exemptions('in', ip)]), drop],
  },
  { name: 'relay_out', rules: [...IP_FAMILIES.flatMap((ip) => exemptions('out', ip)), drop] },
];
