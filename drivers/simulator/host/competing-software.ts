/**
 * Simulates a network manager, such as systemd-networkd or NetworkManager, that manages one NIC. It removes addresses
 * and routes on carrier loss, and restores them when the carrier returns. It does not configure a NIC that has no
 * carrier at startup.
 */

import { isLinkLocal } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import type { Address, Route } from '../../../src/core/input.js';
import { addAddress, deleteAddress } from '../kernel/addresses.js';
import { IFA_F, type Nic } from '../kernel/nic.js';
import type { Host } from './host.js';

const STRIP_MS: Ms = 5;
const RESTORE_MS: Ms = 20;
/**
 * The delay between restoring the last address and the first route, chosen so that the routes arrive while the daemon
 * is repairing the address.
 */
const ROUTES_LATER_MS: Ms = 1;
const PROTOCOL_KERNEL = 2;

export class SimulatedNetworkManager {
  readonly #host: Host;
  readonly #nic: string;
  readonly #addresses: Address[];
  readonly #routes: Route[];

  /** Starts managing the NIC, and saves its current addresses and routes as the configuration to restore. */
  constructor(host: Host, nic: Nic) {
    this.#host = host;
    this.#nic = nic.name;
    this.#addresses = nic.addresses.filter((held) => !isLinkLocal(held.local)).map((held) => ({ ...held }));
    this.#routes = host.routes.list.filter((route) => route.nic === nic.name && route.protocol !== PROTOCOL_KERNEL);
    host.onCarrierNoticed = (changed) => {
      if (changed.name !== this.#nic) return;
      if (changed.running) host.sim.clock.after(RESTORE_MS, () => this.#restore());
      else host.sim.clock.after(STRIP_MS, () => this.#strip());
    };
    host.onBooted = () => this.#strip();
    this.#strip();
  }

  leave(): void {
    this.#host.onCarrierNoticed = () => {};
    this.#host.onBooted = () => {};
  }

  #strip(): void {
    const nic = this.#host.nics.get(this.#nic);
    if (!nic || nic.carrier) return;
    for (const held of nic.addresses.filter((one) => !isLinkLocal(one.local))) deleteAddress(this.#host, nic, held);
    this.#host.routes.removeWhere((route) => route.nic === this.#nic && route.protocol !== PROTOCOL_KERNEL);
  }

  #restore(): void {
    const nic = this.#host.nics.get(this.#nic);
    if (!nic?.running) return;
    for (const held of this.#addresses) addAddress(this.#host, nic, { ...held, flags: held.flags | IFA_F.nodad });
    this.#host.sim.clock.after(ROUTES_LATER_MS, () => {
      for (const route of this.#routes) this.#host.routes.put(route, 'replace');
    });
  }
}
