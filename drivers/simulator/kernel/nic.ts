/**
 * Simulates a NIC with its carrier, counters and MAC. The physical carrier changes immediately, but the kernel notices
 * the change after a delay.
 */

import type { Ms } from '../../../src/base/time.js';
import type { Address, LagPort } from '../../../src/core/input.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../../src/core/wire/ethernet.js';
import { isMulticastMac, readMac } from '../../../src/core/wire/mac.js';
import type { Cable, CableEnd } from '../network/cable.js';
import { frameLength } from '../network/port-filters.js';
import { CABLE_DELAY_MS, type Frame, type SimulationEnvironment } from '../wire.js';
import type { SimulatedFirewallGate } from './gate.js';

/** The IFA_F_* address flags from linux/if_addr.h. */
export const IFA_F = { secondary: 0x01, nodad: 0x02, tentative: 0x40, permanent: 0x80, noprefixroute: 0x200 } as const;

/** The kernel processes carrier changes of physical NICs at most once per second (linkwatch). */
const LINKWATCH_MS: Ms = 1000;
const EVENT_DELAY_MS: Ms = 0.1;

/** The part of a host that its interfaces use. */
export interface HostAccessForNic {
  readonly sim: SimulationEnvironment;
  readonly name: string;
  readonly gate: SimulatedFirewallGate;
  readonly deafTo: ReadonlyMap<string, number>;
  linkwatchAt: Ms;
  onCarrier(): void;
  carrierNoticed(nic: Nic): void;
  notifyChanged(nic: string): void;
  receive(nic: Nic, frame: Frame): void;
}

/** An interface on top of another one, such as a macvlan. */
interface UpperNic {
  readonly name: string;
  receiveFromLower(frame: Frame): boolean;
}

/** The link between a VLAN interface and its lower device, as vlan.ts implements it. */
interface Vlan {
  readonly lower: Nic;
  readonly id: number;
  readonly cable: Cable | undefined;
  deliver(frame: Frame): void;
}

/** A member port of a bond. */
interface BondPort extends CableEnd {
  readonly name: string;
  cable: Cable | undefined;
  readonly listeners: Map<number | undefined, (bytes: Uint8Array) => void>;
}

/** A plain `bond` is in active-backup mode. */
export type LagKind = 'bond' | 'lacp' | 'team';

/** The ports of a bond interface, as lag.ts implements them. */
interface Bond {
  readonly ports: readonly BondPort[];
  readonly kind: LagKind;
  readonly minLinks: number;
  isActive(port: BondPort): boolean;
  outletFor(frame: Frame): BondPort | undefined;
  activate(port: string): void;
  observed(): LagPort[];
  updateCarrier(): void;
}

export class Nic implements CableEnd {
  readonly host: HostAccessForNic;
  readonly ifindex: number;
  mac: string;
  /** The MAC address that the NIC has after a boot. */
  readonly permanentMac: string;
  mtu = 1500;
  readonly addresses: Address[] = [];
  /** The multicast groups that programs have joined, and the groups that the daemon has joined and leaves when it exits. */
  readonly groups = { programs: new Set<string>(), daemon: new Set<string>() };
  name: string;
  /** The name of the NIC before it was renamed. */
  formerName: string | undefined;
  cable: Cable | undefined;
  /** The macvlans on top of this NIC. They see incoming frames first. */
  readonly macvlans: UpperNic[] = [];
  /** The bond, if this NIC is one. A bond has no cable of its own, only its ports do. */
  lag: Bond | undefined;
  /** The link to the lower device, if this NIC is a VLAN interface. */
  vlan: Vlan | undefined;
  /** The VLAN interfaces on top of this NIC, by their ID. */
  readonly vlans = new Map<number, Nic>();
  rx = 0;
  tx = 0;
  /** The interval at which the NIC updates its reported counters. With 0, they are always current. */
  countPauseMs: Ms = 0;
  #shown = { rx: 0, tx: 0, update: -1 };
  /** Whether this is a physical NIC, whose carrier events the kernel rate-limits. */
  readonly physical: boolean;
  /** The time at which the carrier or the admin state last changed. */
  linkChangedAt: Ms = -Infinity;
  #admin = false;
  #carrier = false;
  #carrierChanges = 0;
  #running = false;
  #gone = false;

  constructor(host: HostAccessForNic, name: string, ifindex: number, mac: string, physical: boolean) {
    this.host = host;
    this.name = name;
    this.ifindex = ifindex;
    this.mac = mac;
    this.permanentMac = mac;
    this.physical = physical;
  }

