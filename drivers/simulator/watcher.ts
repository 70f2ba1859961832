/**
 * Tracks which hosts answer for each virtual IP. At every change, it checks in the simulated kernels which hosts
 * have the address on a NIC and allow it through their nftables rules. A provider address that is on no NIC belongs to
 * the host to which the provider directs it, if its package runs there.
 */

import { withoutZone } from '../../src/base/ip.js';
import type { OwnershipInterval, SplitBrainInterval } from '../lab.js';
import type { Host } from './host/host.js';
import { Macvlan } from './kernel/macvlan.js';
import { IFA_F, type Nic } from './kernel/nic.js';
import { Port } from './network/bridge.js';
import type { Network } from './network/network.js';
import type { SimulationEnvironment } from './wire.js';

const NOBODY: readonly string[] = [];

export class AddressOwnerWatcher {
  /** Called once for each instant in which something changed, after all changes of that instant. */
  onLooked: () => void = () => {};
  readonly addresses: readonly string[];
  /** The provider addresses that are not virtual IPs. */
  readonly #translated: readonly string[];
  readonly #watched: readonly string[];
  readonly #routing: Pick<Network, 'provider' | 'router'>;
  readonly #sim: SimulationEnvironment;
  readonly #hosts: ReadonlyMap<string, Host>;
  /** Maps each address to the names of the hosts that currently answer for it. */
  readonly #answering = new Map<string, readonly string[]>();
  /** Maps each address to every host that has ever answered for it. */
  readonly #holders = new Map<string, Set<string>>();
  readonly #overlaps: SplitBrainInterval[] = [];
  /** The periods in which a host answered for an address, ordered by start. A period that is ongoing ends at Infinity. */
  readonly #ownerships: OwnershipInterval[] = [];
  /** Maps each address to its ongoing split brain, if it has one. */
  readonly #open = new Map<string, SplitBrainInterval>();
  #due = false;

