/**
 * The in-memory lab, which simulates a scenario's bridges, cables, hosts and clients in virtual time. The same seed
 * gives the same run, byte for byte.
 *
 *   clock, random ─▶ wire ─▶ cable, bridge, nic ─▶ host: addresses, routes, neighbors, sysctls
 *                                                   ├─▶ netlink worker, driver ─▶ daemon (the state machine)
 *                                                   └─▶ periodic requester ─▶ client: probes, TCP, multicast
 *
 * network.ts builds the simulation, faults.ts injects faults into it, and trace.ts records what happens.
 */

import type { Cluster } from '../../src/base/cluster.js';
import { isLinkLocal } from '../../src/base/ip.js';
import type { Ms } from '../../src/base/time.js';
import type { OperatorAnswer, OperatorRequest } from '../../src/core/request.js';
import type { ActivityStatus, BriefStatus, JournalEntry, NodeStatus } from '../../src/core/status.js';
import { floatingAddressIds } from '../../src/core/takeover/floating/floating-address.js';
import { FaultHistory } from '../fault-history.js';
import type {
  ObservedAnnouncement,
  CommandResult,
  OwnershipInterval,
  ScenarioTestEnvironment,
  NodeKernelState,
  SplitBrainInterval,
  ClientProbeReport,
  MacLocationInterval,
  TcpConnectionReport,
  FaultInterval,
  PortAttemptReport,
  ProgramInterval,
} from '../lab.js';
import { isConfiguredRoute, formatRoute } from '../route-text.js';
import { parseOperatorCommand } from '../scenario/operate.js';
import { FaultStateError } from '../scenario/scenario-error.js';
import { faultsOnBondPorts, scenarioFaults } from '../scenario/scenario-faults.js';
import { cableFaultDurationMs, isProviderFault, type Fault, type Scenario } from '../scenario/scenario.js';
import { ClientLoad } from './clients/client-load.js';
import { CLIENT_NIC, SimulatedClientProber, type Client } from './clients/client.js';
import { ScenarioConfigFiles } from './daemon/cluster-files.js';
import { Daemon, type DaemonOptions } from './daemon/daemon.js';
import { SimulatedKeys } from './daemon/key-file.js';
import { simulateKeygen } from './daemon/keygen.js';
import { SimulatedFlightRecordings } from './daemon/recordings.js';
import { injectFault } from './faults/faults.js';
import { SimulatedFenceAgents } from './fencing/fence-programs.js';
import type { Host } from './host/host.js';
import { BOOT_MS, powerOff } from './host/power.js';
import { buildNetwork, hasDiskArbiter, isArbiterUsable, createClonedHost, type Network } from './network/network.js';
import { MacLocationTracker } from './network/port-watch.js';
import { connectRouter } from './network/routed-network.js';
import { SimulatedProviderCommands } from './provider/provider-commands.js';
import { connectProvider, trackTranslatedAddresses } from './provider/provider-network.js';
import { formatSimulationTrace, type TraceLine } from './trace.js';
import { AddressOwnerWatcher } from './watcher.js';
import { SimulationEnvironment } from './wire.js';

/** The time before any daemon starts, long enough for the kernels to set up their link-local addresses. */
const SETTLE_MS: Ms = 3000;
/** The time that a daemon needs after its start to observe the host and poll every NIC once. */
const READY_MS: Ms = 50;
const OPERATOR_WAITS_MS: Ms = 60_000;
/** The cluster key of all nodes, except nodes that the scenario gives a different key. */
const KEY = 0xba;
const OTHER_KEY = 0xbb;

/** Receives synchronous notifications of everything that the daemons and their netlink workers do. */
export interface SimulationObserver {
  stepping?: (node: string, ...rest: Parameters<NonNullable<DaemonOptions['stepping']>>) => void;
  stepped?: (node: string, ...rest: Parameters<NonNullable<DaemonOptions['stepped']>>) => void;
  made?: (node: string, ...rest: Parameters<DaemonOptions['made']>) => void;
}

export interface SimulatorOptions {
  seed?: number;
  /** Called after a daemon has handled an input. */
  stepped?: (node: string, ...rest: Parameters<NonNullable<DaemonOptions['stepped']>>) => void;
  /**
   * Returns how long a node's process pauses before its next action (`effect`), or between two steps of an nftables
   * lease write (`gate`).
   */
  pauseMs?: (node: string, where: 'effect' | 'gate') => Ms;
}

