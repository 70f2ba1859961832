/** This node as a peer in the test of another node's MAC (`mac-test.ts`): it tells which test frames it heard. */
import { decodeArp } from '../../frame/arp.js';
import { decodeEthernet, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../frame/ethernet.js';
import { UNSPECIFIED_V4, UNSPECIFIED_V6 } from '../../frame/ip.js';
import { readMac } from '../../frame/mac.js';
import { decodeNdp } from '../../frame/ndp.js';
import { PART } from '../../frame/part.js';
import { encodeMacTest, type MacTest as TestWords } from '../../frame/mac-test.js';
import type { Ms } from '../../input.js';
import type { Context } from '../context.js';
import { floatingMacs } from '../floating-address.js';
import { netOf, netsOfNic } from '../own-nets.js';
import { drop } from '../state.js';
import type { MacTestState } from './state.js';

/** So long a peer listens before it says that it heard nothing. */
const LISTENS: Ms = 250;
/** A frame may overtake the question about it. */
const HEARD_BEFORE: Ms = 200;
/** MACs of probes that are kept in mind. */
const HEARD_MAX = 64;
/** Of all askers together. */
const LISTENING_MAX = 64;

/** A peer asks whether frames under these MACs are heard here. */
export function beginListening(context: Context, node: string, { token, macs }: TestWords): void {
  const { state, now } = context;
  const { macTests } = state.floating;
  if (macTests.listening.some((x) => x.node === node && x.token === token)) return;
  if (macTests.listening.length >= LISTENING_MAX) return drop(state, 'trial-too-many');
  macTests.listening.push({ node, token, macs, endAt: now + LISTENS });
  endListening(context);
}

/** May a MAC move along with the addresses of a net that this NIC belongs to? */
function mayTest(world: Context['world'], nic: string): boolean {
  return netsOfNic(world.self, nic).some(({ net }) => netOf(world, net)?.mac === 'follow');
}

/** May frames that come in there be tests, or answers to own ones? */
export function awaitsTests(world: Context['world'], { own }: MacTestState, nic: string): boolean {
  if (floatingMacs(world.cluster).size > 0 || mayTest(world, nic)) return true;
  for (const _ in own) return true;
  return false;
}

/** A frame came in: a test of another node's? */
export function noteTest(context: Context, nic: string, bytes: Uint8Array): void {
  const { world, state, now } = context;
  const macs = floatingMacs(world.cluster);
  const mayFollow = mayTest(world, nic);
  if ((macs.size === 0 && !mayFollow) || bytes.length < 12) return;
  const mac = readMac(bytes, 6);
  if (!(mayFollow || macs.has(mac)) || !isProbe(bytes)) return;
  const { heardAt } = state.floating.macTests;
  // Whoever probes may be anybody: only the newest are of use.
  for (const [known, at] of Object.entries(heardAt)) if (now - at > HEARD_BEFORE + LISTENS) delete heardAt[known];
  if (mac in heardAt || Object.keys(heardAt).length < HEARD_MAX) heardAt[mac] = now;
  endListening(context);
}

/** What a holder sends in service is no test: it may be the one before. */
function isProbe(bytes: Uint8Array): boolean {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') return false;
  if (frame.etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(frame.payload);
    return typeof arp !== 'string' && arp.op === 'request' && arp.spa === UNSPECIFIED_V4;
  }
  if (frame.etherType !== ETHERTYPE_IPV6) return false;
  const ndp = decodeNdp(frame.payload);
  return typeof ndp !== 'string' && ndp.type === 'neighbour-solicitation' && ndp.source === UNSPECIFIED_V6;
}

/** Answers those whose time is over, or of whom all was heard. */
export function endListening(context: Context): void {
  const { state, now, peers } = context;
  const { macTests } = state.floating;
  macTests.listening = macTests.listening.filter(({ node, token, macs, endAt }) => {
    const since = endAt - LISTENS - HEARD_BEFORE;
    const heard = macs.filter((mac) => (macTests.heardAt[mac] ?? -Infinity) >= since);
    if (heard.length < macs.length && now < endAt) return true;
    peers.tell(node, { kind: PART.heard, bytes: encodeMacTest({ token, macs: heard }) });
    return false;
  });
}
