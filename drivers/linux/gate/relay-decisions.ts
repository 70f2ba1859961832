/**
 * Defines the rules with which the two nodes of a relayed move decide about each packet for one of its addresses (rules
 * M2, M5, M6). Drains use these sets of flows, each under the key of its incoming packets:
 *
 *   kept       source        TCP connections that this node serves or translates, written by batond (`drain.ts`)
 *   recent     source        TCP connections that `kept` may not contain yet
 *   relayed    source        TCP connections that began after the switch. They may reuse the ports of a kept one.
 *   accepted   destination   TCP connections of this node, which need no detour through the source node
 *
 * UDP has its own sets, because a client may use one port for both protocols. The rules fill `kept_udp` themselves.
 * A rule stops when it cannot add to a full set, so no rule both records a flow and decides about a frame.
 */

import type { Ms } from '../../../src/base/time.js';
import type { GateRelay } from '../../../src/core/io/relay.js';
import { NFT_META_KEY } from '../netlink/nftables-expression.js';
import { ADVERTISEMENT_MARK, ttlMark, writeMac, type RelayMark } from './relay-mark.js';
import {
  drop,
  equal,
  field,
  ICMP6_TYPE,
  IPV6,
  isIn,
  isNotIn,
  meta,
  ofEthernet,
  ofIcmp6Type,
  ofTcp,
  ofUdp,
  opensConnection,
  type IpFamily,
  type Rule,
} from './rule-parts.js';

/** A UDP flow has ended after this time without a packet. A DNS client gives up on a query after as long. */
export const UDP_IDLE_MS: Ms = 5000;

/** How long a flow stays in each set after its last packet. `recent` must last until batond has listed the sockets again. */
export const FLOW_SET_TIMEOUTS_MS = {
  recent: 10_000,
  relayed: 60_000,
  accepted: 60_000,
  kept_udp: UDP_IDLE_MS,
  relayed_udp: 2 * UDP_IDLE_MS,
  accepted_udp: 2 * UDP_IDLE_MS,
} as const;

type RecordedSet = keyof typeof FLOW_SET_TIMEOUTS_MS;
export type FlowSet = 'kept' | RecordedSet;

export function flowSetsOf({ step, drains }: GateRelay): FlowSet[] {
  if (step === 'tracking') return ['kept', 'recent', 'kept_udp'];
  if (!drains) return [];
  return step === 'forwarding'
    ? ['kept', 'recent', 'kept_udp', 'relayed', 'relayed_udp']
    : ['accepted', 'accepted_udp'];
}

/** One move's rules for one address family. The MAC addresses are in hex. */
export interface RuleContext extends Pick<GateRelay, 'step' | 'drains' | 'mac' | 'peerMac'> {
  returns?: true;
  ip: IpFamily;
  nameOf: (set: FlowSet) => string;
}

const accept: Rule = [{ do: 'accept' }];

const toPeer = ({ mac, peerMac }: RuleContext, how: 'fwd' | 'dup'): Rule => [
  ...writeMac('destination', peerMac),
  ...writeMac('source', mac),
  meta(NFT_META_KEY.inIndex),
  { do: how },
];
const forward = (context: RuleContext, mark: Rule = []): Rule => [{ do: 'count' }, ...mark, ...toPeer(context, 'fwd')];
const share = (context: RuleContext): Rule => [
  ...toPeer(context, 'dup'),
  ...writeMac('destination', context.mac),
  ...accept,
];
const fromPeer = ({ peerMac }: RuleContext): Rule => [...ofEthernet, field.sourceMac, equal(peerMac)];

const record = ({ ip, nameOf }: RuleContext, set: RecordedSet, flow = ip.flow): Rule => [
  ...flow,
  { do: 'remember', set: nameOf(set), forMs: FLOW_SET_TIMEOUTS_MS[set] },
];
const recordAnd = (context: RuleContext, match: Rule, set: RecordedSet, decision: Rule): Rule[] => [
  [...match, ...record(context, set)],
  [...match, ...decision],
];

function matchesOf({ ip, nameOf }: RuleContext): { tcp: Rule; udp: Rule; flowIn: (set: FlowSet) => Rule } {
  const [tcp, udp] = [ofTcp, ofUdp].map((protocol) => [...ip.inNetdev, ...protocol]) as [Rule, Rule];
  return { tcp, udp, flowIn: (set) => [...(set.endsWith('_udp') ? udp : tcp), ...ip.flow, isIn(nameOf(set))] };
}

const ifIpv6 = ({ ip }: RuleContext, type: string): Rule[] =>
  ip === IPV6 ? [[...ip.inNetdev, ...ofIcmp6Type(type)]] : [];

/** Either node may have the connection that an error is about, or may have asked for a neighbor advertisement. */
function messagesForBoth(context: RuleContext): { match: Rule; mark: RelayMark }[] {
  const { ip } = context;
  return [
    { match: [...ip.inNetdev, ...ip.tooBig], mark: ttlMark(ip) },
    ...ifIpv6(context, ICMP6_TYPE.advertisement).map((match) => ({ match, mark: ADVERTISEMENT_MARK })),
  ];
}

