/** Answers ARP requests and neighbor solicitations for addresses that are not on the interface that receives them. */

import { AF, openSocket, packetAddress, SOCK } from '../../../drivers/linux/native/socket.js';
import { PacketSocket } from '../../../drivers/linux/sockets/packet-socket.js';
import { multicastMacAddress, solicitedNodeAddress } from '../../base/ip.js';
import { arpReply, decodeArp, gratuitousArpRequest, isGratuitousArp } from '../../core/wire/arp.js';
import { decodeEthernet, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../core/wire/ethernet.js';
import { decodeNdp, neighborAdvertisementReply, unsolicitedAdvertisement } from '../../core/wire/ndp.js';
import { readFileOrNull } from '../host-files.js';
import type { HostNic } from '../host.js';

export interface BridgedAddress {
  address: string;
  /** The interface whose MAC address is given to clients. */
  nic: HostNic;
}

const RECEIVE_EVERY_MS = 2;

const isIpv6 = (address: string): boolean => address.includes(':');
const isRouter = ({ nic }: HostNic): boolean =>
  readFileOrNull(`/proc/sys/net/ipv6/conf/${nic}/forwarding`)?.trim() === '1';

function replyTo(bytes: Uint8Array, mine: readonly BridgedAddress[]): Uint8Array | undefined {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') return undefined;
  if (frame.etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(frame.payload);
    if (typeof arp === 'string' || arp.op !== 'request' || isGratuitousArp(arp)) return undefined;
    const asked = mine.find(({ address }) => address === arp.tpa);
    return asked && arpReply(asked.nic.mac, asked.address, arp.sha, arp.spa);
  }
  const ndp = decodeNdp(frame.payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-solicitation') return undefined;
  const asked = mine.find(({ address }) => address === ndp.target);
  return asked && neighborAdvertisementReply(asked.nic.mac, ndp, frame.source, isRouter(asked.nic));
}

/** Answers for the addresses until `close` is called. `announce` tells the clients each address's MAC address. */
export function startAddressResponder(addresses: readonly BridgedAddress[]): {
  announce: () => void;
  close: () => void;
} {
  const sender = openSocket(AF.packet, SOCK.raw, 0);
  const listeners = [ETHERTYPE_ARP, ETHERTYPE_IPV6].map((etherType) => {
    const onFrame = (ifindex: number, bytes: Uint8Array): void => {
      const reply = replyTo(
        bytes,
        addresses.filter(({ nic }) => nic.ifindex === ifindex),
      );
      if (reply) sender.send(reply, packetAddress(ifindex, etherType));
    };
    return new PacketSocket({ etherType, frameBytes: 256 }, onFrame, () => undefined);
  });
  const announce = (): void => {
    for (const { address, nic } of addresses) {
      const frame = isIpv6(address)
        ? unsolicitedAdvertisement(nic.mac, address, isRouter(nic))
        : gratuitousArpRequest(nic.mac, address);
      sender.send(frame, packetAddress(nic.ifindex, isIpv6(address) ? ETHERTYPE_IPV6 : ETHERTYPE_ARP));
    }
  };
  const timer = setInterval(() => listeners.forEach((listener) => listener.drain()), RECEIVE_EVERY_MS);
  for (const { address, nic } of addresses.filter((one) => isIpv6(one.address))) {
    const group = multicastMacAddress(solicitedNodeAddress(address));
    listeners[1]!.join(nic.ifindex, Buffer.from(group.replaceAll(':', ''), 'hex'));
  }
  const close = (): void => {
    clearInterval(timer);
    for (const socket of [sender, ...listeners]) socket.close();
  };
  return { announce, close };
}
