/** The thread `baton-serial`, which reads and writes the serial line. Opening or closing the device may block for seconds. */

import { parentPort, workerData } from 'node:worker_threads';
import { setThreadName } from '../native/syscalls.js';
import { SerialLine } from './line.js';
import type { MessageFromSerialThread, SerialLineConfig, MessageToSerialThread } from './serial-port.js';

if (parentPort) {
  const port = parentPort;
  setThreadName('baton-serial');
  const line = new SerialLine(workerData as SerialLineConfig, (event: MessageFromSerialThread) =>
    port.postMessage(event),
  );
  port.on('message', (message: MessageToSerialThread) => {
    if (message.kind === 'settle') {
      port.postMessage({ kind: 'settled', id: message.id } satisfies MessageFromSerialThread);
    } else {
      line.send(message.bytes);
    }
  });
}
