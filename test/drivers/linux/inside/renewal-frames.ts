/** Records the frames on `lo`, and sends frames there or elsewhere, as the parent asks by IPC messages. */

import { readFileSync } from 'node:fs';
import { etherTypeOf, LOOPBACK_IFINDEX } from '../../../../drivers/linux/gate/packet-rules.js';
import { AF, openSocket, PACKET_TYPE, packetAddress, SO, SOCK, SOL } from '../../../../drivers/linux/native/socket.js';
import { ReceiveBatch } from '../../../../drivers/linux/sockets/receive-batch.js';

/** The frames are in hex. The answer to each request is the list of frames that were recorded since the previous one. */
export interface ToFrames {
  frames: string[];
  mark: number;
  nic?: string;
}
export interface FromFrames {
  recorded: string[];
}

const ALL_PROTOCOLS = 3;
const socket = openSocket(AF.packet, SOCK.raw, 0);
socket.bind(packetAddress(LOOPBACK_IFINDEX, ALL_PROTOCOLS));
const inbox = new ReceiveBatch(socket, 1, 128);

process.on('message', ({ frames, mark, nic = 'lo' }: ToFrames) => {
  const recorded: string[] = [];
  while (socket.receive() === 1) {
    if (inbox.packetType(0) !== PACKET_TYPE.outgoing) recorded.push(Buffer.from(inbox.bytes(0)).toString('hex'));
  }
  const ifindex = Number(readFileSync(`/sys/class/net/${nic}/ifindex`, 'utf8'));
  socket.setOption(SOL.socket, SO.mark, mark);
  for (const frame of frames.map((hex) => Buffer.from(hex, 'hex'))) {
    if (nic !== 'lo') frame.fill(0xff, 0, 6);
    if (socket.send(frame, packetAddress(ifindex, etherTypeOf(frame))) < 0) throw new Error('a frame was not sent');
  }
  // The frames may wait for a kernel thread.
  setTimeout(() => process.send!({ recorded } satisfies FromFrames), 20);
});
process.on('disconnect', () => process.exit(0));
