/**
 * Defines the interface of the invariants, each of which has its own small file. They are checked against facts of the
 * cluster, never against a daemon's own view.
 *
 *   simulation ───────scene.ts──┐
 *                               ├──▶ facts, events ──▶ invariants ──violated──▶ scenario run, explorer, replay
 *   flight recordings ──replay──┘
 */

import type { MacLocationInterval } from '../../../drivers/lab.js';
import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { ProviderRequest } from '../../../drivers/simulator/provider/provider.js';
import type { TrafficEvent } from '../../../drivers/simulator/wire.js';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Action, KernelNetworkChange } from '../../core/action.js';
import type { Address, Input, Route } from '../../core/input.js';
import type { GateRelay } from '../../core/io/relay.js';
import type { Node } from '../../core/node.js';
import type { JournalEntry } from '../../core/status.js';

/** The rule number of an invariant, such as `S1`. */
export type InvariantName = `S${number}` | `L${number}`;

export interface ActualNicState {
  readonly name: string;
  readonly admin: boolean;
  readonly carrier: boolean;
  readonly addresses: readonly Address[];
}

/**
 * The actual kernel state of one node, regardless of its daemon's view. For recordings, it is the state that the daemon
 * last observed.
 */
export interface ActualHostState {
  readonly powered: boolean;
  /**
   * The number of times that the host has lost power, which matters because some power switches restore it at once. It
   * is 0 for recordings.
   */
  readonly powerLosses: number;
  /** The time since which the daemon has been running, or Infinity if it is not running. */
  readonly runsSince: Ms;
  /** The time since which the daemon has been running without being frozen. */
  readonly awakeSince: Ms;
  /** The total extra time for which the kernel has blocked the netlink worker's calls. It is 0 for recordings. */
  readonly heldMs: Ms;
  /** Whether the gate (baton's nftables rules that block virtual IPs without a lease) is installed. */
  readonly gateStands: boolean;
  /**
   * The time until the node's lease expires in the kernel, whose nftables rules then block the virtual IPs. If it is
   * not positive, they are blocked already.
   */
  readonly leaseLeftMs: Ms;
  /** Returns whether the gate (baton's nftables rules) allows traffic for the address. */
  lets(address: string): boolean;
  /** The relayed moves whose rules are in effect in the gate. There are none without a lease. */
  readonly relays: readonly GateRelay[];
  nics(): Iterable<ActualNicState>;
  /** Returns the host's routes. An unchanged list has the same objects in the same order. */
  routes(): readonly Route[];
  /** Returns the value of a sysctl under /proc/sys/net, or undefined if it does not exist or was never observed. */
  setting(name: string): string | undefined;
}

/** The facts that an invariant may inspect. */
export interface ClusterFacts {
  readonly cluster: Cluster;
  /** The names of the nodes. */
  readonly nodes: readonly string[];
  /** The virtual IPs, in canonical form and without prefix lengths. */
  readonly floating: readonly string[];
  /**
   * Returns the time on the clock that all nodes share. For recordings, it is their host's clock, or is estimated from
   * the heartbeats between the nodes.
   */
  now(): Ms;
  /** Runs the callback after the delay, if the run lasts that long. */
  after(ms: Ms, run: () => void): void;
  host(node: string): ActualHostState;
  /** Returns the nodes that would answer for the virtual IP. */
  answering(address: string): readonly string[];
  /**
   * Returns the time since which no fault has been active and no process paused. Returns Infinity if one is now, or if
   * that is unknown.
   */
  calmSince(): Ms;
  /**
   * Whether no key could authenticate the input that a node is about to handle. The simulator tracks the sender
   * instead.
   */
  readonly isUnopened: boolean;
  /** The simulation. It is null when only recordings are available. */
  readonly lab: SimulatorLab | null;
  violated(name: InvariantName, text: string, kind?: 'report'): void;
}

/** An event log entry of one node, with its time on the clock that all nodes share. */
export type NodeEvent = JournalEntry & { node: string };