export class SimulatorLab implements ScenarioTestEnvironment {
  readonly name = 'simulator';
  onFault?: (fault: Fault, change: 'injected' | 'healed') => void;
  readonly #network: Network;
  /** Tracks the NIC from which each MAC address is sent. */
  readonly ports: MacLocationTracker;
  /** The observer of the simulation. It must be set before the daemons start. */
  witness: SimulationObserver | null = null;
  readonly #healing = new Map<string, { fault: Fault; heal: () => void }>();
  readonly #faultHistory = new FaultHistory();
  readonly #bursts = new Set<Fault>();
  readonly #journal: (JournalEntry & { node: string })[] = [];
  readonly #trace: TraceLine[] = [];
  readonly #datagrams: Ms[] = [];
  /** The probers that run on nodes and ping addresses as clients do. */
  readonly #asking: SimulatedClientProber[] = [];
  #zero: Ms = 0;
  #disturbedUntil: Ms = 0;
  #disturbances = 0;
  #failedUntil: Ms = -Infinity;
  #recordings: SimulatedFlightRecordings | null = null;
  readonly #options: SimulatorOptions;
  #scenario: Scenario | null = null;
  #files: ScenarioConfigFiles | null = null;
  #watcher: AddressOwnerWatcher | null = null;

  constructor(options: SimulatorOptions = {}) {
    this.#options = options;
    const maps = {
      bridges: new Map(),
      trunks: new Map(),
      hosts: new Map(),
      clients: new Map(),
      daemons: new Map(),
      ports: new Map(),
      boots: new Map(),
      fences: new Map(),
    };
    const none = { arbiter: null, sharedDisk: null, serial: null, router: null, provider: null };
    this.#network = {
      sim: new SimulationEnvironment(options.seed ?? 1),
      ...maps,
      ...none,
      copy: (node) => this.#copy(node),
    };
    this.ports = new MacLocationTracker(this.#network.sim);
  }

  /** The scenario that was built. */
  get scenario(): Scenario {
    return this.#scenario!;
  }

  record(folder: string): void {
    this.#recordings = new SimulatedFlightRecordings(folder);
  }

