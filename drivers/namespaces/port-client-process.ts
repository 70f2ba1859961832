/**
 * `node port-client-process.js ADDRESS PORT...` connects to each pair of an address and a TCP port twice a second. It prints the
 * result of each attempt as a line of JSON.
 */

import { connect } from 'node:net';
import { PORT_ATTEMPT_EVERY_MS } from '../lab.js';

export interface PortAttemptLine {
  address: string;
  port: number;
  /** The host's monotonic time at which the attempt began, in milliseconds. */
  at: number;
  isAnswered: boolean;
}

const words = process.argv.slice(2);

function tryPort(address: string, port: number): void {
  const socket = connect({ host: address, port });
  const at = Number(process.hrtime.bigint()) / 1e6;
  let isAnswered: boolean | undefined;
  const conclude = (result: boolean): void => {
    if (isAnswered !== undefined) return;
    isAnswered = result;
    console.log(JSON.stringify({ address, port, at, isAnswered } satisfies PortAttemptLine));
  };
  socket.on('connect', () => {
    conclude(true);
    socket.resume().end();
  });
  socket.on('error', () => conclude(false));
  // Timers run before socket events, so an answer that arrived while this process was stalled gets one more turn.
  setTimeout(() => {
    setImmediate(() => {
      conclude(false);
      socket.destroy();
    });
  }, PORT_ATTEMPT_EVERY_MS);
}

setInterval(() => {
  for (let i = 0; i < words.length; i += 2) tryPort(words[i]!, Number(words[i + 1]));
}, PORT_ATTEMPT_EVERY_MS);
