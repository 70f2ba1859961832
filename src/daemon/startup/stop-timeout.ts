/**
 * Keeps systemd from killing batond during a stop that takes longer than the unit's TimeoutStopSec.
 *
 * `systemctl daemon-reload`, which package upgrades and the nfsserver agent run, makes systemd forget EXTEND_TIMEOUT_USEC.
 * If TimeoutStopSec has passed by then, systemd kills batond at once. A slow stop therefore repeats the extension, and also
 * puts its deadline into a drop-in, which systemd reads in that same reload.
 */

import { mkdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { ownUnit } from '../../../drivers/keeper/systemd-unit.js';
import type { Ms } from '../../base/time.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { isSystemdService, notifySystemd } from './systemd-notify.js';

/** A stop that ends sooner writes no drop-in, so systemctl has no reason to warn about a changed unit. */
const REPEAT_EVERY_MS: Ms = 5000;

export class StopTimeout {
  readonly #dropIn: string | null;
  readonly #onError: (error: Error) => void;
  #deadline: Ms = 0;
  #timer: NodeJS.Timeout | undefined;

  /** Removes the drop-in of a daemon that was killed while it stopped. */
  constructor(onError: (error: Error) => void) {
    const unit = isSystemdService() ? ownUnit() : '';
    this.#dropIn = unit === '' ? null : `/run/systemd/system/${unit}.d/zz-baton-stopping.conf`;
    this.#onError = onError;
    this.close();
  }

  /** Asks systemd to wait at least this much longer. */
  extend(byMs: Ms): void {
    const now = performance.now();
    this.#deadline = Math.max(this.#deadline, now + byMs);
    this.#notify();
    this.#timer ??= setInterval(() => this.#repeat(now), REPEAT_EVERY_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#attempt((dropIn) => rmSync(dropIn, { force: true }));
  }

  #notify(): void {
    const leftMs = Math.ceil(this.#deadline - performance.now());
    if (leftMs > 0) notifySystemd(`EXTEND_TIMEOUT_USEC=${leftMs * 1000}`);
  }

  #repeat(since: Ms): void {
    this.#attempt((dropIn) => {
      this.#notify();
      mkdirSync(dirname(dropIn), { recursive: true });
      const text = `[Service]\nTimeoutStopSec=${Math.ceil(this.#deadline - since)}ms\n`;
      replaceFileSync(dropIn, text, { mode: 0o644, ignoreExisting: true, volatile: true });
    });
  }

  /** A failure must not interrupt the stop. */
  #attempt(action: (dropIn: string) => void): void {
    try {
      if (this.#dropIn !== null) action(this.#dropIn);
    } catch (error) {
      this.#onError(error as Error);
    }
  }
}
