/**
 * The entry point of the HTTP process, `baton-http`. It opens the port, gives up root, and relays requests to the
 * companion process. It never receives the cluster key or the configuration, and reads no files once it has started.
 */
import type { Server } from 'node:http';
import type { Server as SecureServer } from 'node:https';
import { connect, Socket } from 'node:net';
import {
  receiveMessages,
  sendMessage,
  type CompanionMessage,
  type ListenSettings,
  type TlsCredentials,
} from './channel.js';
import { startConsoleServer } from './listener.js';
import { RequestRelay } from './relay.js';

/** The user and group ID of `nobody`. A number also works on hosts without a user database. */
const NOBODY = 65534;

const [, , socketPath] = process.argv;
const channel = socketPath === undefined ? new Socket({ fd: 3 }) : connect(socketPath);
let server: Server | undefined;
let relay: RequestRelay | undefined;

/** Switches to `nobody`, which clears the remaining capabilities. Monitoring must go on where that is impossible. */
function giveUpRoot(): void {
  if (process.getuid!() !== 0) return;
  try {
    process.setgroups!([]);
    process.setgid!(NOBODY);
    process.setuid!(NOBODY);
  } catch (error) {
    process.stderr.write(
      `baton-http: warning: the web console is served as root, because the process cannot switch to user ${NOBODY} (${(error as Error).message}). Give batond CAP_SETUID and CAP_SETGID, or run it under systemd.\n`,
    );
  }
}

async function listen(settings: ListenSettings): Promise<void> {
  server = await startConsoleServer(settings);
  // No connection is accepted before the event loop runs again.
  giveUpRoot();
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
  if (message.type === 'listen')
    listen(message.settings).then(
      () => sendMessage(channel, { type: 'listening' }),
      (error: Error) => sendMessage(channel, { type: 'failed', reason: error.message }),
    );
  else if (message.type === 'renew') renewCertificate(message.tls);
  else relay?.respond(message);
});
