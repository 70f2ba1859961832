/**
 * Implements the peer's side of another node's MAC test (`mac-test.ts`), in which it reports which test frames it
 * received.
 */

import { UNSPECIFIED_V4, UNSPECIFIED_V6 } from '../../../base/ip.js';
import type { Ms } from '../../../base/time.js';
import { decodeArp } from '../../wire/arp.js';
import { decodeEthernet, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../wire/ethernet.js';
import { encodeMacTest, type MacTestMessage } from '../../wire/mac-test.js';
import { readMac } from '../../wire/mac.js';
import { decodeNdp } from '../../wire/ndp.js';
import { PART_KIND } from '../../wire/part.js';
import type { TakeoverContext } from '../context.js';
import { floatingMacs } from '../floating/floating-address.js';
import { findNetConfig, netsOfNic } from '../host/own-nets.js';
import { countDroppedInput } from '../state.js';
import type { MacReachabilityTestsState } from './state.js';

/** How long a peer listens before it reports that it received nothing. */
const LISTEN_MS: Ms = 250;
/** How long before the request a test frame may arrive, because it can overtake the request. */
const EARLY_FRAME_MS: Ms = 200;
/** The maximum number of source MACs of probes that are remembered. */
const RECORDED_MACS_MAX = 64;
/** The maximum number of open test requests from all nodes together. */
const LISTENING_MAX = 64;

/** Handles a peer's request to report whether frames from these MACs arrive here. */
export function handleMacTestRequest(context: TakeoverContext, node: string, { token, macs }: MacTestMessage): void {
  const { state, now } = context;
  const { macTests } = state.floating;
  if (macTests.listening.some((x) => x.node === node && x.token === token)) return;
  if (macTests.listening.length >= LISTENING_MAX) return countDroppedInput(state, 'trial-too-many');
  macTests.listening.push({ node, token, macs, endAt: now + LISTEN_MS });
  answerMacTestRequests(context);
}

/**
 * Returns whether the NIC belongs to a network on which the primary NIC's MAC moves with the addresses in a failover
 * (`mac: follow`).
 */
function mayTest(env: TakeoverContext['env'], nic: string): boolean {
  return netsOfNic(env.self, nic).some(({ net }) => findNetConfig(env, net)?.mac === 'follow');
}

/** Returns whether frames on the NIC may be other nodes' MAC tests, or replies to this node's. */
export function mayReceiveMacTests(
  env: TakeoverContext['env'],
  { own }: MacReachabilityTestsState,
  nic: string,
): boolean {
  if (floatingMacs(env.cluster).size > 0 || mayTest(env, nic)) return true;
  for (const _ in own) return true;
  return false;
}

/** Records a received frame if it may be another node's MAC test. */
export function recordMacTestFrame(context: TakeoverContext, nic: string, bytes: Uint8Array): void {
  const { env, state, now } = context;
  const macs = floatingMacs(env.cluster);
  const mayFollow = mayTest(env, nic);
  if ((macs.size === 0 && !mayFollow) || bytes.length < 12) return;
  const mac = readMac(bytes, 6);
  if (!(mayFollow || macs.has(mac)) || !isProbe(bytes)) return;
  const { heardAt } = state.floating.macTests;
  // Keep only recent entries, because probes may come from any host.
  for (const [known, at] of Object.entries(heardAt)) if (now - at > EARLY_FRAME_MS + LISTEN_MS) delete heardAt[known];
  if (mac in heardAt || Object.keys(heardAt).length < RECORDED_MACS_MAX) heardAt[mac] = now;
  answerMacTestRequests(context);
}

/**
 * Returns whether the frame is an ARP or NDP probe. Normal traffic from the MAC does not count as a test, because it
 * may come from the previous owner.
 */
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

/** Answers the test requests that have timed out, or whose MACs have all been received. */
export function answerMacTestRequests(context: TakeoverContext): void {
  const { state, now, peers } = context;
  const { macTests } = state.floating;
  macTests.listening = macTests.listening.filter(({ node, token, macs, endAt }) => {
    const since = endAt - LISTEN_MS - EARLY_FRAME_MS;
    const received = macs.filter((mac) => (macTests.heardAt[mac] ?? -Infinity) >= since);
    if (received.length < macs.length && now < endAt) return true;
    peers.tell(node, { kind: PART_KIND.heard, bytes: encodeMacTest({ token, macs: received }) });
    return false;
  });
}
