/**
 * Asks a ping target by ARP request or neighbor solicitation. A NIC that has an address of the target's family is a holder,
 * and adds such requests to its pings once a ping is lost. Any other NIC sends only those. In IPv4 it has no sender
 * address, and chooses among three:
 *
 *   none       0.0.0.0, only directly after the target has answered a holder, because it cannot be testing its address then
 *   borrowed   the holder's address, while the target does not answer the holder. The request goes to the target alone, and
 *              if it is answered, the holder corrects the target's ARP cache at once.
 *   unowned    an address that no host has, if there is none to borrow or the target's MAC address is unknown
 */

import { ipFamily, isLinkLocal, samePrefix, UNSPECIFIED_V4 } from '../../../base/ip.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Address } from '../../input.js';
import { arpRequest } from '../../wire/arp.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import { bridgesSeveralConfiguredNets } from '../poller/bridged.js';
import type { HealthContext } from '../state.js';
import { isDormant, isTargetAnswering } from './contact.js';
import { recordSentRequest } from './sent-request.js';
import { buildTargetSolicitation, ownSenderAddress, unownedSenderAddress } from './target-frames.js';
import type { TargetPath } from './target-path.js';
import { admitRequest } from './target-rate.js';
import type { AddresslessRole, RequestPace, RequestSender, TargetProbes } from './target-state.js';

/** A reply proves that the target has its address only for this long, which matters after a stall. */
const FRESH_REPLY_MS: Ms = 100;

/** Follows the NIC's change between holding an address and having none. Returns whether there was one. */
export function updateRole({ env, now }: HealthContext, net: NetState, path: TargetPath): boolean {
  const { nic, target } = path;
  const isHolder = canPing(env, path);
  if (isHolder === (target.probes.role.is === 'holder')) return false;
  // When a NIC loses its address, a target that was already silent continues to count as silent.
  const isSilenceEvidence =
    target.contact.answeredAt === NEVER
      ? nic.verdict.reason === 'unreachable'
      : net.probesPass || !isTargetAnswering(env, target, now);
  target.probes.role = isHolder ? { is: 'holder' } : { is: 'addressless', isSilenceEvidence };
  return true;
}

function canPing(env: NodeEnvironment, { nic, observed, address }: TargetPath): boolean {
  const family = ipFamily(address);
  return observed.addresses.some((it) => it.family === family && isUsableSource(env, nic, it, address));
}

/**
 * Returns whether the address can be the source of an echo request to the target. A reply to an address of another
 * configured network would come through a router, or not at all.
 */
function isUsableSource(
  env: NodeEnvironment,
  nic: NicState,
  { local, prefixLength }: Address,
  target: string,
): boolean {
  if (isLinkLocal(local)) return false;
  return !bridgesSeveralConfiguredNets(env, nic.net) || isLinkLocal(target) || samePrefix(local, target, prefixLength);
}

/** Returns the paths from this node's other NICs on the network to the same target. */
function siblingPaths({ env, state }: HealthContext, of: NicState, address: string): TargetPath[] {
  return state.nets[of.net]!.nics.flatMap((name): TargetPath | [] => {
    const [nic, observed] = [state.nics[name]!, env.host[name]];
    const target = nic.targets[address];
    return nic === of || observed === undefined || target === undefined ? [] : { nic, observed, address, target };
  });
}

/** Returns the path of another NIC that can ping the target, preferably one that gets answers. */
export function holderFor(context: HealthContext, { nic, address }: TargetPath): TargetPath | undefined {
  const { env } = context;
  const holders = siblingPaths(context, nic, address).filter((it) => canPing(env, it));
  const linked = holders.filter((it) => it.nic.link === 'up');
  return linked.find(({ target }) => target.contact.missed === 0 && !isDormant(target)) ?? linked[0] ?? holders[0];
}

/** Returns the MAC address from which the target last answered this node. */
export function macOf({ state }: HealthContext, { nic, address }: TargetPath): string | undefined {
  return state.nets[nic.net]!.targetMacs?.[address];
}

/** Returns the destination of a request, or undefined for a broadcast, which finds a target whose MAC address has changed. */
function destinationOf(context: HealthContext, path: TargetPath): string | undefined {
  const { contact, probes } = path.target;
  const isBroadcast =
    probes.unicast === 'doubted'
      ? isDormant(path.target) && !probes.last?.isBroadcast
      : contact.missed >= 2 || isDormant(path.target);
  return isBroadcast ? undefined : macOf(context, path);
}

