/**
 * Remembers the switch ports that each device has heard from, for as long as their switches say. A device can hear
 * several, because many unmanaged switches forward LLDP.
 */

import { isDeepEqual } from '../../../src/base/equality.js';
import type { Ms } from '../../../src/base/time.js';
import type { SwitchPort } from '../../../src/core/reporting/link-status.js';
import { decodeLldp } from '../../../src/core/wire/lldp.js';

/** Forged frames cannot make the table of a device grow beyond this. */
export const NEIGHBORS_MAX = 64;

export class LldpNeighbors {
  /** The entries by ifindex, and then by chassis ID and port ID. */
  readonly #devices = new Map<number, Map<string, { neighbor: SwitchPort; expiresAt: Ms }>>();
  readonly #isOwnMac: (mac: string) => boolean;
  readonly #onChange: () => void;

  constructor(isOwnMac: (mac: string) => boolean, onChange: () => void) {
    this.#isOwnMac = isOwnMac;
    this.#onChange = onChange;
  }

  get(ifindex: number): SwitchPort[] {
    return [...(this.#devices.get(ifindex)?.values() ?? [])].map(({ neighbor }) => neighbor);
  }

  handleFrame(ifindex: number, bytes: Uint8Array, now: Ms): void {
    const heard = decodeLldp(bytes);
    if (heard === null) return;
    const { neighbor, portId, ttlMs, sourceMac } = heard;
    // An unmanaged switch returns the frames of this host's own lldpd, which may change its source MAC on a bond.
    if (this.#isOwnMac(sourceMac) || this.#isOwnMac(neighbor.chassisId)) return;
    const entries = this.#devices.getOrInsert(ifindex, new Map());
    const key = `${neighbor.chassisId}\n${portId}`;
    if (ttlMs === 0 || heard.isEndStation) {
      if (entries.delete(key)) this.#onChange();
      return;
    }
    const known = entries.get(key);
    if (known === undefined && entries.size >= NEIGHBORS_MAX) return;
    entries.set(key, { neighbor, expiresAt: now + ttlMs });
    if (!isDeepEqual(known?.neighbor, neighbor)) this.#onChange();
  }

  expire(now: Ms): void {
    for (const entries of this.#devices.values()) {
      for (const [key, { expiresAt }] of entries) if (expiresAt <= now && entries.delete(key)) this.#onChange();
    }
  }

  forget(ifindex: number): void {
    if (this.#devices.get(ifindex)?.size) this.#onChange();
    this.#devices.delete(ifindex);
  }
}
