/** Tells systemd the state of the daemon, by the protocol of sd_notify(3) over the socket in NOTIFY_SOCKET. */
import { writeU16 } from '../../drivers/linux/netlink/host-order.js';
import { AF, openSocket, SOCK } from '../../drivers/linux/socket.js';
import type { Ms } from '../input.js';

/**
 * Longer than a crash may take, which the next start has to undo: what keeps batond from starting is there for seconds at
 * least.
 */
const REST_MS: Ms = 5000;

/**
 * The unit starts a daemon that ended anew at once, for a lease is short: one that could not begin rests first, so that it is not
 * five tries a second. Does nothing when systemd did not start this process.
 */
export async function restBeforeEnd(why: string): Promise<void> {
  if (!isService()) return;
  tellService(`STATUS=${why}`);
  await new Promise((resolve) => setTimeout(resolve, REST_MS));
}

export function isService(): boolean {
  return (process.env['NOTIFY_SOCKET'] ?? '') !== '';
}

/** Does nothing when systemd did not start this process. `state`: `READY=1`, `STOPPING=1`, `STATUS=…`, lines. */
export function tellService(state: string): void {
  const path = process.env['NOTIFY_SOCKET'];
  if (path === undefined || path === '') return;
  const address = Buffer.alloc(2 + 108);
  writeU16(address, AF.unix, 0);
  // A leading @ stands for the zero byte of the abstract namespace, unix(7).
  const length = address.write(path, 2, 'utf8');
  if (path.startsWith('@')) address[2] = 0;
  const socket = openSocket(AF.unix, SOCK.datagram, 0);
  socket.send(Buffer.from(state), address.subarray(0, 2 + length + (path.startsWith('@') ? 0 : 1)));
  socket.close();
}

/**
 * Tells systemd's watchdog (sd_watchdog_enabled(3)) that this thread is well, twice in its time. Does nothing where none waits.
 * Returns what ends it.
 */
export function feedWatchdog(): () => void {
  const { WATCHDOG_USEC: within, WATCHDOG_PID: pid } = process.env;
  if (!(Number(within) > 0) || (pid !== undefined && Number(pid) !== process.pid)) return () => undefined;
  const feed = (): void => {
    try {
      tellService('WATCHDOG=1');
    } catch {
      // For want of a descriptor; the next one will do.
    }
  };
  const timer = setInterval(feed, Number(within) / 2000).unref();
  return () => clearInterval(timer);
}