/** Returns whether the rate limit applies. A unicast solicitation is no more of a burden than a ping. */
export function isLimited(context: HealthContext, path: TargetPath): boolean {
  return ipFamily(path.address) === 4 || destinationOf(context, path) === undefined;
}

/** Chooses the sender address of an ARP request that does not follow a reply to a holder. */
function chooseSender(context: HealthContext, path: TargetPath): { sender: RequestSender; address: string } {
  const { env } = context;
  const isHolder = path.target.probes.role.is === 'holder';
  // A broadcast from a borrowed address would mislead every host on the network.
  const source = isHolder ? path : macOf(context, path) === undefined ? undefined : holderFor(context, path);
  const address = source && ownSenderAddress(env, source.observed.addresses, path.address);
  if (address === undefined) return { sender: 'unowned', address: unownedSenderAddress(env, path.address) };
  return { sender: isHolder ? 'own' : 'borrowed', address };
}

export function sendProbe(
  context: HealthContext,
  path: TargetPath,
  pace: RequestPace,
  { isAddressProven = false } = {},
): void {
  const { now, out } = context;
  const { nic, observed, address, target } = path;
  if ((pace === 'idle' || isLimited(context, path)) && !admitRequest(nic, pace, now)) return;
  let bytes: Uint8Array;
  let sender: RequestSender = 'own';
  let destination = destinationOf(context, path);
  if (ipFamily(address) === 6) {
    bytes = buildTargetSolicitation(context.env.cluster, observed, address, destination);
  } else {
    const from = isAddressProven ? ({ sender: 'none', address: UNSPECIFIED_V4 } as const) : chooseSender(context, path);
    sender = from.sender;
    if (sender === 'borrowed' || pace === 'repair') destination = macOf(context, path);
    bytes = arpRequest(observed.mac, from.address, address, destination);
  }
  target.probes.last = { at: now, sender, isBroadcast: destination === undefined };
  recordSentRequest(context, path, 'probe');
  out.push({ kind: 'send-frame', nic: nic.nic, bytes, ...(sender === 'none' && { until: now + FRESH_REPLY_MS }) });
}

/** Counts the request that the kernel sends before a ping as this target's turn. */
export function recordKernelProbe(probes: TargetProbes, now: Ms): void {
  probes.last = { ...probes.last, at: now };
}

/** Makes a request wait for the target's next reply to a holder, or discards the waiting one. */
export function setWaitingProbe({ role }: TargetProbes, pace: RequestPace | null): void {
  if (role.is === 'holder') return;
  if (pace === null) delete role.waitingPace;
  else role.waitingPace = pace;
}

export function setFollowsHolder(role: AddresslessRole, follows: boolean): void {
  if (follows) role.followsHolder = true;
  else delete role.followsHolder;
}

/** Learns from any reply which kinds of request the target answers. */
export function learnFromReply(probes: TargetProbes, net: NetState, to: 'echo' | 'probe'): void {
  const { role, last } = probes;
  if (to === 'echo' || !last?.isBroadcast) probes.unicast = 'answered';
  else if (probes.unicast !== undefined) probes.unicast = 'doubted';
  if (to === 'echo') return;
  if (last?.sender === 'unowned') probes.answersUnowned = true;
  else if (role.is === 'addressless' && last?.sender !== 'borrowed') role.isSilenceEvidence = net.probesPass = true;
}

/** Sends the requests of this node's other NICs that must directly follow the target's reply through `nic`. */
export function followUpTargetReply(context: HealthContext, nic: NicState, address: string): void {
  const { env, now } = context;
  const target = nic.targets[address];
  if (target === undefined || nic.nic in env.moving) return;
  const isHolder = target.probes.role.is === 'holder';
  const isProof = isHolder && now - target.contact.askedAt <= FRESH_REPLY_MS;
  const needsRepair = !isHolder && target.probes.last?.sender === 'borrowed';
  if (!isProof && !needsRepair) return;
  for (const path of siblingPaths(context, nic, address)) {
    if (path.nic.link !== 'up' || path.nic.nic in env.moving) continue;
    const { role } = path.target.probes;
    if (role.is === 'holder') {
      if (needsRepair) sendProbe(context, path, 'repair');
    } else if (isProof && role.waitingPace !== undefined) {
      const pace = role.waitingPace;
      delete role.waitingPace;
      sendProbe(context, path, pace, { isAddressProven: true });
    }
  }
}
