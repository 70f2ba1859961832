/** Tracks the addresses to which the host's firewall keeps refusing heartbeats. */

import { formatIp } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';

/** A firewall that is being reloaded refuses packets for a shorter time. */
export const REFUSAL_PERSISTS_MS: Ms = 3000;
/** An address that is no longer tried, such as that of a removed node, is forgotten after this time. */
export const REFUSAL_EXPIRES_MS: Ms = 30_000;

interface Refusal {
  since: Ms;
  isReported: boolean;
  expiry: NodeJS.Timeout;
}

export class SendRefusals {
  readonly #refusals = new Map<string, Refusal>();
  readonly #onChange: (addresses: string[]) => void;

  constructor(onChange: (addresses: string[]) => void) {
    this.#onChange = onChange;
  }

  /** Records the result of one attempt to send. */
  record(to: Uint8Array, isRefused: boolean): void {
    if (isRefused) this.#add(formatIp(to));
    else if (this.#refusals.size > 0) this.#forget(formatIp(to));
  }

  #add(address: string): void {
    const now = performance.now();
    const refusal = this.#refusals.get(address) ?? {
      since: now,
      isReported: false,
      expiry: setTimeout(() => this.#forget(address), REFUSAL_EXPIRES_MS).unref(),
    };
    this.#refusals.set(address, refusal);
    refusal.expiry.refresh();
    if (refusal.isReported || now - refusal.since < REFUSAL_PERSISTS_MS) return;
    refusal.isReported = true;
    this.#report();
  }

  #forget(address: string): void {
    const refusal = this.#refusals.get(address);
    if (refusal === undefined) return;
    clearTimeout(refusal.expiry);
    this.#refusals.delete(address);
    if (refusal.isReported) this.#report();
  }

  #report(): void {
    this.#onChange([...this.#refusals].filter(([, { isReported }]) => isReported).map(([address]) => address));
  }
}
