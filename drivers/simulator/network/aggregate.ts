import { isMulticastMac } from '../../../src/core/wire/mac.js';
import type { Frame } from '../wire.js';

const lastOctet = (mac: string): number => parseInt(mac.slice(-2), 16);

/**
 * Chooses the member of an aggregate for a frame. Hash 0 is the bonding driver's `layer2`. Every other number is another hash,
 * which also tells the kinds of traffic between two hosts apart, as `layer3+4` does.
 */
export function chooseMember<Member>(members: readonly Member[], frame: Frame, hash: number): Member | undefined {
  const layer2 = lastOctet(frame.source) ^ lastOctet(frame.destination) ^ frame.etherType;
  return members[(hash === 0 ? layer2 : layer2 ^ hashFlow(frame, hash)) % members.length];
}

/** The addresses of multicast groups count only in `layer2`, so that neighboring ones still reach different members. */
function hashFlow({ source, destination, etherType, packet, datagram }: Frame, hash: number): number {
  const kind = packet?.what ?? datagram?.port ?? etherType;
  let sum = hash;
  for (const character of `${hash} ${source} ${isMulticastMac(destination) ? '' : destination} ${kind}`) {
    sum = Math.imul(sum ^ character.charCodeAt(0), 0x9e3779b1) >>> 3;
  }
  return sum >>> 16;
}
