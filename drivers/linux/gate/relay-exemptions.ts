/**
 * Defines which IP packets may use a virtual IP that is not in `held`, during a relayed move (rules M1 to M5).
 * The chains `relay_in` and `relay_out` of the inet table see only packets that would otherwise be dropped, so they
 * cost nothing for a held address. A packet that returns from them still needs the lease, and ARP and neighbor
 * advertisements are not exempted.
 *
 *   armed      destination   address and MAC of the source node. A frame that matches puts the address into `opened`.
 *   opened     both          addresses that may send and receive. On the source node, the element is the linger time.
 *   moving     both          addresses for which `opened` counts, so that an old element has no effect
 *   draining   source        addresses that keep their flows. The relay table has already diverted the packets of
 *                            other flows, so what remains comes from this host and from the containers behind it.
 *   sharing    destination   armed addresses of a drain, which the clients on this host may already use
 *   failing    source        address and port of each refused or outgoing TCP connection (`drain-progress.ts`)
 */

import type { Ms } from '../../../src/base/time.js';
import { NFT_META_KEY, NFT_PAYLOAD_BASE } from '../netlink/nftables-expression.js';
import type { NftChain, NftSet } from '../netlink/nftables.js';
import {
  drop,
  dynamic,
  equal,
  field,
  hasLease,
  IP_FAMILIES,
  isIn,
  isNotIn,
  meta,
  ofEthernet,
  ofTcp,
  opensConnection,
  payload,
  plain,
  setOfAddresses,
  TCP_FLAG,
  tcpFlags,
  TYPE,
  typeOfKey,
  type IpFamily,
  type Rule,
} from './rule-parts.js';

type Direction = 'in' | 'out';

/** How long an armed address stays open after the last forwarded frame. This is far longer than a move takes. */
export const OPENED_MS: Ms = 60_000;
const OPENED_MAX = 65_536;
const FAILING = { max: 1024, forMs: 5000 };
/** Each field of a concatenated key is padded to a multiple of four bytes. */
export const PADDED_MAC_BYTES = 8;

export const EXEMPTION_SETS: readonly NftSet[] = IP_FAMILIES.flatMap((ip) => [
  plain(`armed${ip.version}`, typeOfKey(ip.addressType, TYPE.mac), ip.addressBytes + PADDED_MAC_BYTES),
  dynamic(setOfAddresses(`opened${ip.version}`, ip), OPENED_MAX),
  setOfAddresses(`moving${ip.version}`, ip),
  setOfAddresses(`draining${ip.version}`, ip),
  setOfAddresses(`sharing${ip.version}`, ip),
  dynamic(plain(`failing${ip.version}`, typeOfKey(ip.addressType, TYPE.port), ip.addressBytes + 4), FAILING.max),
]);

export const jumpToExemptions = (direction: Direction): Rule => [{ do: 'jump', chain: `relay_${direction}` }];

function openOnForwardedFrame({ version, inInet, destination }: IpFamily): Rule {
  return [
    ...inInet,
    ...ofEthernet,
    destination,
    { ...field.sourceMac, into: version === 4 ? 9 : 2 },
    isIn(`armed${version}`),
    ...hasLease,
    destination,
    { do: 'remember', set: `opened${version}`, forMs: OPENED_MS },
  ];
}

/** With br_netfilter, a frame that this host only bridges to the source node looks like a packet for the armed address. */
function passBridgedFrame({ version, inInet, destination }: IpFamily): Rule {
  return [
    ...[...inInet, ...ofEthernet, destination, isIn(`sharing${version}`)],
    ...[destination, { ...field.destinationMac, into: version === 4 ? 9 : 2 }, isIn(`armed${version}`)],
    { do: 'return' },
  ];
}

function recordFailures({ version, inInet, source }: IpFamily): Rule[] {
  // The reset that answers a SYN for a closed port has the sequence number 0 (RFC 9293 section 3.10.7.1).
  const refuses = [
    ...tcpFlags(TCP_FLAG.reset),
    equal(TCP_FLAG.reset),
    payload(NFT_PAYLOAD_BASE.transport, 4, 4),
    equal('00000000'),
  ];
  return [refuses, [...opensConnection, meta(NFT_META_KEY.outNic), isIn('nic')]].map((match) => [
    ...[...inInet, source, isIn(`draining${version}`), ...ofTcp, ...match],
    ...[source, { ...field.sourcePort, into: version === 4 ? 9 : 2 }],
    { do: 'remember', set: `failing${version}`, forMs: FAILING.forMs },
  ]);
}

function exemptions(direction: Direction, ip: IpFamily): Rule[] {
  const addressIn = (set: string): Rule => [
    direction === 'in' ? ip.destination : ip.source,
    isIn(`${set}${ip.version}`),
  ];
  return [
    [...addressIn('moving'), ...addressIn('opened')],
    addressIn('draining'),
    [...addressIn('sharing'), meta(direction === 'in' ? NFT_META_KEY.inNic : NFT_META_KEY.outNic), isNotIn('nic')],
    // A transaction may have moved the address from `moving` to `held` since the calling rule looked it up.
    addressIn('held'),
  ].map((match) => [...ip.inInet, ...match, { do: 'return' }]);
}

export const EXEMPTION_CHAINS: readonly NftChain[] = [
  {
    name: 'relay_in',
    rules: [
      ...IP_FAMILIES.flatMap((ip) => [openOnForwardedFrame(ip), passBridgedFrame(ip), ...exemptions('in', ip)]),
      drop,
    ],
  },
  {
    name: 'relay_out',
    rules: [...IP_FAMILIES.flatMap((ip) => [...recordFailures(ip), ...exemptions('out', ip)]), drop],
  },
];
