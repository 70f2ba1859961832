/**
 * Implements the peer's side of `verification.ts`. On request, it probes the network for the given addresses without
 * changing any neighbor cache, and reports to the owner which MACs answered.
 */

import type { Ms } from '../../../base/time.js';
import { encodeProbeResult, type AddressProbeRequest } from '../../wire/address-probe.js';
import { arpProbe } from '../../wire/arp.js';
import { neighborProbeFrame } from '../../wire/ndp.js';
import { PART_KIND } from '../../wire/part.js';
import type { TakeoverContext } from '../context.js';
import { findFloatingAddress } from '../floating/floating-address.js';
import { activeNicForNet, findNetConfig } from '../host/own-nets.js';
import { countDroppedInput } from '../state.js';
import { type AddressClaim, ownMacs } from './claim.js';
import type { AddressProbesForPeersState } from './state.js';

/** How long to wait for replies to a probe, which arrive within one network round trip. */
const ANSWERS_WITHIN: Ms = 100;
/** How long to keep waiting after every address has answered, in case a second host also answers. */
const SECOND_WITHIN: Ms = 5;
/** The maximum number of open probe requests from all nodes together. A healthy cluster never needs more. */
const OPEN_PROBES_MAX = 64;

export function startAddressProbeForPeer(
  context: TakeoverContext,
  node: string,
  { token, addresses }: AddressProbeRequest,
): void {
  const { state, now } = context;
  const { peerProbes } = state.floating;
  if (peerProbes.open.length >= OPEN_PROBES_MAX) return countDroppedInput(state, 'inquiry-too-many');
  if (peerProbes.open.some((x) => x.node === node && x.token === token)) return;
  const asked = addresses.filter((address) => probe(context, address));
  if (asked.length > 0) peerProbes.open.push({ node, token, addresses: asked, seen: [], endAt: now + ANSWERS_WITHIN });
}

function probe(context: TakeoverContext, address: string): boolean {
  const { env, state, out } = context;
  const floating = findFloatingAddress(env.cluster, address);
  if (floating === undefined) {
    countDroppedInput(state, 'inquiry-foreign-address');
    return false;
  }
  const nic = activeNicForNet(context, floating.net);
  const seen = nic === null ? undefined : env.host[nic];
  if (nic === null || !seen?.carrier || !isWithinProbeRate(context, floating.net)) return false;
  const { family } = floating.prefix;
  const bytes = family === 4 ? arpProbe(seen.mac, address) : neighborProbeFrame(seen.mac, address);
  out.push({ kind: 'send-frame', nic, bytes });
  return true;
}

/**
 * Returns whether the network's rate limit allows another probe. A switch with ARP inspection disables a port that
 * sends too many.
 */
export function isWithinProbeRate({ env, state, now }: TakeoverContext, net: string): boolean {
  const rate = findNetConfig(env, net)?.announceRate;
  if (rate === undefined) return true;
  const most = Math.max(1, Math.floor(rate));
  const probedAt = (state.floating.peerProbes.probedAt[net] ?? []).filter((at) => now - at < (most / rate) * 1000);
  const isFree = probedAt.length < most;
  if (isFree) probedAt.push(now);
  else countDroppedInput(state, 'inquiry-rate');
  state.floating.peerProbes.probedAt[net] = probedAt;
  return isFree;
}

/** Records an address claim if it may be the reply to an open probe. */
export function recordProbeReply({ state, now }: TakeoverContext, { address, mac, answers }: AddressClaim): void {
  if (!answers) return;
  for (const pending of state.floating.peerProbes.open) {
    if (!pending.addresses.includes(address)) continue;
    if (pending.seen.some((x) => x.address === address && x.mac === mac)) continue;
    pending.seen.push({ address, mac });
    const answered = new Set(pending.seen.map((x) => x.address));
    if (answered.size === pending.addresses.length) pending.endAt = Math.min(pending.endAt, now + SECOND_WITHIN);
  }
}

export function finishAddressProbesForPeers(context: TakeoverContext): void {
  const { state, now, peers } = context;
  const { peerProbes } = state.floating;
  for (const { node, token, seen } of peerProbes.open.filter(({ endAt }) => endAt <= now)) {
    peers.tell(node, {
      kind: PART_KIND.probeResult,
      bytes: encodeProbeResult({ token, macs: ownMacs(context), seen }),
    });
  }
  peerProbes.open = peerProbes.open.filter(({ endAt }) => endAt > now);
}

export function peerProbeDeadline({ open }: AddressProbesForPeersState): Ms {
  return open.reduce((at, { endAt }) => Math.min(at, endAt), Infinity);
}
