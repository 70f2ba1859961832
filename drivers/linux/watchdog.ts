/** The kernel's watchdog device (Documentation/watchdog/watchdog-api.rst). To open it arms it, and it stays armed when this process dies. */
import { closeSync, constants, openSync, writeSync } from 'node:fs';
import type { WatchdogAction } from '../../src/action.js';
import type { Cluster } from '../../src/config/cluster.js';
import type { Ms } from '../../src/input.js';
import { setWatchdog } from './socket.js';
import { monotonicMs } from './wake.js';

/** Written before the device is closed, it stops the watchdog. */
const MAGIC_CLOSE = 'V';

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'is not there; load its driver, or softdog',
  EBUSY: "is taken by another program; see systemd's RuntimeWatchdogSec",
  ENOTTY: 'is no watchdog',
};

type Settings = NonNullable<Cluster['watchdog']>;

export class Watchdog {
  readonly #settings: Settings;
  readonly #changed: (trouble: string | null) => void;
  #fd: number | null = null;
  /** What the device has made of the time-out; null: it was not asked yet. */
  #timeoutMs: Ms | null = null;
  #told: string | null | undefined;

  constructor(settings: Settings, changed: (trouble: string | null) => void) {
    this.#settings = settings;
    this.#changed = changed;
  }

  perform(action: WatchdogAction): void {
    try {
      if (action.kind === 'feed-watchdog') this.#feed(action.until ?? Infinity);
      else this.#disarm();
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      this.#tell(REASONS[code] ?? `cannot be used: ${message}`);
    }
  }

  /** Each call of the kernel feeds it, so the clock is read before each. */
  #feed(until: Ms): void {
    if (monotonicMs() >= until) return;
    const fd = this.#open();
    if (monotonicMs() >= until) return;
    if (this.#timeoutMs === null) this.#setTimeout(fd);
    else writeSync(fd, '.');
    this.#tell(
      this.#timeoutMs! <= this.#settings.timeoutMs ? null : `takes no time-out below ${this.#timeoutMs! / 1000} s`,
    );
  }

  #disarm(): void {
    const fd = this.#open();
    // Nothing is ever written to what is no watchdog.
    if (this.#timeoutMs === null) this.#setTimeout(fd);
    writeSync(fd, MAGIC_CLOSE);
    closeSync(fd);
    this.#fd = this.#timeoutMs = null;
  }

  #open(): number {
    return (this.#fd ??= openSync(this.#settings.device, constants.O_WRONLY | constants.O_NONBLOCK));
  }

  #setTimeout(fd: number): void {
    this.#timeoutMs = 1000 * setWatchdog(fd, this.#settings.timeoutMs / 1000);
  }

  #tell(trouble: string | null): void {
    if (trouble !== this.#told) this.#changed(trouble && `${this.#settings.device} ${trouble}`);
    this.#told = trouble;
  }
}