function markedMatches(context: RuleContext): Rule[] {
  return [
    [...context.ip.inNetdev, ...ttlMark(context.ip).isSet],
    ...ifIpv6(context, ICMP6_TYPE.advertisement).map((match) => [...match, ...ADVERTISEMENT_MARK.isSet]),
  ];
}

function destinationRules(context: RuleContext, tcpSet: RecordedSet, udpSet: RecordedSet): Rule[] {
  const { tcp, udp, flowIn } = matchesOf(context);
  const own = (match: Rule, set: RecordedSet): Rule[] => recordAnd(context, match, set, accept);
  return [
    // The gate, too, recognizes the source node by its MAC address.
    ...markedMatches(context).map((match) => [...match, ...writeMac('source', context.peerMac)]),
    [...fromPeer(context), ...tcp, ...record(context, tcpSet)],
    [...fromPeer(context), ...udp, ...record(context, udpSet)],
    [...fromPeer(context), ...accept],
    ...own(flowIn(tcpSet), tcpSet),
    ...own([...tcp, ...opensConnection], tcpSet),
    [...tcp, ...forward(context)],
    // Only the first fragment has ports, so a flow moves to this node with its first fragmented datagram.
    ...own([...udp, ...context.ip.isFragment], udpSet),
    ...own(flowIn(udpSet), udpSet),
    [...udp, ...forward(context)],
    ...messagesForBoth(context).map(({ match }) => [...match, ...share(context)]),
  ];
}

function sourceRules(context: RuleContext): Rule[] {
  const { tcp, udp, flowIn } = matchesOf(context);
  const markAndForward = forward(context, ttlMark(context.ip).set);
  const relayed = (match: Rule, set: RecordedSet): Rule[] => recordAnd(context, match, set, markAndForward);
  const always = [
    ...markedMatches(context).map((match) => [...match, ...accept]),
    // A neighbor solicitation is not forwarded, because the answer would confirm this node's MAC address to the sender.
    ...ifIpv6(context, ICMP6_TYPE.solicitation).map((match) => [...match, ...drop]),
  ];
  if (!context.drains) {
    return [
      ...always,
      // The destination node passes new UDP flows to this node until it learns that a drain has ended.
      [...udp, ...markAndForward],
      [...fromPeer(context), ...accept],
      ...ifIpv6(context, ICMP6_TYPE.advertisement).map((match) => [
        ...match,
        ...forward(context, ADVERTISEMENT_MARK.set),
      ]),
      [...context.ip.inNetdev, ...markAndForward],
    ];
  }
  const { isSet } = ttlMark(context.ip);
  return [
    // While a move is reversed, both nodes are source nodes for a moment, and each keeps what the other has forwarded.
    [...tcp, ...isSet, ...record(context, 'recent')],
    [...udp, ...isSet, ...record(context, 'kept_udp')],
    ...always,
    ...relayed([...tcp, ...opensConnection], 'relayed'),
    ...relayed(flowIn('relayed'), 'relayed'),
    [...flowIn('kept'), ...accept],
    [...flowIn('recent'), ...accept],
    ...relayed([...udp, ...context.ip.isFragment], 'relayed_udp'),
    ...relayed(flowIn('relayed_udp'), 'relayed_udp'),
    ...recordAnd(context, flowIn('kept_udp'), 'kept_udp', accept),
    [...udp, ...record(context, 'relayed_udp')],
    ...messagesForBoth(context).flatMap(({ match, mark }) => [
      [...fromPeer(context), ...match, ...accept],
      [...match, ...mark.set, ...share(context)],
    ]),
    [...context.ip.inNetdev, ...markAndForward],
  ];
}

/** Returns the rules for the packets that arrive for the move's addresses. */
export function incomingRules(context: RuleContext): Rule[] {
  if (context.step === 'forwarding') return sourceRules(context);
  if (context.step !== 'tracking') return destinationRules(context, 'accepted', 'accepted_udp');
  if (context.returns) return destinationRules(context, 'recent', 'kept_udp');
  const { tcp, udp } = matchesOf(context);
  return [
    [...tcp, ...record(context, 'recent')],
    [...udp, ...record(context, 'kept_udp')],
  ];
}

/** Returns the rules that keep the flows which a draining node opens from the move's addresses, so that it gets the answers. */
export function outgoingRules(context: RuleContext): Rule[] {
  const { ip, nameOf, step } = context;
  const { tcp, udp } = matchesOf(context);
  const hasNotMoved = step === 'forwarding' ? [...ip.reverseFlow, isNotIn(nameOf('relayed_udp'))] : [];
  return [
    [...tcp, ...opensConnection, ...record(context, 'recent', ip.reverseFlow)],
    [...udp, ...hasNotMoved, ...record(context, 'kept_udp', ip.reverseFlow)],
  ];
}
