/** Remembers the faults that destroy frames, and tells which NICs each of them affects. */

import { cableFaultDurationMs, type Fault } from '../../../drivers/scenario/fault.js';
import { splitTrunkNameIntoSwitches } from '../../../drivers/scenario/scenario-layout.js';
import type { Network } from '../../../drivers/simulator/network/network.js';
import type { Ms } from '../../base/time.js';

export interface NodeNic {
  node: string;
  nic: string;
}

/** The faults of a cable under which every frame arrives, or is lost only because the link is full. */
const HARMLESS: readonly Fault['fault'][] = ['saturate', 'delay', 'duplicate', 'reorder', 'manager', 'add-address'];

export class CableHistory {
  readonly #network: Network;
  readonly #ignored: readonly Fault['fault'][];
  readonly #periods: { fault: Fault; until: Ms }[] = [];

  /** `ignored` lists the kinds of faults that are not recorded. */
  constructor(network: Network, ignored = HARMLESS) {
    this.#ignored = ignored;
    this.#network = network;
  }

  record(fault: Fault, isInjected: boolean): void {
    const { now } = this.#network.sim.clock;
    if (this.#ignored.includes(fault.fault)) return;
    if (isInjected) return void this.#periods.push({ fault, until: now + (cableFaultDurationMs(fault) || Infinity) });
    const key = JSON.stringify(fault);
    for (const period of this.#periods) {
      if (period.until > now && JSON.stringify(period.fault) === key) period.until = now;
    }
  }

  /** Returns the faults that were active at any time in the last `withinMs`. */
  recent(withinMs: Ms): Fault[] {
    const since = this.#network.sim.clock.now - withinMs;
    return this.#periods.filter(({ until }) => until >= since).map(({ fault }) => fault);
  }

  /** Returns whether the fault is on the NIC's own cable. A partition drops the frames at the NICs of its nodes. */
  isOnCableOf(fault: Fault, at: NodeNic): boolean {
    if (fault.fault === 'split') return fault.groups.flat().includes(at.node);
    if (fault.fault === 'block') return [fault.from, fault.to].includes(at.node);
    return 'at' in fault && fault.at?.node === at.node && this.#portsOf(at).includes(fault.at.nic);
  }

  /** Returns the switches that the NIC still reaches without the trunk or switch of the fault, or null for other faults. */
  sideOf(fault: Fault, at: NodeNic): Set<string> | null {
    const endsOf = (trunk: string): string[] => splitTrunkNameIntoSwitches(trunk, [...this.#network.bridges.keys()]);
    const failed =
      'trunk' in fault && fault.trunk ? endsOf(fault.trunk) : 'switch' in fault ? [fault.switch] : undefined;
    if (failed === undefined) return null;
    const trunks = [...this.#network.trunks.keys()].map(endsOf);
    const intact = trunks.filter((ends) => !failed.every((name) => ends.includes(name)));
    const side = new Set(this.switchesOf(at));
    for (const name of side) for (const ends of intact) if (ends.includes(name)) ends.forEach((end) => side.add(end));
    return failed.some((name) => side.has(name)) ? side : null;
  }

  switchesOf(at: NodeNic): string[] {
    return this.#portsOf(at).flatMap((port) => this.#network.ports.get(`${at.node}.${port}`)?.bridge.name ?? []);
  }

  /** Returns the names of the NIC, of the device under a VLAN, and of a bond's ports. */
  #portsOf({ node, nic }: NodeNic): string[] {
    const found = this.#network.hosts.get(node)?.nics.get(nic);
    const lower = found?.vlan ? [found.device] : [];
    return [nic, ...[...lower, ...(found?.device.lag?.ports ?? [])].map(({ name }) => name)];
  }
}
