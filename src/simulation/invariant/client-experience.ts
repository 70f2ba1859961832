/**
 * Records the periods in which each package was certainly served. It reads the simulation and sends no packet, so
 * it changes no run. A client that the scenario already has is consulted too.
 */

import type { Fault } from '../../../drivers/scenario/fault.js';
import type { TriedPort } from '../../../drivers/simulator/clients/port-client.js';
import { clientAddressesOf, clientPortsOf, serviceOnPort } from '../../../drivers/simulator/clients/service-ports.js';
import type { Host } from '../../../drivers/simulator/host/host.js';
import { Macvlan } from '../../../drivers/simulator/kernel/macvlan.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import { memoizeByObject } from '../../base/computed-once.js';
import { isLinkLocal } from '../../base/ip.js';
import type { Ms } from '../../base/time.js';
import { programsOfPackage } from '../../core/takeover/program/stack.js';
import { actualServiceState } from './checked-service.js';
import type { ClusterFacts } from './invariant.js';

const SAMPLE_EVERY_MS: Ms = 250;
/** Clients send at whole milliseconds, and a sample in the same instant would count their request early. */
const SAMPLE_OFFSET_MS: Ms = 0.37;

export const addressesOf = memoizeByObject(clientAddressesOf);

interface Period {
  from: Ms;
  /** It is Infinity while the period lasts. */
  to: Ms;
}

export class ClientExperience {
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #served = new Map<string, Period[]>();
  readonly #listeners: (() => void)[] = [];
  #disturbances = -1;
  #faults: readonly Fault[] = [];

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    const sample = (): void => {
      facts.after(SAMPLE_EVERY_MS, sample);
      this.update(true);
      for (const listener of this.#listeners) listener();
    };
    facts.after(SAMPLE_OFFSET_MS, sample);
  }

  /** The packages in the configuration of the first node whose daemon runs. */
  get packages(): readonly Package[] {
    for (const { runs, cluster } of this.#lab.network.daemons.values()) if (runs) return cluster.packages;
    return this.#facts.cluster.packages;
  }

  onSample(listener: () => void): void {
    this.#listeners.push(listener);
  }

  get hasNewFault(): boolean {
    return this.#lab.disturbances !== this.#disturbances;
  }

  /** Examines the simulation. Unless `isFull`, it looks only for addresses that no longer answer, which is much cheaper. */
  update(isFull: boolean): void {
    const now = this.#facts.now();
    if (isFull && this.hasNewFault) {
      [this.#disturbances, this.#faults] = [this.#lab.disturbances, this.#lab.activeFaults];
    }
    for (const pkg of this.packages) {
      const periods = this.#served.get(pkg.name) ?? [];
      const wasServed = periods.at(-1)?.to === Infinity;
      const isServed = isFull
        ? this.#isServed(pkg)
        : wasServed && addressesOf(pkg).every((address) => this.#facts.answering(address).length === 1);
      if (wasServed && !isServed) periods.at(-1)!.to = now;
      if (isServed && !wasServed) this.#served.set(pkg.name, [...periods, { from: now, to: Infinity }]);
    }
  }

  wasServedThroughout(pkg: Package, from: Ms, to: Ms): boolean {
    return (
      this.#served.get(pkg.name)?.some((period) => period.from <= from && to < period.to) === true &&
      !addressesOf(pkg).some((address) => this.clientGaps(address).some((gap) => gap.fromMs < to && from < gap.toMs))
    );
  }

  /** Returns the periods in which a client's pings to the address went unanswered. The last may end now. */
  clientGaps(address: string): { fromMs: Ms; toMs: Ms }[] {
    const probers = [...this.#lab.network.clients.values()].flatMap(({ probes }) => probes);
    return probers.flatMap((prober) => (prober.address === address ? prober.report().gaps : []));
  }

  /** Returns what each address of each client has experienced on the ports of the address. */
  triedPorts(address: string): TriedPort[] {
    return [...this.#lab.network.clients.values()].flatMap(({ ports }) =>
      ports.tried.filter((it) => it.address === address),
    );
  }

  #isServed(pkg: Package): boolean {
    const addresses = addressesOf(pkg);
    const node = this.#facts.answering(addresses[0] ?? '')[0] ?? '';
    const host = this.#lab.network.hosts.get(node);
    if (host === undefined || !addresses.every((address) => this.#leadsTo(host, address))) return false;
    if (pkg.checks && !actualServiceState(this.#lab, node, pkg, 'serving').isOn) return false;
    if (!this.#arePortsOpen(host, pkg)) return false;
    if (this.#faults.some((it) => it.fault.startsWith('program-') && 'package' in it && it.package === pkg.name)) {
      return false;
    }
    const programs = programsOfPackage(this.#lab.network.daemons.get(node)!.cluster, pkg.name);
    return programs.every(
      ({ id, kind }) => kind === 'script' || host.keeper.runningPrograms(pkg.name).some((run) => run.program === id),
    );
  }

  /** One banned address is no outage. Neither are blocked pings, unless the package has no port to judge it by. */
  #arePortsOpen({ name, services }: Host, pkg: Package): boolean {
    const ports = clientPortsOf(pkg);
    if (!ports.every(({ port }) => services.listensForClients(pkg.name, serviceOnPort(pkg, port), port))) return false;
    let banned = 0;
    for (const fault of this.#faults) {
      if (fault.fault === 'block-pings' && fault.node === name && ports.length === 0) return false;
      if (fault.fault !== 'ban-client' || fault.node !== name) continue;
      const { addresses } = this.#lab.network.clients.get(fault.client)!.nic;
      banned += addresses.filter(({ local }) => !isLinkLocal(local)).length;
    }
    return banned <= 1;
  }

  #leadsTo(host: Host, address: string): boolean {
    const answering = this.#facts.answering(address);
    if (answering.length !== 1 || answering[0] !== host.name) return false;
    const { router } = this.#lab.network;
    const session = router?.sessionOf(host.name, address);
    if (router && session) {
      const nextHop = router.host.nextHop(address) ?? '';
      if (!session.isReachable || !host.owns(nextHop) || router.host.routes.lookup(nextHop) === null) return false;
    }
    for (const held of host.nics.values()) {
      if (!held.has(address) && held.name !== session?.nic) continue;
      const nic = held instanceof Macvlan ? held.below : held;
      const names = [
        nic.name,
        nic.formerName,
        nic.device.name,
        ...(nic.device.lag?.ports.map(({ name }) => name) ?? []),
      ];
      if (!nic.carrier || this.#faults.some((fault) => mayAffectClients(fault, host.name, names))) return false;
    }
    return true;
  }
}

/** Returns whether the fault lies on the path of some client to these NICs. Clients may be on any switch. */
function mayAffectClients(fault: Fault, node: string, nics: readonly (string | undefined)[]): boolean {
  if ('at' in fault && fault.at !== undefined) return fault.at.node === node && nics.includes(fault.at.nic);
  if (['ban-client', 'syn-flood', 'use-port'].includes(fault.fault)) return false;
  if (['block-service', 'block-port', 'unbind-service', 'unbind-port', 'remove-route'].includes(fault.fault)) {
    return 'node' in fault && fault.node === node;
  }
  const isEverywhere = ['loss', 'corrupt', 'delay', 'router-off'].includes(fault.fault);
  return isEverywhere || 'switch' in fault || 'trunk' in fault || 'client' in fault || 'host' in fault;
}
