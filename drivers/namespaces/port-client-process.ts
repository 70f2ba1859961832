/** `node port-client-process.js ADDRESS PORT...` connects to each pair of an address and a TCP port twice a second. */
import { connect } from 'node:net';

const TRY_EVERY_MS = 500;
const words = process.argv.slice(2);

function tryPorts(): void {
  for (let at = 0; at < words.length; at += 2) {
    const socket = connect({ host: words[at]!, port: Number(words[at + 1]), timeout: TRY_EVERY_MS });
    socket.on('connect', () => socket.end());
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => socket.destroy());
  }
}

setInterval(tryPorts, TRY_EVERY_MS);
