/**
 * The entry point of the HTTP process, `baton-http`. It starts without privileges (drivers/keeper/confine.c), opens the
 * port, and relays requests to the companion process. It never receives the cluster key or the configuration, and reads
 * no files.
 */

import type { Server } from 'node:http';
import type { Server as SecureServer } from 'node:https';
import { Socket } from 'node:net';
import {
  receiveMessages,
  sendMessage,
  type CompanionMessage,
  type ListenSettings,
  type TlsCredentials,
} from './channel.js';
import { startConsoleServer } from './listener.js';
import { RequestRelay } from './relay.js';

const channel = new Socket({ fd: 3 });
let server: Server | undefined;
let relay: RequestRelay | undefined;

async function listen(settings: ListenSettings): Promise<void> {
  server = await startConsoleServer(settings);
  relay = new RequestRelay(server, channel, settings.assets);
}

function renewCertificate(tls: TlsCredentials): void {
  try {
    (server as SecureServer).setSecureContext(tls);
  } catch {
    // The files may be in the middle of a renewal, so keep using the certificate that was loaded before.
  }
}

process.title = 'baton-http';
// Ctrl+C reaches the whole process group. SIGUSR1 would let other processes of the same user start the debugger.
for (const signal of ['SIGINT', 'SIGHUP', 'SIGUSR1']) process.on(signal, () => undefined);
channel.once('close', () => process.exit());
receiveMessages<CompanionMessage>(channel, Infinity, (message) => {
  if (message.type === 'listen') {
    listen(message.settings).then(
      () => sendMessage(channel, { type: 'listening' }),
      (error: Error) => sendMessage(channel, { type: 'failed', reason: error.message }),
    );
  } else if (message.type === 'renew') {
    renewCertificate(message.tls);
  } else {
    relay?.respond(message);
  }
});
