/**
 * Simulates a macvlan in bridge mode (drivers/net/macvlan.c). It receives frames for its own MAC, shares multicast and
 * broadcast frames with the lower NIC, and sends through the lower NIC's cable. It has a carrier when the lower NIC has
 * one.
 */

import { isMulticastMac } from '../../../src/core/wire/mac.js';
import type { Frame } from '../wire.js';
import { Nic, type HostAccessForNic } from './nic.js';

export class Macvlan extends Nic {
  readonly below: Nic;
  readonly alias: string;

  constructor(host: HostAccessForNic, name: string, ifindex: number, mac: string, below: Nic, alias: string) {
    super(host, name, ifindex, mac, false);
    this.below = below;
    this.alias = alias;
  }

  override get device(): Nic {
    return this.below.device;
  }

  override get carrier(): boolean {
    return this.admin && this.below.carrier;
  }

  override get running(): boolean {
    return this.admin && this.below.running;
  }

  override transmit(frame: Frame): void {
    if (!this.admin) return;
    this.tx++;
    frame.packet?.trace.counted.push({ counters: this, counter: 'tx' });
    this.below.transmit(frame);
  }

  /** Handles a frame that arrived on the lower NIC. Returns true if the frame was addressed only to this macvlan. */
  receiveFromLower(frame: Frame): boolean {
    if (!this.admin) return false;
    const isMine = frame.destination === this.mac;
    if (!isMine && !isMulticastMac(frame.destination)) return false;
    this.rx++;
    frame.packet?.trace.counted.push({ counters: this, counter: 'rx' });
    this.host.receive(this, frame);
    return isMine;
  }
}
