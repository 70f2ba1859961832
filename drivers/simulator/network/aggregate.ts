import type { Frame } from '../wire.js';

const lastOctet = (mac: string): number => parseInt(mac.slice(-2), 16);

/** Chooses the member of an aggregate for a frame, with the bonding driver's `layer2` hash. */
export function chooseMember<Member>(members: readonly Member[], frame: Frame): Member | undefined {
  return members[(lastOctet(frame.source) ^ lastOctet(frame.destination) ^ frame.etherType) % members.length];
}
