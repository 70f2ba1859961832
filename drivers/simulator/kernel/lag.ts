/**
 * Simulates a bond in active-backup mode, or an equivalent team: one port carries all traffic. The bond checks the
 * ports' carriers every `miimon`, fails over when the active port has none, and then announces its MAC
 * (Documentation/networking/bonding.rst: miimon, num_grat_arp).
 */
import { gratuitousArpRequest } from '../../../src/core/wire/arp.js';
import { unsolicitedAdvertisement } from '../../../src/core/wire/ndp.js';
import type { LagPort, Ms } from '../../../src/core/input.js';
import type { Cable, CableEnd } from '../network/cable.js';
import { IFA_F, type Nic } from './nic.js';
import type { Frame } from '../wire.js';

const MIIMON_MS: Ms = 100;

export class BondPort implements CableEnd {
  readonly lag: SimulatedBond;
  readonly name: string;
  cable: Cable | undefined;
  carrier = false;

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
    if (this.lag.active === this) this.lag.nic.receive(frame, hops);
  }
}

export class SimulatedBond {
  readonly nic: Nic;
  readonly ports: readonly BondPort[];
  #active: BondPort | null = null;

  constructor(nic: Nic, ports: readonly string[]) {
    this.nic = nic;
    this.ports = ports.map((name) => new BondPort(this, name));
  }

  get active(): BondPort | null {
    return this.#active;
  }

  observed(): LagPort[] {
    return this.ports
      .map((port): LagPort => {
        if (!port.carrier) return { nic: port.name, state: 'down' };
        return { nic: port.name, state: port === this.#active ? 'active' : 'backup' };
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
    const { host } = this.nic;
    const before = this.#active;
    if (!before?.carrier) this.#active = this.ports.find((port) => port.carrier) ?? null;
    const carrier = this.#active !== null;
    if (carrier !== this.nic.carrier) this.nic.carrierChanged(carrier);
    else if (this.#active !== before) this.#announce();
    host.notifyChanged(this.nic.name);
  }

  #announce(): void {
    const { nic } = this;
    for (const { family, local, flags } of nic.addresses) {
      if ((flags & IFA_F.tentative) !== 0) continue;
      nic.transmitBytes(
        family === 4 ? gratuitousArpRequest(nic.mac, local) : unsolicitedAdvertisement(nic.mac, local, false),
      );
    }
  }
}
