/**
 * Simulates a bond, or an equivalent team. It checks the ports' carriers every `miimon`. In active-backup mode, one port carries all
 * traffic, and the bond announces its MAC when that port changes (Documentation/networking/bonding.rst: miimon, num_grat_arp).
 * With LACP, a hash chooses among the ports that have a carrier.
 */

import type { Ms } from '../../../src/base/time.js';
import type { LagPort } from '../../../src/core/input.js';
import { gratuitousArpRequest } from '../../../src/core/wire/arp.js';
import { unsolicitedAdvertisement } from '../../../src/core/wire/ndp.js';
import { chooseMember } from '../network/aggregate.js';
import type { Cable, CableEnd } from '../network/cable.js';
import { CABLE_DELAY_MS, type Frame } from '../wire.js';
import { IFA_F, type LagKind, type Nic } from './nic.js';

const MIIMON_MS: Ms = 100;

export class BondPort implements CableEnd {
  readonly lag: SimulatedBond;
  readonly name: string;
  cable: Cable | undefined;
  carrier = false;
  /** The daemon's packet sockets on this port, by the ID of the VLAN that each receives. */
  readonly listeners = new Map<number | undefined, (bytes: Uint8Array) => void>();

  constructor(lag: SimulatedBond, name: string) {
    this.lag = lag;
    this.name = name;
  }

  powered(): boolean {
    return this.lag.nic.powered();
  }

  carrierChanged(carrier: boolean): void {
    this.carrier = carrier;
    this.lag.portChanged();
  }

  /** Passes a frame to the bond if this port is active. A backup port discards what it receives. */
  receive(frame: Frame, hops: number): void {
    if (this.listeners.has(frame.vlan) && frame.bytes.length > 0) {
      this.lag.nic.host.sim.clock.after(hops * CABLE_DELAY_MS, () => this.listeners.get(frame.vlan)?.(frame.bytes));
    }
    if (this.lag.isActive(this)) this.lag.nic.receive(frame, hops);
  }
}

export interface BondSettings {
  kind: LagKind;
  /** The port that becomes active whenever its carrier returns. */
  primary?: string | undefined;
  minLinks?: number | undefined;
  hash?: number | undefined;
}

export class SimulatedBond {
  readonly nic: Nic;
  readonly ports: readonly BondPort[];
  readonly kind: LagKind;
  readonly minLinks: number;
  readonly #primary: BondPort | undefined;
  readonly #hash: number;
  #hadPrimary = false;
  #active: BondPort | null = null;

  constructor(nic: Nic, ports: readonly string[], { kind, primary, minLinks = 1, hash = 0 }: BondSettings) {
    this.kind = kind;
    this.minLinks = minLinks;
    this.#hash = hash;
    this.nic = nic;
    this.ports = ports.map((name) => new BondPort(this, name));
    this.#primary = this.ports.find(({ name }) => name === primary);
  }

  isActive(port: BondPort): boolean {
    return this.kind === 'lacp' ? port.carrier : port === this.#active;
  }

  outletFor(frame: Frame): BondPort | undefined {
    const active = this.ports.filter((port) => this.isActive(port));
    const named = active.find(({ name, listeners }) => name === frame.member && listeners.has(frame.vlan));
    return named ?? chooseMember(active, frame, this.#hash);
  }

  /** Sets `active_slave`. The kernel refuses a port without a carrier. */
  activate(name: string): void {
    const port = this.ports.find((it) => it.name === name);
    if (!port?.carrier || this.isActive(port)) return;
    this.#active = port;
    this.#announce();
    this.nic.host.sim.changed();
    this.#notifyChanged();
  }

  observed(): LagPort[] {
    return this.ports
      .map((port): LagPort => {
        if (!port.carrier) return { nic: port.name, state: 'down' };
        return { nic: port.name, state: this.isActive(port) ? 'active' : 'backup' };
      })
      .sort((a, b) => (a.nic < b.nic ? -1 : 1));
  }

  /** Recomputes the carrier of each port after the bond was set up or down. */
  updateCarrier(): void {
    for (const port of this.ports) port.cable?.updateCarrier();
  }

  portChanged(): void {
    const { clock } = this.nic.host.sim;
    clock.after(MIIMON_MS - (clock.now % MIIMON_MS), () => this.#choose());
  }

  #choose(): void {
    const before = this.#active;
    if (!before?.carrier) this.#active = this.ports.find((port) => port.carrier) ?? null;
    if (this.#primary?.carrier && !this.#hadPrimary) this.#active = this.#primary;
    this.#hadPrimary = this.#primary?.carrier === true;
    const carrier = this.ports.filter((port) => port.carrier).length >= this.minLinks;
    if (carrier !== this.nic.carrier) this.nic.carrierChanged(carrier);
    else if (this.#active !== before) this.#announce();
    this.#notifyChanged();
  }

  /** The bond and its VLANs, each of which reports the ports and announces its own addresses. */
  get #users(): Nic[] {
    return [this.nic, ...this.nic.vlans.values()];
  }

  #notifyChanged(): void {
    for (const { name } of this.#users) this.nic.host.notifyChanged(name);
  }

  #announce(): void {
    for (const nic of this.#users) {
      for (const { family, local, flags } of nic.addresses) {
        if ((flags & IFA_F.tentative) !== 0) continue;
        nic.transmitBytes(
          family === 4 ? gratuitousArpRequest(nic.mac, local) : unsolicitedAdvertisement(nic.mac, local, false),
        );
      }
    }
  }
}
