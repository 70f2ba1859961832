/**
 * Returns whether the takeover stage needs a received frame, because it may test whether the network accepts a moved
 * MAC, or claims a virtual IP or one of this node's own for some MAC.
 */
import type { Cluster } from '../../../config/cluster.js';
import { isArpProbeFrame, isArpReplyFrame } from '../../wire/arp.js';
import { ETHERTYPE_ARP, ETHERTYPE_POLL, readEtherType } from '../../wire/ethernet.js';
import type { NodeEnvironment } from '../../environment.js';
import { parseAddressClaim, isOwnMac } from './claim.js';
import { floatingAddresses, floatingMacs } from '../floating/floating-address.js';
import { findFloatingAddressOn } from '../floating/floating-interfaces.js';
import { mayReceiveMacTests } from '../mac/test-listener.js';
import { activeNicForNet } from '../host/own-nets.js';
import type { TakeoverState } from '../state.js';
import { netsByOwnAddress } from '../switch/own-addresses.js';

export function isRelevantFrame(env: NodeEnvironment, state: TakeoverState, nic: string, bytes: Uint8Array): boolean {
  const { macTests, peerProbes } = state.floating;
  const etherType = readEtherType(bytes);
  if (etherType === ETHERTYPE_POLL) return false;
  if (mayReceiveMacTests(env, macTests, nic)) return true;
  if (etherType === ETHERTYPE_ARP && isArpProbeFrame(bytes)) return false;
  if (peerProbes.open.length > 0) return true;
  const claim = parseAddressClaim(bytes);
  if (claim !== null && netsByOwnAddress(env.self).has(claim.address)) return !isOwnMac({ env, state }, claim.mac);
  const floating = claim === null ? undefined : findFloatingAddressOn(env, nic, claim.address);
  if (floating !== undefined && state.floating.firstClaims?.probes[floating.package]) return true;
  if (claim === null || floating === undefined || env.jobs[floating.package]?.state !== 'running') return false;
  // Ignore this node's own announcements on its other NICs, which receive hundreds at once after a failover.
  return nic === activeNicForNet({ env, state }, floating.net) || !isOwnMac({ env, state }, claim.mac);
}

/** Which ARP frames a driver passes to the state machine. Each level includes the ones before it. */
export type ArpFilterLevel = 'replies' | 'claims' | 'probes';

/**
 * Returns which ARP frames the configuration needs. Most ARP traffic is other hosts' requests, and each delivered frame
 * costs a step. Requests with a sender address matter only with virtual IPs, and probes only if MACs move and
 * are tested.
 */
export function requiredArpFilterLevel(cluster: Cluster): ArpFilterLevel {
  if (floatingMacs(cluster).size > 0 || cluster.nets.some(({ mac }) => mac === 'follow')) return 'probes';
  return floatingAddresses(cluster).length > 0 ? 'claims' : 'replies';
}

/** Returns whether an Ethernet frame that contains ARP passes the filter level. */
export function passesArpFilter(level: ArpFilterLevel, frame: Uint8Array): boolean {
  return level === 'probes' || isArpReplyFrame(frame) || (level === 'claims' && !isArpProbeFrame(frame));
}