  constructor(
    sim: SimulationEnvironment,
    hosts: ReadonlyMap<string, Host>,
    addresses: readonly string[],
    routing: Pick<Network, 'provider' | 'router'> = { provider: null, router: null },
  ) {
    this.#sim = sim;
    this.#hosts = hosts;
    this.addresses = addresses;
    this.#routing = routing;
    this.#translated = [...(routing.provider?.ids.keys() ?? [])].filter((label) => !addresses.includes(label));
    this.#watched = [...addresses, ...this.#translated];
    for (const address of this.#watched) {
      this.#answering.set(address, []);
      this.#holders.set(address, new Set());
    }
    sim.onChanged(() => this.#scheduleCheck());
  }

  /**
   * Returns the hosts that answer for the address now. It includes pending changes, because a node may use an address
   * in the instant in which it gets it.
   */
  answering(address: string): readonly string[] {
    const cached = this.#answering.get(address);
    if (cached === undefined) return [];
    return this.#due ? (this.#listAnswering(address).get(address) ?? NOBODY) : cached;
  }

  /**
   * Returns the host that answers for the address and is connected to a working switch, so that clients can see it.
   * Returns null if there is none.
   */
  holder(address: string): string | null {
    const isVisible = (name: string): boolean =>
      this.#translated.includes(address)
        ? (this.#routing.router?.sessionOf(name)?.isReachable ?? true)
        : isVisibleToClients(this.#hosts.get(name)!, address);
    return this.answering(address).find(isVisible) ?? null;
  }

  /** Returns every host that has ever answered for the address, in chronological order. */
  holders(address: string): string[] {
    return [...(this.#holders.get(address) ?? [])];
  }

  holds(): OwnershipInterval[] {
    const now = this.#sim.clock.now;
    return this.#ownerships.map((hold) => ({ ...hold, toMs: Math.min(hold.toMs, now) }));
  }

  overlaps(): SplitBrainInterval[] {
    const now = this.#sim.clock.now;
    return [...this.#overlaps, ...[...this.#open.values()].map((overlap) => ({ ...overlap, toMs: now }))];
  }

  /**
   * Schedules a check of which hosts answer for each address. It runs after the current event, because no client can
   * observe states within a single instant.
   */
  #scheduleCheck(): void {
    if (this.#due) return;
    this.#due = true;
    this.#sim.clock.after(0, () => {
      this.#due = false;
      this.check();
    });
  }

  check(): void {
    const answering = this.#listAnswering();
    for (const address of this.#watched) {
      const before = this.#answering.get(address)!;
      const nodes = answering.get(address) ?? NOBODY;
      if (nodes.length === before.length && nodes.every((name, i) => name === before[i])) continue;
      this.#answering.set(address, nodes);
      for (const name of nodes) this.#holders.get(address)!.add(name);
      this.#recordOwners(address, nodes);
    }
    this.onLooked();
  }

  /** Maps each address, or only the given one, to the hosts that answer for it. */
  #listAnswering(only?: string): Map<string, string[]> {
    const answering = new Map<string, string[]>();
    for (const host of this.#hosts.values()) {
      for (const address of answeredBy(host, only)) {
        const nodes = answering.getOrInsert(address, []);
        if (nodes.at(-1) !== host.name) nodes.push(host.name);
      }
    }
    for (const address of this.#translated) {
      const assigned = this.#routing.provider!.assignedNode(address) ?? '';
      answering.set(address, this.#hosts.get(assigned)?.translated.has(address) ? [assigned] : []);
    }
    return answering;
  }

  #recordOwners(address: string, nodes: readonly string[]): void {
    const now = this.#sim.clock.now;
    const under = this.#ownerships.filter((hold) => hold.address === address && hold.toMs === Infinity);
    for (const hold of under) if (!nodes.includes(hold.node)) hold.toMs = now;
    for (const node of nodes) {
      if (!under.some((hold) => hold.node === node)) {
        this.#ownerships.push({ address, node, fromMs: now, toMs: Infinity });
      }
    }
    const open = this.#open.get(address);
    if (open) {
      this.#open.delete(address);
      this.#overlaps.push({ ...open, toMs: now });
    }
    if (nodes.length > 1) this.#open.set(address, { address, nodes: [...nodes], fromMs: now, toMs: now });
  }
}

/**
 * Returns the addresses for which the host would answer on some cable. A broken link still counts, because it may
 * recover at any time. A fenced switch port does not, because it reopens only on command.
 */
function answeredBy(host: Host, only?: string): string[] {
  const answered: string[] = [];
  if (!host.powered) return answered;
  const wanted = only === undefined ? undefined : withoutZone(only);
  for (const nic of host.nics.values()) {
    if (!nic.admin || nic.device.cable?.closed === true) continue;
    for (const { local, flags } of nic.addresses) {
      if ((wanted !== undefined && local !== wanted) || (flags & IFA_F.tentative) !== 0) continue;
      const id = host.gate.idOn(nic.name, local);
      if (host.gate.acceptsNewTraffic(id)) answered.push(id);
    }
  }
  return answered;
}

function isOn(host: Host, nic: Nic, id: string): boolean {
  const address = withoutZone(id);
  return nic.has(address) && host.gate.idOn(nic.name, address) === id;
}

function isVisibleToClients(host: Host, address: string): boolean {
  for (const nic of host.nics.values()) {
    if (!isOn(host, nic, address)) continue;
    const { vlan } = nic instanceof Macvlan ? nic.below : nic;
    if (vlan && !(vlan.cable!.passes(0) && vlan.cable!.passes(1))) continue;
    const lower = nic.device;
    const outlets = lower.lag?.ports.filter((port) => lower.lag!.isActive(port)) ?? [lower];
    for (const { cable } of outlets) {
      if (!cable?.passes(0) || !cable.passes(1)) continue;
      if (!cable.ends.some((end) => end instanceof Port && end.bridge.mute)) return true;
    }
  }
  return false;
}
