/**
 * Controls the kernel's watchdog device (Documentation/watchdog/watchdog-api.rst). Opening the device arms it, and it
 * stays armed if this process dies.
 */

import { closeSync, constants, openSync, writeSync } from 'node:fs';
import type { Cluster } from '../../../src/config/cluster.js';
import type { WatchdogAction } from '../../../src/core/action.js';
import type { Ms } from '../../../src/core/base/time.js';
import { setWatchdogTimeout, watchdogSupport } from '../native/syscalls.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { findWatchdogDefect, readWatchdogTraits } from './watchdog-traits.js';

/** Writing this character before closing the device disarms the watchdog. */
const MAGIC_CLOSE = 'V';

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist; load the watchdog driver or the softdog module',
  EBUSY: 'is in use by another program; check whether RuntimeWatchdogSec is set in systemd',
  ENOTTY: 'is not a watchdog device',
};

type Settings = NonNullable<Cluster['watchdog']>;

export class Watchdog {
  readonly #settings: Settings;
  readonly #onChange: (problem: string | null) => void;
  #fd: number | null = null;
  /** The timeout that the device actually uses, or null if it has not been set yet. */
  #timeoutMs: Ms | null = null;
  /**
   * The reason why the open device would not reset the node, if any. The device is still fed, because closing it may
   * cause a reset.
   */
  #defect: ReturnType<typeof findWatchdogDefect> = null;
  #lastReported: string | null | undefined;

  constructor(settings: Settings, changed: (problem: string | null) => void) {
    this.#settings = settings;
    this.#onChange = changed;
  }

  perform(action: WatchdogAction): void {
    try {
      if (action.kind === 'feed-watchdog') this.#feed(action.until ?? Infinity);
      else this.#disarm();
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      this.#report(REASONS[code] ?? `cannot be used: ${message}`);
    }
  }

  /**
   * Feeds the watchdog unless `until` has passed. Both opening the device and writing to it feed it, so the clock is
   * checked before each.
   */
  #feed(until: Ms): void {
    if (monotonicMs() >= until) return;
    const fd = this.#open();
    if (this.#timeoutMs === null) {
      this.#defect = findWatchdogDefect(readWatchdogTraits(this.#settings.device, { support: watchdogSupport(fd) }));
    }
    if (monotonicMs() >= until) return;
    if (this.#timeoutMs === null) this.#setTimeout(fd);
    else writeSync(fd, '.');
    if (this.#defect) return this.#report(`${this.#defect.text}; ${this.#defect.fix}`);
    this.#report(
      this.#timeoutMs! <= this.#settings.timeoutMs
        ? null
        : `does not support a timeout below ${this.#timeoutMs! / 1000} s`,
    );
  }

  #disarm(): void {
    const fd = this.#open();
    // The timeout is set first because that ioctl fails on anything but a watchdog, so nothing is ever written to
    // another kind of file.
    if (this.#timeoutMs === null) this.#setTimeout(fd);
    writeSync(fd, MAGIC_CLOSE);
    closeSync(fd);
    this.#fd = this.#timeoutMs = null;
  }

  #open(): number {
    return (this.#fd ??= openSync(this.#settings.device, constants.O_WRONLY | constants.O_NONBLOCK));
  }

  #setTimeout(fd: number): void {
    this.#timeoutMs = 1000 * setWatchdogTimeout(fd, this.#settings.timeoutMs / 1000);
  }

  #report(problem: string | null): void {
    if (problem !== this.#lastReported) this.#onChange(problem && `${this.#settings.device} ${problem}`);
    this.#lastReported = problem;
  }
}
