/** Finds out whether another machine has an address. It uses ARP and neighbor discovery, which pass a host's firewall. */

import { setTimeout as sleep } from 'node:timers/promises';
import { AF, openSocket, packetAddress, SOCK } from '../../../drivers/linux/native/socket.js';
import { PacketSocket } from '../../../drivers/linux/sockets/packet-socket.js';
import { linkLocalAddressOfMac } from '../../base/ip.js';
import { prefixContains } from '../../config/values/address.js';
import { arpProbe, arpRequest, decodeArp } from '../../core/wire/arp.js';
import { decodeEthernet, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../core/wire/ethernet.js';
import { decodeNdp, neighborProbeFrame, neighborSolicitationFrame } from '../../core/wire/ndp.js';
import type { HostNic } from '../host.js';

/** The rounds last 2 s, because a wireless device that saves power answers late. */
const ROUNDS = 5;
const ROUND_MS = 400;

/** Some devices ignore a probe without a sender, so an ordinary request follows if this host is in the subnet. */
function requestsFor({ mac, addresses }: HostNic, address: string, to: string | undefined): Uint8Array[] {
  const isIpv6 = address.includes(':');
  const own = addresses.find((it) => it.family === (isIpv6 ? 6 : 4) && prefixContains(it, address))?.address;
  const probe = !isIpv6
    ? arpProbe(mac, address, to)
    : to === undefined
      ? neighborProbeFrame(mac, address)
      : neighborSolicitationFrame(mac, linkLocalAddressOfMac(mac), address, to);
  if (own === undefined) return [probe];
  return [probe, (isIpv6 ? neighborSolicitationFrame : arpRequest)(mac, own, address, to)];
}

/** Returns the MAC address of the frame's sender if the frame shows that it has the address. */
function claimantIn(bytes: Uint8Array, address: string): string | null {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') return null;
  if (frame.etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(frame.payload);
    return typeof arp !== 'string' && arp.spa === address ? arp.sha : null;
  }
  const ndp = decodeNdp(frame.payload);
  const isClaim = typeof ndp !== 'string' && ndp.type === 'neighbour-advertisement' && ndp.target === address;
  return isClaim ? frame.source : null;
}

/**
 * Returns the MAC address that answers for the address on this interface, or null. Throws without CAP_NET_RAW. The host
 * must answer by unicast too, because a switch with ARP suppression answers broadcasts even for a dead one.
 */
export async function findAddressOwner(nic: HostNic, address: string): Promise<string | null> {
  const mac = await ask(nic, address);
  // A MAC address that this interface has too cannot be asked by unicast.
  return mac === null || mac === nic.mac ? mac : ask(nic, address, mac);
}

async function ask(nic: HostNic, address: string, to?: string): Promise<string | null> {
  const etherType = address.includes(':') ? ETHERTYPE_IPV6 : ETHERTYPE_ARP;
  let owner: string | null = null;
  const onFrame = (ifindex: number, bytes: Uint8Array): void => {
    if (ifindex === nic.ifindex) owner ??= claimantIn(bytes, address);
  };
  const listener = new PacketSocket({ etherType, frameBytes: 256 }, onFrame, () => undefined);
  const sender = openSocket(AF.packet, SOCK.raw, 0);
  try {
    for (let round = 0; round < ROUNDS && owner === null; round++) {
      for (const frame of requestsFor(nic, address, to)) sender.send(frame, packetAddress(nic.ifindex, etherType));
      // The socket receives all IPv6 traffic of the host, which must not crowd out the answer.
      for (const end = performance.now() + ROUND_MS; performance.now() < end; listener.drain()) await sleep(5);
    }
    return owner;
  } finally {
    sender.close();
    listener.close();
  }
}
