/** Performs the watchdog actions on the configured device, and on those that an earlier daemon has left armed. */

import type { Ms } from '../../../src/base/time.js';
import type { WatchdogAction } from '../../../src/core/action.js';
import type { ArmedWatchdogs, WatchdogSettings } from './armed-watchdogs.js';
import { WatchdogDevice } from './watchdog-device.js';

export class Watchdog {
  /** The shortest timeout of the devices that were armed when this daemon started, or null if there were none. */
  readonly inheritedTimeoutMs: Ms | null;
  readonly #configured: WatchdogDevice | undefined;
  /** The armed devices that the configuration no longer names. */
  #former: WatchdogDevice[];
  readonly #onChange: (problem: string | null) => void;
  #lastReported: string | null | undefined;

  constructor(
    settings: WatchdogSettings | undefined,
    armed: ArmedWatchdogs,
    changed: (problem: string | null) => void,
  ) {
    const timeouts = armed.devices.map(({ timeoutMs }) => timeoutMs);
    this.inheritedTimeoutMs = timeouts.length === 0 ? null : Math.min(...timeouts);
    this.#configured = settings && new WatchdogDevice(settings, armed);
    this.#former = armed.devices
      .filter(({ device }) => device !== settings?.device)
      .map((it) => new WatchdogDevice(it, armed));
    this.#onChange = changed;
  }

  perform(action: WatchdogAction): void {
    if (action.kind === 'feed-watchdog') return this.#feed(action.until ?? Infinity);
    this.#configured?.disarm();
    this.#disarmFormer();
    this.#lastReported = undefined;
  }

  /** A former device guards the node until the configured one does. */
  #feed(until: Ms): void {
    const result = this.#configured?.feed(until);
    if (result?.is === 'tried' && result.problem === null) this.#disarmFormer();
    for (const device of this.#former) device.feed(until);
    if (result?.is !== 'tried' || result.problem === this.#lastReported) return;
    this.#lastReported = result.problem;
    this.#onChange(result.problem);
  }

  #disarmFormer(): void {
    for (const device of this.#former) device.disarm();
    this.#former = [];
  }
}