export interface Invariant {
  readonly name: InvariantName;
  /**
   * Called when an address, baton's nftables rules, a cable or a daemon has changed. `touched` lists the nodes whose
   * kernel tables, NICs or daemons changed.
   */
  changed?(touched: ReadonlySet<string>): void;
  /** Called before a node's state machine handles an input. `at` is the time on that node's own clock. */
  stepping?(node: string, input: Input, machine: Node, at: Ms): void;
  stepped?(node: string, input: Input, actions: readonly Action[], machine: Node): void;
  /** Called for each event log entry, after the step that wrote it. */
  journalled?(entry: NodeEvent, machine: Node): void;
  /** Called when the node's netlink worker has made a kernel change. */
  made?(node: string, step: KernelNetworkChange): void;
  /** Called when an ARP or neighbor discovery frame from a node's daemon has passed that node's nftables rules. */
  spoken?(host: string, bytes: Uint8Array): void;
  /** Called when frames from a MAC leave a different NIC than before. */
  macMoved?(from: MacLocationInterval, to: MacLocationInterval): void;
  /** Called for each packet that passes a gate, and when a client notices a loss or a reset. Recordings have none. */
  traffic?(event: TrafficEvent): void;
  /** Called when a node starts a command that calls the provider's API. Recordings have none. */
  providerAsked?(request: ProviderRequest): void;
  /** Called when a fault has been injected or healed. Recordings have none. */
  faulted?(fault: Fault, isInjected: boolean): void;
  /**
   * Returns whether a time limit that began by the given time is still running, so that ending the faults or the run now
   * would leave the rule untested.
   */
  isWaiting?(begunBy: Ms): boolean;
  /** Activates an invariant that holds only from a certain time, which the caller knows. */
  arm?(): void;
  /** Called at the end, when all faults are healed and the cluster is in a steady state. */
  ended?(): void;
}

/** Dispatches each hook to the invariants that implement it. */
export class InvariantSet {
  readonly #list: readonly Invariant[];
  readonly #facts: ClusterFacts;
  readonly #by: { [Hook in keyof Required<Invariant>]: Invariant[] };

  constructor(facts: ClusterFacts, list: readonly Invariant[]) {
    this.#facts = facts;
    this.#list = list;
    const having = (hook: keyof Invariant): Invariant[] => list.filter((one) => one[hook] !== undefined);
    this.#by = {
      name: [],
      changed: having('changed'),
      stepping: having('stepping'),
      stepped: having('stepped'),
      journalled: having('journalled'),
      made: having('made'),
      spoken: having('spoken'),
      macMoved: having('macMoved'),
      traffic: having('traffic'),
      providerAsked: having('providerAsked'),
      faulted: having('faulted'),
      isWaiting: having('isWaiting'),
      arm: having('arm'),
      ended: having('ended'),
    };
  }

  get names(): InvariantName[] {
    return [...new Set(this.#list.map(({ name }) => name))].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  }

  changed(touched: ReadonlySet<string>): void {
    for (const invariant of this.#by.changed) invariant.changed!(touched);
  }

  stepping(node: string, input: Input, machine: Node, at: Ms): void {
    for (const invariant of this.#by.stepping) invariant.stepping!(node, input, machine, at);
  }

  stepped(node: string, input: Input, actions: readonly Action[], machine: Node): void {
    for (const invariant of this.#by.stepped) invariant.stepped!(node, input, actions, machine);
    for (const action of actions) {
      if (action.kind !== 'journal') continue;
      const nodeEvent = { ...action.entry, at: this.#facts.now(), node };
      for (const invariant of this.#by.journalled) invariant.journalled!(nodeEvent, machine);
    }
  }

  made(node: string, step: KernelNetworkChange): void {
    for (const invariant of this.#by.made) invariant.made!(node, step);
  }

  spoken(host: string, bytes: Uint8Array): void {
    for (const invariant of this.#by.spoken) invariant.spoken!(host, bytes);
  }

  macMoved(from: MacLocationInterval, to: MacLocationInterval): void {
    for (const invariant of this.#by.macMoved) invariant.macMoved!(from, to);
  }

  traffic(event: TrafficEvent): void {
    for (const invariant of this.#by.traffic) invariant.traffic!(event);
  }

  providerAsked(request: ProviderRequest): void {
    for (const invariant of this.#by.providerAsked) invariant.providerAsked!(request);
  }

  faulted(fault: Fault, isInjected: boolean): void {
    for (const invariant of this.#by.faulted) invariant.faulted!(fault, isInjected);
  }

  isWaiting(begunBy: Ms): boolean {
    return this.#by.isWaiting.some((one) => one.isWaiting!(begunBy));
  }

  arm(): void {
    for (const invariant of this.#by.arm) invariant.arm!();
  }

  ended(): void {
    for (const invariant of this.#by.ended) invariant.ended!();
  }
}
