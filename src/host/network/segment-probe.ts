/**
 * Finds out which of this host's NICs are on the same layer 2 network. Each NIC sends a few broadcast frames while all
 * of them listen.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { AF, openSocket, packetAddress, SOCK } from '../../../drivers/linux/native/socket.js';
import { PacketSocket } from '../../../drivers/linux/sockets/packet-socket.js';
import { encodeEthernet, ETHERNET_HEADER_LENGTH } from '../../core/wire/ethernet.js';
import type { HostNic } from '../host.js';

/**
 * The probes use Local Experimental EtherType 2 (IEEE 802-2014, 9.2.3), so that no batond mistakes them for poll
 * frames.
 */
const ETHERTYPE = 0x88b6;
const MARK_BYTES = 16;
const ROUNDS = 5;
const ROUND_MS = 100;

/** Returns pairs of a sending NIC and a NIC that received its frame. Throws `ErrnoException` without CAP_NET_RAW. */
export async function probeLayer2Connectivity(nics: readonly HostNic[]): Promise<[string, string][]> {
  const marked = nics.map((nic) => ({ ...nic, mark: randomBytes(MARK_BYTES) }));
  const pairs: [string, string][] = [];
  const onFrame = (ifindex: number, frame: Uint8Array): void => {
    const mark = frame.subarray(ETHERNET_HEADER_LENGTH, ETHERNET_HEADER_LENGTH + MARK_BYTES);
    const [from, to] = [marked.find((it) => it.mark.equals(mark)), marked.find((it) => it.ifindex === ifindex)];
    if (from && to) pairs.push([from.nic, to.nic]);
  };
  const listener = new PacketSocket({ etherType: ETHERTYPE, frameBytes: 128 }, onFrame, () => undefined);
  const sender = openSocket(AF.packet, SOCK.raw, 0);
  for (let round = 0; round < ROUNDS; round++) {
    for (const { ifindex, mac, mark } of marked) {
      const frame = { destination: 'ff:ff:ff:ff:ff:ff', source: mac, etherType: ETHERTYPE, payload: mark };
      sender.send(encodeEthernet(frame), packetAddress(ifindex, ETHERTYPE));
    }
    await sleep(ROUND_MS);
    listener.drain();
  }
  sender.close();
  listener.close();
  return pairs;
}