  async build(scenario: Scenario): Promise<void> {
    this.#scenario = scenario;
    const files = new ScenarioConfigFiles(scenario);
    this.#files = files;
    const { sim, hosts, bridges } = this.#network;
    const clusters = new Map(Object.keys(scenario.topology.nodes).map((name) => [name, files.forNode(name)]));
    buildNetwork(this.#network, scenario, (name) => clusters.get(name)!);
    connectRouter(this.#network, scenario.topology, (name) => clusters.get(name)!);
    if (scenarioFaults(scenario).some(({ fault }) => fault === 'replay')) {
      for (const bridge of bridges.values()) bridge.record();
    }
    const later = [...clusters.keys()].map((name) => files.forNode(name, true));
    const all = [...clusters.values(), ...later, ...files.applicable()];
    connectProvider(this.#network, scenario, all);
    for (const [name, host] of hosts) this.#createDaemon(name, host, clusters.get(name)!);
    const floating = [...new Set(all.flatMap(floatingAddressIds))];
    this.#watcher = new AddressOwnerWatcher(sim, hosts, floating, this.#network);
    sim.clock.runUntil(SETTLE_MS);
  }

  /**
   * Boots a clone of the node. The invariant checkers ignore the state of its daemon, but the address watcher sees
   * which addresses its kernel answers for.
   */
  #copy(node: string): () => void {
    const { sim, hosts } = this.#network;
    const cluster = this.#files!.forNode(node);
    const copy = `${node}-copy`;
    const host = createClonedHost(this.#network, this.#scenario!, cluster, node);
    hosts.set(copy, host);
    const daemon = new Daemon({
      host,
      randomStreamName: copy,
      files: this.#files!,
      keys: new SimulatedKeys(KEY),
      settle: () => this.#settle(),
      journal: (at, entry) => this.#logEvent(copy, at, entry),
      made: () => {},
    });
    daemon.disk.copyFrom(this.#daemon(node).disk);
    sim.clock.after(BOOT_MS, () => daemon.startSoon());
    return () => {
      daemon.powerOff();
      host.powerOff();
      hosts.delete(copy);
    };
  }

  #createDaemon(name: string, host: Host, cluster: Cluster): void {
    const { stepped, pauseMs } = this.#options;
    host.onDatagram = () => this.#datagrams.push(this.#network.sim.clock.now);
    host.watchdog.onExpired = () => powerOff(this.#network.boots, daemon)();
    const key = this.#scenario!.differs[name]?.['key'] === undefined ? KEY : OTHER_KEY;
    const { provider, router } = this.#network;
    const trackPackages = provider && trackTranslatedAddresses(host);
    const daemon = new Daemon({
      host,
      files: this.#files!,
      keys: new SimulatedKeys(key),
      // The probes matter only if another host is there first. Other runs omit them, and so keep their known seeds.
      probesBeforeClaim:
        this.#scenario!.cluster['quorum'] === 'none' ||
        this.#scenario!.before.some((fault) => fault.startsWith('claim')),
      settle: () => this.#settle(),
      ...(this.#network.fences.size > 0 && { agents: () => new SimulatedFenceAgents(this.#network) }),
      ...(provider && { providerCommands: () => new SimulatedProviderCommands(host, provider, router) }),
      journal: (at, entry) => this.#logEvent(name, at, entry),
      ...(this.#network.sharedDisk && hasDiskArbiter(cluster) && { sharedDisk: this.#network.sharedDisk }),
      isArbiterUsable: (other) => isArbiterUsable(this.#network, other),
      ...(this.#network.serial && { serial: this.#network.serial }),
      made: (step, code) => {
        this.#note(name, `hands ${JSON.stringify(step)} ${code ?? 'done'}`);
        this.witness?.made?.(name, step, code);
      },
      ...(this.#recordings && { record: this.#recordings.writerFor(name) }),
      stepping: (...rest) => this.witness?.stepping?.(name, ...rest),
      stepped: (...rest) => {
        trackPackages?.(rest[2]);
        stepped?.(name, ...rest);
        this.witness?.stepped?.(name, ...rest);
      },
      ...(pauseMs === undefined
        ? {}
        : {
            pauseMs: (where) => {
              const ms = pauseMs(name, where);
              if (ms > 0) this.#disturb(ms);
              return ms;
            },
          }),
    });
    this.#network.daemons.set(name, daemon);
  }

  /** The simulated network, exposed for the invariant checkers. */
  get network(): Network {
    return this.#network;
  }

  get watcher(): AddressOwnerWatcher {
    return this.#watcher!;
  }

  /** Returns the parsed configuration file of the node or, with `later`, the file that replaces it. */
  clusterOf(node: string, later = false): Cluster {
    return this.#files!.forNode(node, later);
  }

  /** Whether the scenario has a configuration file that can replace a node's own. */
  get hasLaterFile(): boolean {
    return Object.keys(this.#scenario!.later ?? {}).length > 0;
  }

  /** Whether the scenario has configuration files that an operator can apply. */
  get appliesFiles(): boolean {
    return Object.keys(this.#scenario!.files).length > 0;
  }

  /**
   * Returns the name of the scenario's alternative configuration file that the node is running, or null if it runs none
   * of them.
   */
  appliedAt(node: string): string | null {
    const { digest } = this.#daemon(node).cluster;
    return (
      Object.keys(this.#scenario!.files).find(
        (name) => this.#files!.read(this.#files!.named(name)).digest === digest,
      ) ?? null
    );
  }

  /** Forgets an active fault without healing it, so that it can be injected again. */
  forget(fault: Fault): void {
    this.#healing.delete(JSON.stringify(fault));
  }

  /** Converts global simulation time to the time since the scenario began. */
  toScenarioTime(at: Ms): Ms {
    return at - this.#zero;
  }

  async startDaemon(node: string): Promise<void> {
    this.#daemon(node).start();
    if (this.#scenario?.world?.start !== 'together') this.#advance(READY_MS);
  }

  now(): Ms {
    return this.#network.sim.clock.now - this.#zero;
  }

  begin(): void {
    const { sim, clients, hosts } = this.#network;
    // Align the start so that probes are sent at whole milliseconds of scenario time.
    sim.clock.runUntil(Math.ceil(sim.clock.now));
    this.#zero = sim.clock.now;
    for (const [name, client] of clients) {
      const planned = this.#scenario!.topology.clients[name]!;
      for (const address of planned.probes) client.probe(address);
      if (planned.probes.length > 0) client.ports.use(planned.probes);
      for (const address of planned.tcp) client.connect(address);
      if (planned.requests ?? planned.sessions) client.load = new ClientLoad(client.host, hosts);
      for (const address of planned.requests ?? []) client.load?.request(address);
      for (const plan of planned.sessions ?? []) client.load?.keepOpen(plan);
    }
    const { multicast, asking } = this.#scenario!.topology;
    for (const [node, addresses] of Object.entries(asking)) {
      for (const address of addresses) this.#asking.push(new SimulatedClientProber(this.#host(node), address));
    }
    for (const prober of this.#asking) prober.asker.start();
    if (multicast) clients.get(multicast.from)?.stream(multicast.group);
  }

  async runUntil(at: Ms): Promise<void> {
    this.#network.sim.clock.runUntil(at + this.#zero);
  }

  /**
   * Returns the simulation time since which no fault was injected or active and no process was paused. Returns Infinity
   * if a fault is active.
   */
  calmSince(): Ms {
    return this.#healing.size > 0 ? Infinity : this.#disturbedUntil;
  }

  /** Returns the same as `calmSince`, but does not count clock drift, a daemon's orderly stop or a provider's fault. */
  faultFreeSince(): Ms {
    return this.activeFaults.every(isHarmless) ? this.#failedUntil : Infinity;
  }

  /** The faults that have yet to be healed, and the bursts of loss that have yet to end. */
  get activeFaults(): readonly Fault[] {
    return [...[...this.#healing.values()].map(({ fault }) => fault), ...this.#bursts];
  }

  /** A counter that increases whenever a fault is injected or healed, or a process is paused. */
  get disturbances(): number {
    return this.#disturbances;
  }

  #disturb(forMs: Ms, isFailure = true): void {
    this.#disturbances++;
    if (isFailure) this.#failedUntil = Math.max(this.#failedUntil, this.#network.sim.clock.now + forMs);
    this.#disturbedUntil = Math.max(this.#disturbedUntil, this.#network.sim.clock.now + forMs);
  }

  async injectFault(fault: Fault): Promise<void> {
    const key = JSON.stringify(fault);
    if (this.#healing.has(key)) {
      throw new FaultStateError(`the fault ${fault.fault} is already active. Heal it before injecting it again.`);
    }
    this.#note('world', `fault ${key}`);
    this.#disturb(faultDurationMs(fault), !isHarmless(fault));
    const parts = faultsOnBondPorts(this.#scenario!.topology, fault) ?? [fault];
    const heals = parts.flatMap((part) => injectFault(this.#network, part) ?? []);
    if (heals.length > 0) {
      this.#healing.set(key, { fault, heal: () => heals.forEach((heal) => heal()) });
      this.#faultHistory.begin(fault, this.#network.sim.clock.now);
    } else if (fault.fault === 'loss') {
      this.#trackBurst(fault);
    }
    this.onFault?.(fault, 'injected');
  }

  #trackBurst(fault: Fault): void {
    this.#bursts.add(fault);
    this.#network.sim.clock.after(faultDurationMs(fault), () => {
      this.#bursts.delete(fault);
      this.#disturb(0);
    });
  }

  async clearFault(fault: Fault): Promise<void> {
    const key = JSON.stringify(fault);
    const injection = this.#healing.get(key);
    if (!injection) throw new FaultStateError(`the fault ${fault.fault} cannot be healed, because it is not active`);
    this.#note('world', `heal ${key}`);
    this.#healing.delete(key);
    this.#disturb(0, !isProviderFault(fault));
    injection.heal();
    this.#faultHistory.end(fault, this.#network.sim.clock.now);
    this.onFault?.(fault, 'healed');
  }

  async runCommand(node: string, command: string[]): Promise<CommandResult> {
    if (command[0] === 'keygen') return simulateKeygen(this.#daemon(node), command);
    const request = this.#parseRequest(node, command);
    if (typeof request === 'string') return { code: 2, stdout: '', stderr: `${request}\n` };
    const daemon = this.#daemon(node);
    if (!daemon.runs) {
      return { code: 3, stdout: '', stderr: `cannot connect to batond: it is not running on ${node}\n` };
    }
    let answer: OperatorAnswer | undefined;
    daemon.ask(request, (given) => (answer = given));
    const until = this.now() + OPERATOR_WAITS_MS;
    while (answer === undefined && this.now() < until) this.#advance(1);
    if (answer === undefined) return { code: 3, stdout: '', stderr: `batond on ${node} does not answer\n` };
    const text = `${answer.text}\n`;
    if (answer.ok) return { code: 0, stdout: text, stderr: '' };
    return { code: answer.why === 'no-quorum' ? 4 : 1, stdout: '', stderr: text };
  }

  startCommand(node: string, command: string[]): void {
    const daemon = this.#daemon(node);
    this.#note('world', `asks ${node} ${command.join(' ')}`);
    if (command[0] === 'keygen') {
      simulateKeygen(daemon, command);
      return;
    }
    const request = this.#parseRequest(node, command);
    if (typeof request === 'string') throw new Error(request);
    if (daemon.awake) daemon.ask(request, () => {});
  }

  #parseRequest(node: string, command: string[]): OperatorRequest | string {
    return parseOperatorCommand(command, (name) => this.#daemon(node).files.addText(this.#files!.named(name)));
  }

  async kernelState(node: string): Promise<NodeKernelState> {
    const host = this.#host(node);
    const addresses = [...host.nics.values()].map((nic): [string, string[]] => {
      const reported = nic.addresses.filter((held) => !isLinkLocal(held.local));
      return [nic.name, reported.map((held) => `${held.local}/${held.prefixLength}`).sort()];
    });
    return {
      addresses: Object.fromEntries(addresses),
      routes: host.routes.list.filter(isConfiguredRoute).map(formatRoute).sort(),
    };
  }

  async status(node: string): Promise<NodeStatus | null> {
    this.#settle();
    return this.#daemon(node).status();
  }

  async briefStatus(node: string): Promise<BriefStatus | null> {
    this.#settle();
    return this.#daemon(node).briefStatus();
  }

  async activityStatus(node: string): Promise<ActivityStatus | null> {
    this.#settle();
    return this.#daemon(node).activityStatus();
  }

  journal(): (JournalEntry & { node: string })[] {
    return this.#journal.map((entry) => ({ ...entry, at: entry.at - this.#zero }));
  }

  /** Returns the names of the events that any node logged after that scenario time. */
  eventsAfter(at: Ms): JournalEntry['event'][] {
    return this.#journal.filter((entry) => entry.at - this.#zero > at).map(({ event }) => event);
  }

  probes(): ClientProbeReport[] {
    const toRelative = (at: Ms): Ms => at - this.#zero;
    return this.#probers().map((prober) => {
      const report = prober.report();
      return {
        ...report,
        gaps: report.gaps.map((gap) => ({ fromMs: toRelative(gap.fromMs), toMs: toRelative(gap.toMs) })),
      };
    });
  }

  portAttempts(): PortAttemptReport[] {
    return this.#clients((client) => client.ports.report(this.#zero));
  }

  faultIntervals(): FaultInterval[] {
    return this.#faultHistory.intervals(this.#zero);
  }

  programIntervals(): ProgramInterval[] {
    return [...this.#network.hosts.values()].flatMap(({ keeper }) => keeper.uptime.intervals(this.#zero));
  }

  connections(): TcpConnectionReport[] {
    return this.#clients((client) => client.connections.map((connection) => connection.report()));
  }

  /** Returns how many requests were lost, and how many sessions were reset, since that scenario time. */
  trafficSince(from: Ms): { lost: number; reset: number } {
    const lost = this.#clients(({ load }) => load?.lostAt ?? []).filter((at) => at - this.#zero >= from);
    return { lost: lost.length, reset: this.resets().filter(({ at }) => at >= from).length };
  }

  /** Returns the resets of the clients' sessions, in scenario time. */
  resets(): { client: string; address: string; at: Ms }[] {
    return this.#clients(({ load }) => load?.resets ?? []).map((reset) => ({ ...reset, at: reset.at - this.#zero }));
  }

  announcements(): ObservedAnnouncement[] {
    const seen = this.#clients((client) => client.announcements);
    return seen.map((one) => ({ ...one, at: one.at - this.#zero })).sort((a, b) => a.at - b.at);
  }

  async programs(node: string, name: string): Promise<number> {
    return this.#daemon(node).host.keeper.runningPrograms(name).length;
  }

  currentOwner(address: string): string | null {
    return this.#watcher?.holder(address) ?? null;
  }

  allOwners(address: string): string[] {
    return this.#watcher?.holders(address) ?? [];
  }

  ownershipIntervals(): OwnershipInterval[] {
    const ownerships = this.#watcher?.holds() ?? [];
    return ownerships.map((hold) => ({
      ...hold,
      fromMs: this.toScenarioTime(hold.fromMs),
      toMs: this.toScenarioTime(hold.toMs),
    }));
  }

  overlaps(): SplitBrainInterval[] {
    const overlaps = this.#watcher?.overlaps() ?? [];
    return overlaps.map((overlap) => ({
      ...overlap,
      fromMs: this.toScenarioTime(overlap.fromMs),
      toMs: this.toScenarioTime(overlap.toMs),
    }));
  }

  macLocations(): MacLocationInterval[] {
    return this.ports.stays(this.#zero);
  }

  async neighbour(client: string, address: string): Promise<string | null> {
    return this.#network.clients.get(client)?.host.neighbours.of(CLIENT_NIC, address)?.mac ?? null;
  }

  async reaches(client: string, address: string): Promise<boolean> {
    return this.#network.clients.get(client)?.reaches(address) === true;
  }

  multicastReceived(node: string, since: Ms): number {
    if (this.#scenario?.topology.multicast?.node !== node) return 0;
    return this.#datagrams.filter((at) => at - this.#zero >= since).length;
  }

  /** Returns the whole run so far as text, for golden files. */
  trace(): string {
    const heard = this.#clients((client) => client.announcements).map(
      ({ at, client, address, mac, form }): TraceLine => ({
        at,
        who: client,
        text: `hears ${form} ${address} is at ${mac}`,
      }),
    );
    return formatSimulationTrace([...this.#trace, ...heard], this.#zero);
  }

  async destroy(): Promise<void> {
    this.#recordings?.close();
    for (const daemon of this.#network.daemons.values()) daemon.kill();
    for (const map of [this.#network.daemons, this.#network.clients, this.#network.hosts, this.#network.bridges]) {
      map.clear();
    }
  }

  #logEvent(node: string, at: Ms, entry: JournalEntry): void {
    this.#journal.push({ ...entry, at, node });
    const { event, ...rest } = entry;
    this.#trace.push({ at, who: node, text: `${event} ${JSON.stringify({ ...rest, at: undefined })}` });
  }

  #note(who: string, text: string): void {
    this.#trace.push({ at: this.#network.sim.clock.now, who, text });
  }

  #settle(): void {
    const { clients } = this.#network;
    for (const { probes } of clients.values()) for (const { asker } of probes) asker.settle();
    for (const { asker } of this.#asking) asker.settle();
    for (const { connections } of clients.values()) for (const { asker } of connections) asker.settle();
  }

  #probers(): SimulatedClientProber[] {
    return [...this.#clients((client) => client.probes), ...this.#asking];
  }

  #clients<T>(take: (client: Client) => T[]): T[] {
    return [...this.#network.clients.values()].flatMap(take);
  }

  #advance(ms: Ms): void {
    const { clock } = this.#network.sim;
    clock.runUntil(clock.now + ms);
  }

  #host(name: string): Host {
    const host = this.#network.hosts.get(name);
    if (!host) throw new Error(`the topology has no node "${name}"`);
    return host;
  }

  #daemon(name: string): Daemon {
    const daemon = this.#network.daemons.get(name);
    if (!daemon) throw new Error(`the topology has no node "${name}"`);
    return daemon;
  }
}

function isHarmless(fault: Fault): boolean {
  return fault.fault === 'drift' || fault.fault === 'stop' || isProviderFault(fault);
}

/** Returns the duration of a fault that ends by itself. */
function faultDurationMs(fault: Fault): Ms {
  if (fault.fault === 'freeze-for') return fault.forMs;
  return cableFaultDurationMs(fault);
}
