/** Remembers the switch port that each device last heard from, for as long as the switch says. */
import type { Ms } from '../../../src/core/input.js';
import { isDeepEqual } from '../../../src/core/equality.js';
import type { SwitchPort } from '../../../src/core/link-status.js';
import { decodeLldp } from '../../../src/core/wire/lldp.js';

export class LldpNeighbors {
  /** There is one entry for each ifindex, so that forged frames cannot make the table grow. */
  readonly #entries = new Map<number, { neighbor: SwitchPort; portId: string; expiresAt: Ms }>();
  readonly #isOwnMac: (mac: string) => boolean;
  readonly #onChange: () => void;

  constructor(isOwnMac: (mac: string) => boolean, onChange: () => void) {
    this.#isOwnMac = isOwnMac;
    this.#onChange = onChange;
  }

  get(ifindex: number): SwitchPort | undefined {
    return this.#entries.get(ifindex)?.neighbor;
  }

  handleFrame(ifindex: number, bytes: Uint8Array, now: Ms): void {
    const heard = decodeLldp(bytes);
    if (heard === null || heard.isEndStation) return;
    const { neighbor, portId, ttlMs, sourceMac } = heard;
    // An unmanaged switch returns the frames of this host's own lldpd, which may change its source MAC on a bond.
    if (this.#isOwnMac(sourceMac) || this.#isOwnMac(neighbor.chassisId)) return;
    const known = this.#entries.get(ifindex);
    if (ttlMs === 0) {
      if (known?.neighbor.chassisId === neighbor.chassisId && known.portId === portId) this.forget(ifindex);
      return;
    }
    this.#entries.set(ifindex, { neighbor, portId, expiresAt: now + ttlMs });
    if (!isDeepEqual(known?.neighbor, neighbor)) this.#onChange();
  }

  expire(now: Ms): void {
    for (const [ifindex, { expiresAt }] of this.#entries) if (expiresAt <= now) this.forget(ifindex);
  }

  forget(ifindex: number): void {
    if (this.#entries.delete(ifindex)) this.#onChange();
  }
}
