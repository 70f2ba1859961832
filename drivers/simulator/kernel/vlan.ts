/**
 * Simulates the link between a VLAN interface and the NIC or bond that it is on (net/8021q). The interface is an ordinary NIC whose
 * cable ends here, so every fault of a cable can also hit a single VLAN.
 */

import type { Cable, CableEnd } from '../network/cable.js';
import type { Frame } from '../wire.js';
import type { Nic } from './nic.js';

export class VlanLink implements CableEnd {
  readonly lower: Nic;
  readonly id: number;
  cable: Cable | undefined;

  constructor(lower: Nic, id: number) {
    this.lower = lower;
    this.id = id;
  }

  powered(): boolean {
    return this.lower.admin && this.lower.carrier;
  }

  carrierChanged(): void {
    // The state of a VLAN interface has no effect on the device under it.
  }

  /** Tags a frame of the VLAN interface, and sends it through the lower device. */
  receive(frame: Frame): void {
    this.lower.transmit({ ...frame, vlan: this.id });
  }

  /** Passes a tagged frame from the lower device to the VLAN interface. */
  deliver(frame: Frame): void {
    this.cable?.send(this, { ...frame, vlan: undefined }, 0);
  }
}
