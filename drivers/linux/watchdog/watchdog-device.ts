/**
 * Controls one of the kernel's watchdog devices (Documentation/watchdog/watchdog-api.rst). Opening the device arms it,
 * and it stays armed if this process dies.
 */

import { closeSync, constants, openSync, writeSync } from 'node:fs';
import type { Ms } from '../../../src/base/time.js';
import { setWatchdogTimeout, watchdogSupport } from '../native/syscalls.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import type { ArmedWatchdogs, WatchdogSettings } from './armed-watchdogs.js';
import { findWatchdogDefect, readWatchdogTraits, type WatchdogTraits } from './watchdog-traits.js';

/** Writing this character before closing the device disarms the watchdog. */
const MAGIC_CLOSE = 'V';

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist; load the watchdog driver or the softdog module',
  EBUSY: 'is in use by another program; check whether RuntimeWatchdogSec is set in systemd',
  ENOTTY: 'is not a watchdog device',
};

/** `problem` says why the device would not reset the node. It is null if it would. */
export type FeedResult = { is: 'too-late' } | { is: 'tried'; problem: string | null };

export class WatchdogDevice {
  readonly #settings: WatchdogSettings;
  readonly #armed: ArmedWatchdogs;
  #fd: number | null = null;
  /** It is null until the timeout has been set. `timeoutMs` is the one that the device actually uses. */
  #known: { timeoutMs: Ms; traits: WatchdogTraits } | null = null;
  /** Feeds a device that is no longer needed, but cannot be disarmed. */
  #idleFeeding: NodeJS.Timeout | undefined;

  constructor(settings: WatchdogSettings, armed: ArmedWatchdogs) {
    this.#settings = settings;
    this.#armed = armed;
  }

  /**
   * Feeds the watchdog unless `until` has passed. Both opening the device and writing to it feed it, so the clock is
   * checked before each. A defective device is fed too, because closing it may cause a reset.
   */
  feed(until: Ms): FeedResult {
    clearInterval(this.#idleFeeding);
    return this.#tryToFeed(until);
  }

  /** Stops the timer if baton has armed it. With `nowayout` it never stops, and is fed until this process exits. */
  disarm(): void {
    if (!this.#armed.has(this.#settings.device)) return;
    // This opens an earlier daemon's device, and proves that it is a watchdog before anything is written to it.
    this.feed(Infinity);
    if (this.#known?.traits.isNowayout) {
      this.#idleFeeding = setInterval(() => this.#tryToFeed(Infinity), this.#known.timeoutMs / 4).unref();
      return;
    }
    if (this.#fd !== null) {
      try {
        if (this.#known !== null) writeSync(this.#fd, MAGIC_CLOSE);
      } catch {
        // The device has gone, or its driver has failed. Closing it is all that is left to do.
      }
      closeSync(this.#fd);
    }
    this.#fd = this.#known = null;
    this.#armed.remove(this.#settings.device);
  }

  #tryToFeed(until: Ms): FeedResult {
    const { device, timeoutMs } = this.#settings;
    try {
      const fd = this.#fd ?? this.#open(until);
      if (fd === null) return { is: 'too-late' };
      const traits = this.#known?.traits ?? readWatchdogTraits(device, { support: watchdogSupport(fd) });
      if (monotonicMs() >= until) return { is: 'too-late' };
      if (this.#known === null) this.#known = { timeoutMs: 1000 * setWatchdogTimeout(fd, timeoutMs / 1000), traits };
      else writeSync(fd, '.');
      const defect = findWatchdogDefect(traits);
      if (defect) return { is: 'tried', problem: `${device} ${defect.text}; ${defect.fix}` };
      const tooLong = `${device} does not support a timeout below ${this.#known.timeoutMs / 1000} s`;
      return { is: 'tried', problem: this.#known.timeoutMs <= timeoutMs ? null : tooLong };
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      return { is: 'tried', problem: `${device} ${REASONS[code] ?? `cannot be used: ${message}`}` };
    }
  }

  /** The record comes first, so that the next daemon knows of the device even if this one is killed now. */
  #open(until: Ms): number | null {
    const { device } = this.#settings;
    const wasArmed = this.#armed.has(device);
    this.#armed.add(this.#settings);
    try {
      if (monotonicMs() < until) this.#fd = openSync(device, constants.O_WRONLY | constants.O_NONBLOCK);
      return this.#fd;
    } finally {
      if (this.#fd === null && !wasArmed) this.#armed.remove(device);
    }
  }
}
