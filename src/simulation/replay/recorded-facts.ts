/** Exposes a cluster's recordings to the invariants as facts: what its nodes observed, on a common clock. */

import type { Cluster } from '../../base/cluster.js';
import { withoutZone } from '../../base/ip.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { RecordedInput } from '../../core/io/recording.js';
import type { GateRelay } from '../../core/io/relay.js';
import { floatingAddressIds } from '../../core/takeover/floating/floating-address.js';
import { usesGate } from '../../core/takeover/floating/gate-request.js';
import { ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../core/wire/ethernet.js';
import { allInvariants, type InvariantOptions } from '../invariant/all.js';
import { InvariantSet, type ClusterFacts, type InvariantName } from '../invariant/invariant.js';
import type { RecordingPlayer } from './player.js';
import { RecordedHost } from './recorded-host.js';
import { RecordedAddressOwnership } from './recorded-owners.js';

interface Timer {
  at: Ms;
  run: () => void;
}

export class RecordedClusterFacts implements ClusterFacts {
  readonly lab = null;
  isUnopened = false;
  readonly cluster: Cluster;
  readonly nodes: readonly string[];
  readonly floating: readonly string[];
  readonly invariants: InvariantSet;
  readonly ownership: RecordedAddressOwnership;
  /** The nodes whose recording has ended. */
  readonly ended = new Set<string>();
  readonly #hosts = new Map<string, RecordedHost>();
  readonly #violated: ClusterFacts['violated'];
  readonly #timers: Timer[] = [];
  readonly #unobservedFailovers = new Map<string, Action[]>();
  #now: Ms;

  constructor(
    clusters: readonly Cluster[],
    from: Ms,
    violated: (name: InvariantName, text: string) => void,
    options: InvariantOptions = {},
  ) {
    this.cluster = clusters[0]!;
    this.#now = from;
    this.#violated = violated;
    this.nodes = [...new Set(clusters.flatMap(({ nodes }) => nodes.map(({ name }) => name)))];
    this.floating = [...new Set(clusters.flatMap(floatingAddressIds))];
    for (const name of this.nodes) this.#hosts.set(name, new RecordedHost(usesGate(this.cluster), () => this.#now));
    this.invariants = new InvariantSet(this, allInvariants(this, options));
    this.ownership = new RecordedAddressOwnership(this, from);
  }

  now(): Ms {
    return this.#now;
  }

  after(ms: Ms, run: () => void): void {
    const at = this.#now + ms;
    const place = this.#timers.findIndex((timer) => timer.at > at);
    this.#timers.splice(place < 0 ? this.#timers.length : place, 0, { at, run });
  }

  host(node: string): RecordedHost {
    return this.#hosts.get(node)!;
  }

  answering(address: string): readonly string[] {
    return this.nodes.filter(
      (name) =>
        this.host(name).has(withoutZone(address)) && (this.host(name).lets(address) || this.#isOpened(name, address)),
    );
  }

  /**
   * Returns whether a relay has opened the node's gate for the address. A recording does not show the frame that does
   * so, and it is assumed to arrive as soon as the source node forwards.
   */
  #isOpened(node: string, address: string): boolean {
    const find = (name: string, step: GateRelay['step']): GateRelay | undefined =>
      this.host(name).relays.find((relay) => relay.step === step && relay.addresses.includes(address));
    const armed = find(node, 'armed');
    return armed !== undefined && this.nodes.some((name) => find(name, 'forwarding')?.id === armed.id);
  }

  calmSince(): Ms {
    return Infinity;
  }

  violated(name: InvariantName, text: string): void {
    this.#violated(name, text);
  }

  /** Advances the clock to the given time and runs all timers that are due. */
  advance(to: Ms): void {
    for (let next = this.#timers[0]; next !== undefined && next.at <= to; next = this.#timers[0]) {
      this.#timers.shift();
      this.#now = Math.max(this.#now, next.at);
      next.run();
    }
    this.#now = Math.max(this.#now, to);
  }

  /** Restores a node's state for a recording that begins now, in the middle of a daemon run. */
  restore({ tape, machine }: RecordingPlayer): void {
    const { node, at } = tape.start;
    const { host, takeover } = machine.state;
    this.host(node).restore(Object.values(host), takeover.floating.gate, this.#now - at);
    this.#watchGate(node);
    this.#changed(node);
  }

  /**
   * Plays one input of one node at the current time. Actions that disagree with the recording never happened, and are
   * ignored.
   */
  play(player: RecordingPlayer, entry: RecordedInput): void {
    const { node } = player.tape.start;
    const { invariants } = this;
    const host = this.host(node);
    const closesAt = host.closesAt;
    this.ended.delete(node);
    this.isUnopened = entry.opened !== undefined && entry.opened.every((plain) => plain === null);
    invariants.stepping(node, entry.input, player.machine, entry.at);
    const made = host.handleInput(entry.input);
    const actions = player.step(entry);
    host.configureGate(usesGate(player.machine.cluster));
    if (player.differs !== null) {
      // Although the replay has diverged, this input was really recorded, so the kernel changes that it shows are still
      // passed to the invariants.
      for (const step of made) invariants.made(node, step);
      this.#changed(node);
      return;
    }
    for (const name of this.ended) if (isDeclaredOff(name, entry)) this.host(name).powerOff();
    host.recordActions(actions, this.#now - entry.at);
    invariants.stepped(node, entry.input, this.#withObservedFailovers(node, entry, actions), player.machine);
    for (const step of made) invariants.made(node, step);
    for (const action of actions) {
      if (action.kind === 'send-frame' && isArpOrNdp(action.bytes)) invariants.spoken(node, action.bytes);
    }
    if (host.closesAt !== closesAt) this.#watchGate(node);
    this.#changed(node);
  }

  /** A daemon logs an interface failover before it observes the result, so the invariants get that event with the observation. */
  #withObservedFailovers(node: string, { input }: RecordedInput, actions: readonly Action[]): Action[] {
    const isFailover = (action: Action): boolean => action.kind === 'journal' && action.entry.event === 'switch-done';
    const waiting = input.kind === 'started' ? [] : (this.#unobservedFailovers.get(node) ?? []);
    const due = input.kind === 'host-observed' ? waiting.splice(0) : [];
    this.#unobservedFailovers.set(node, [...waiting, ...actions.filter(isFailover)]);
    return [...due, ...actions.filter((action) => !isFailover(action))];
  }

  /** Handles the end of the node's recorded run. */
  end(node: string): void {
    this.host(node).end();
    this.ended.add(node);
    this.#changed(node);
  }

  #watchGate(node: string): void {
    const { closesAt } = this.host(node);
    if (closesAt > this.#now) this.after(closesAt - this.#now, () => this.#changed(node));
  }

  #changed(node: string): void {
    if (this.host(node).isObserved) this.invariants.changed(new Set([node]));
    this.ownership.update();
  }
}

/** A recording does not show why it ends. Its gate counts as open until the lease expires, unless an agent or operator says otherwise. */
function isDeclaredOff(node: string, { input, journal = [] }: RecordedInput): boolean {
  if (journal.some(({ event, peer, to }) => event === 'fencing' && peer === node && to === 'done')) return true;
  if (input.kind !== 'operator-asked') return false;
  const { request } = input;
  if (request.ask === 'cluster-run') return request.force === true && request.dryRun !== true;
  return request.ask === 'node-fenced' && request.node === node && request.dryRun !== true;
}

function isArpOrNdp(bytes: Uint8Array): boolean {
  const etherType = ((bytes[12] ?? 0) << 8) | (bytes[13] ?? 0);
  return etherType === ETHERTYPE_ARP || etherType === ETHERTYPE_IPV6;
}