  /** The packet counters as the kernel reports them. */
  get shown(): { rx: number; tx: number } {
    if (this.countPauseMs === 0) return this;
    const update = Math.floor(this.host.sim.clock.now / this.countPauseMs);
    if (update !== this.#shown.update) this.#shown = { rx: this.rx, tx: this.tx, update };
    return this.#shown;
  }

  get admin(): boolean {
    return this.#admin;
  }

  /** The actual carrier state, which changes without delay. */
  get carrier(): boolean {
    return this.#carrier;
  }

  /** The number of times that the carrier was lost or regained (`carrier_changes`). */
  get carrierChanges(): number {
    return this.#carrierChanges;
  }

  /** The carrier state that the kernel has noticed and reports over netlink. */
  get running(): boolean {
    return this.#running;
  }

  set admin(admin: boolean) {
    if (admin !== this.#admin) this.linkChangedAt = this.host.sim.clock.now;
    this.#admin = admin;
    this.cable?.updateCarrier();
    this.lag?.updateCarrier();
    this.#updateVlans();
    this.host.onCarrier();
  }

  /** The NIC or bond that has the cables to the switches. */
  get device(): Nic {
    return this.vlan?.lower ?? this;
  }

  #updateVlans(): void {
    for (const { cable } of this.vlans.values()) cable?.updateCarrier();
  }

  /** Returns whether the NIC has the address and it is not tentative. */
  has(address: string): boolean {
    for (const assigned of this.addresses) {
      if (assigned.local === address && (assigned.flags & IFA_F.tentative) === 0) return true;
    }
    return false;
  }

  /** Returns whether a program or the daemon has joined the multicast group on this NIC. */
  joined(group: string): boolean {
    return this.groups.programs.has(group) || this.groups.daemon.has(group);
  }

  /** Removes the NIC from the host permanently. */
  remove(): void {
    this.#gone = true;
    this.admin = false;
  }

  powered(): boolean {
    return this.#admin && !this.#gone;
  }

  carrierChanged(carrier: boolean): void {
    this.#carrier = carrier;
    this.#carrierChanges++;
    this.linkChangedAt = this.host.sim.clock.now;
    this.#updateVlans();
    this.host.sim.onTouched?.(this.host.name);
    this.host.onCarrier();
    const { clock } = this.host.sim;
    const wait = this.physical && this.#admin ? Math.max(0, this.host.linkwatchAt + LINKWATCH_MS - clock.now) : 0;
    clock.after(Math.max(wait, EVENT_DELAY_MS), () => this.#notice());
  }

  #notice(): void {
    if (this.#gone || this.#running === this.#carrier) return;
    this.#running = this.#carrier;
    if (this.physical) this.host.linkwatchAt = this.host.sim.clock.now;
    this.host.carrierNoticed(this);
  }

  transmit(frame: Frame): void {
    const outlet = this.lag === undefined ? this : this.lag.outletFor(frame);
    if (!this.#admin || !this.#carrier || !outlet?.cable || this.#isTooLong(frame)) return;
    this.tx++;
    frame.packet?.trace.counted.push({ counters: this, counter: 'tx' });
    // To a switch, the members of an LACP aggregate are one port.
    const port = this.lag?.kind === 'lacp' ? this.lag.ports[0]! : outlet;
    if (this.vlan === undefined) this.host.sim.onSent?.(this.host.name, port.name, port.cable!, frame);
    outlet.cable.send(outlet, frame, 0);
  }

  /** Transmits one raw frame, unless baton's nftables rules block it. */
  transmitBytes(bytes: Uint8Array, member?: string): void {
    if (!this.host.gate.allowsEgress(this.name, bytes)) return;
    const etherType = ((bytes[12] ?? 0) << 8) | (bytes[13] ?? 0);
    const { onSpoken } = this.host.sim;
    if (onSpoken && this.#carrier && (etherType === ETHERTYPE_ARP || etherType === ETHERTYPE_IPV6)) {
      onSpoken(this.host.name, bytes);
    }
    this.transmit({
      destination: readMac(bytes, 0),
      source: readMac(bytes, 6),
      etherType,
      bytes,
      ...(member && { member }),
    });
  }

  receive(frame: Frame, hops: number): void {
    if (frame.packet) {
      this.#accept(frame);
      return;
    }
    this.host.sim.clock.after(hops * CABLE_DELAY_MS, () => this.#accept(frame));
  }

  #isTooLong(frame: Frame): boolean {
    return frameLength(frame) > ETHERNET_HEADER_LENGTH + this.mtu;
  }

  #accept(frame: Frame): void {
    if (!this.#admin || !this.#carrier || this.#isTooLong(frame)) return;
    if (this.host.deafTo.size > 0 && this.host.deafTo.has(frame.origin ?? frame.source)) return;
    this.rx++;
    frame.packet?.trace.counted.push({ counters: this, counter: 'rx' });
    if (frame.vlan !== undefined) return this.vlans.get(frame.vlan)?.vlan?.deliver(frame);
    for (const macvlan of this.macvlans) if (macvlan.receiveFromLower(frame)) return;
    if (frame.destination !== this.mac && !isMulticastMac(frame.destination)) return;
    this.host.receive(this, frame);
  }
}
