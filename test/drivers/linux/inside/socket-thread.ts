/** A worker thread that opens one of each native resource. It then exits by itself, exits on request, or is terminated. */

import { parentPort, workerData } from 'node:worker_threads';
import { startNetlinkRequestThread } from '../../../../drivers/linux/native/request-thread.js';
import { AF, netlinkAddress, openSocket, packetAddress, SOCK } from '../../../../drivers/linux/native/socket.js';
import { openTimer } from '../../../../drivers/linux/native/timer.js';
import { ReceiveBatch } from '../../../../drivers/linux/sockets/receive-batch.js';

const listener = openSocket(AF.netlink, SOCK.raw, 0);
listener.bind(netlinkAddress(0, 1));
new ReceiveBatch(listener, 8, 4096);
listener.start(() => undefined);
const asker = openSocket(AF.netlink, SOCK.raw, 0);
// A request is always in flight, so that the thread ends while one is pending.
const thread = startNetlinkRequestThread(asker, 'requests', () => thread.ask(new Uint8Array(16)));
thread.ask(new Uint8Array(16));
const packets = openSocket(AF.packet, SOCK.raw, 0);
packets.bind(packetAddress(0, 0x88b5));
const timer = openTimer();
timer.start(() => {
  parentPort?.postMessage('ready');
  if (workerData === 'exit') process.exit(0);
});
timer.setTime(5, false);
parentPort?.on('message', () => process.exit(0));
