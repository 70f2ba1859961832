/** Exposes the simulation to the invariants as facts, and notifies them of its changes. */

import type { Host } from '../../../drivers/simulator/host/host.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { allInvariants, type InvariantOptions } from './all.js';
import { ForcedQuorumInvariant } from './forced-quorum.js';
import { InvariantSet, type ClusterFacts, type ActualHostState, type InvariantName } from './invariant.js';
import { VoterHistory } from './voter-history.js';

const SYSCTL = /^(ipv[46]\/(?:conf|neigh))\/([^/]+)\/(\w+)$/;

class SimulatedHost implements ActualHostState {
  runsSince: Ms = Infinity;
  awakeSince: Ms = Infinity;
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  get powered(): boolean {
    return this.#host.powered;
  }

  get powerLosses(): number {
    return this.#host.boot;
  }

  get heldMs(): Ms {
    return this.#host.heldMs;
  }

  get gateStands(): boolean {
    return this.#host.gate.isInstalled;
  }

  get leaseLeftMs(): Ms {
    return this.#host.gate.leaseLeftMs;
  }

  lets(address: string): boolean {
    return this.#host.gate.allowsAddress(address);
  }

  get relays(): ActualHostState['relays'] {
    return this.#host.gate.relays;
  }

  nics(): ReturnType<ActualHostState['nics']> {
    return this.#host.nics.values();
  }

  routes(): ReturnType<ActualHostState['routes']> {
    return this.#host.routes.list;
  }

  setting(name: string): string | undefined {
    const [, group, nic, key] = SYSCTL.exec(name) ?? [];
    return group === undefined ? undefined : this.#host.sysctl(group, nic!, key!);
  }
}

/** Connects the invariants to a simulator lab. Create it after the simulation is built and before the daemons start. */
export class SimulatedClusterFacts implements ClusterFacts {
  readonly lab: SimulatorLab;
  readonly cluster: Cluster;
  readonly nodes: readonly string[];
  readonly invariants: InvariantSet;
  readonly voterHistory: VoterHistory;
  readonly isUnopened = false;
  readonly #forcedQuorum: ForcedQuorumInvariant | null;
  readonly #hosts = new Map<string, SimulatedHost>();
  readonly #violated: ClusterFacts['violated'];
  #touched = new Set<string>();

  constructor(lab: SimulatorLab, violated: ClusterFacts['violated'], options: InvariantOptions = {}) {
    this.lab = lab;
    this.#violated = violated;
    const { sim, hosts, daemons } = lab.network;
    this.nodes = [...daemons.keys()];
    this.cluster = lab.clusterOf(this.nodes[0]!);
    for (const [name, host] of hosts) this.#hosts.set(name, new SimulatedHost(host));
    this.voterHistory = new VoterHistory(this, lab);
    const list = allInvariants(this, options, this.voterHistory);
    this.#forcedQuorum = list.find((one) => one instanceof ForcedQuorumInvariant) ?? null;
    this.invariants = new InvariantSet(this, list);
    const { invariants, voterHistory } = this;
    sim.onTouched = (name) => {
      if (this.#hosts.has(name)) this.#touched.add(name);
    };
    sim.onSpoken = (host, bytes) => invariants.spoken(host, bytes);
    sim.onTraffic = (event) => invariants.traffic(event);
    if (lab.network.provider) lab.network.provider.onRequest = (request) => invariants.providerAsked(request);
    lab.onFault = (fault, change) => {
      voterHistory.faulted(fault);
      invariants.faulted(fault, change === 'injected');
    };
    lab.ports.onMoved = (from, to) => invariants.macMoved(from, to);
    lab.watcher.onLooked = () => this.#changed();
    lab.witness = {
      stepping: invariants.stepping.bind(invariants),
      stepped: (node, input, actions, machine) => {
        voterHistory.stepped(node, input, actions);
        invariants.stepped(node, input, actions, machine);
      },
      made: (node, step, code) => {
        if (code === null) invariants.made(node, step);
      },
    };
  }

  get floating(): readonly string[] {
    return this.lab.watcher.addresses;
  }

  now(): Ms {
    return this.lab.network.sim.clock.now;
  }

  after(ms: Ms, run: () => void): void {
    this.lab.network.sim.clock.after(ms, run);
  }

  host(node: string): ActualHostState {
    return this.#hosts.get(node)!;
  }

  answering(address: string): readonly string[] {
    return this.lab.watcher.answering(address);
  }

  calmSince(): Ms {
    return this.lab.calmSince();
  }

  violated(name: InvariantName, text: string, kind?: 'report'): void {
    if (this.#forcedQuorum?.excuses(name) !== true) this.#violated(name, text, kind);
  }

  #changed(): void {
    for (const [name, { runs, awake }] of this.lab.network.daemons) {
      const host = this.#hosts.get(name)!;
      if (runs !== (host.runsSince !== Infinity)) host.runsSince = runs ? this.now() : Infinity;
      if (awake === (host.awakeSince !== Infinity)) continue;
      host.awakeSince = awake ? this.now() : Infinity;
      this.#touched.add(name);
    }
    const touched = this.#touched;
    this.#touched = new Set();
    this.invariants.changed(touched);
  }
}
