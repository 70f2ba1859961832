/** Reports the daemon's state to systemd with the sd_notify(3) protocol, over the socket in NOTIFY_SOCKET. */

import { AF, openSocket, SOCK } from '../../../drivers/linux/native/socket.js';
import { writeU16 } from '../../../drivers/linux/netlink/host-order.js';
import type { Ms } from '../../base/time.js';

/**
 * The delay before exiting after a failed start, which slows down systemd's retries. Such a delay would be too long
 * after a crash, but whatever keeps batond from starting lasts at least several seconds anyway.
 */
const STARTUP_FAILURE_DELAY_MS: Ms = 5000;

/**
 * Waits before the daemon exits after a failed start. The systemd unit restarts batond immediately, because leases are
 * short, so without this wait there would be five attempts per second. It does nothing if systemd did not start this
 * process.
 */
export async function delayBeforeFailedExit(why: string): Promise<void> {
  if (!isSystemdService()) return;
  notifySystemd(`STATUS=${why}`);
  await new Promise((resolve) => setTimeout(resolve, STARTUP_FAILURE_DELAY_MS));
}

export function isSystemdService(): boolean {
  return (process.env['NOTIFY_SOCKET'] ?? '') !== '';
}

/**
 * Sends `state` to systemd, as lines such as `READY=1`, `STOPPING=1` or `STATUS=…`. It does nothing if systemd did not
 * start this process.
 */
export function notifySystemd(state: string): void {
  const path = process.env['NOTIFY_SOCKET'];
  if (path === undefined || path === '') return;
  const address = Buffer.alloc(2 + 108);
  writeU16(address, AF.unix, 0);
  // A leading @ represents the zero byte of the abstract socket namespace (unix(7)).
  const length = address.write(path, 2, 'utf8');
  if (path.startsWith('@')) address[2] = 0;
  const socket = openSocket(AF.unix, SOCK.datagram, 0);
  socket.send(Buffer.from(state), address.subarray(0, 2 + length + (path.startsWith('@') ? 0 : 1)));
  socket.close();
}

/**
 * Pings systemd's watchdog (sd_watchdog_enabled(3)) from this thread twice per watchdog period, if the watchdog is
 * enabled. Returns a function that stops the pings.
 */
export function startSystemdWatchdog(): () => void {
  const { WATCHDOG_USEC: within, WATCHDOG_PID: pid } = process.env;
  if (!(Number(within) > 0) || (pid !== undefined && Number(pid) !== process.pid)) return () => undefined;
  const feed = (): void => {
    try {
      notifySystemd('WATCHDOG=1');
    } catch {
      // No file descriptor was available, so this watchdog ping is skipped. The next one still reaches systemd in time.
    }
  };
  const timer = setInterval(feed, Number(within) / 2000).unref();
  return () => clearInterval(timer);
}
