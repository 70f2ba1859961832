/**
 * Reconstructs a host from its recordings: the kernel state from what the daemon observed, and the gate (the nftables
 * rules that enforce the lease) from what the daemon wrote.
 */

import type { Ms } from '../../base/time.js';
import type { Action, KernelNetworkChange } from '../../core/action.js';
import type { Input, NicObservation, Route } from '../../core/input.js';
import type { GateRelay } from '../../core/io/relay.js';
import type { GateState } from '../../core/takeover/floating/state.js';
import type { ActualHostState, ActualNicState } from '../invariant/invariant.js';

const SYSCTL = /^(ipv[46]\/(?:conf|neigh)\/)([^/]+)(\/\w+)$/;

export class RecordedHost implements ActualHostState {
  runsSince: Ms = Infinity;
  awakeSince: Ms = Infinity;
  readonly powered = true;
  powerLosses = 0;
  readonly heldMs = 0;
  readonly #now: () => Ms;
  #hasGate: boolean;
  #wantsGate: boolean;
  readonly #observed = new Map<string, NicObservation>();
  /** The link state from the lock-free carrier poll. The kernel may delay its own carrier notification by a second. */
  readonly #polled = new Map<string, Pick<ActualNicState, 'admin' | 'carrier'>>();
  #routes: Route[] = [];
  #held: ReadonlySet<string> = new Set();
  #endsAt: Ms = -Infinity;
  #relays: readonly GateRelay[] = [];
  readonly #writes = new Map<number, { held: readonly string[]; relays: readonly GateRelay[]; endsAt: Ms }>();
  readonly #changes = new Map<
    number,
    { steps: readonly KernelNetworkChange[]; undo: readonly KernelNetworkChange[] }
  >();
  /** The kernel changes that were made but have not been observed yet. */
  #made: KernelNetworkChange[] = [];
  #lastAt: Ms = -Infinity;

  constructor(hasGate: boolean, now: () => Ms) {
    this.#hasGate = this.#wantsGate = hasGate;
    this.#now = now;
  }

  /** Follows the node's configuration. A gate that it adds exists from its first write. */
  configureGate(isWanted: boolean): void {
    this.#wantsGate = isWanted;
    this.#hasGate &&= isWanted;
  }

  get gateStands(): boolean {
    return this.#hasGate;
  }

  /** Whether the daemon has reported the host's interfaces. Until then, their addresses and routes are unknown, not absent. */
  get isObserved(): boolean {
    return this.#observed.size > 0;
  }

  get leaseLeftMs(): Ms {
    return this.#endsAt - this.#now();
  }

  lets(address: string): boolean {
    return !this.#hasGate || (this.#held.has(address) && this.#now() < this.#endsAt);
  }

  get relays(): readonly GateRelay[] {
    return this.#now() < this.#endsAt ? this.#relays : [];
  }

  *nics(): Iterable<ActualNicState> {
    for (const observation of this.#observed.values()) {
      const { admin, carrier } = this.#polled.get(observation.nic) ?? observation;
      yield { name: observation.nic, admin, carrier, addresses: observation.addresses };
    }
  }

  routes(): readonly Route[] {
    return this.#routes;
  }

  /** Returns undefined between two daemon runs, when the last observation is out of date. */
  setting(name: string): string | undefined {
    if (this.runsSince === Infinity) return undefined;
    const [, before, nic, after] = SYSCTL.exec(name) ?? [];
    return nic === undefined ? undefined : this.#observed.get(nic)?.settings[`${before!}{nic}${after!}`];
  }

  has(address: string): boolean {
    for (const { admin, addresses } of this.#observed.values()) {
      if (admin && addresses.some(({ local }) => local === address)) return true;
    }
    return false;
  }

  /**
   * Applies an input before the state machine handles it. Returns the netlink worker's changes that have now become
   * visible.
   */
  handleInput(input: Input): KernelNetworkChange[] {
    switch (input.kind) {
      case 'started':
        this.#begin(input.hostUpMs);
        break;
      case 'stalled':
        this.awakeSince = this.#now();
        break;
      case 'carrier-changed':
        if (input.state === 'missing') this.#polled.delete(input.nic);
        else this.#polled.set(input.nic, { admin: input.state !== 'admin', carrier: hasCarrier(input.state) });
        break;
      case 'host-observed':
        this.#observe(input.nics, input.missing);
        return this.#made.splice(0);
      case 'host-changed':
        this.#change(input);
        break;
      case 'gate-written':
        this.#gate(input.id, input.outcome.ok);
        break;
      case 'gate-lost':
        this.#held = new Set();
        this.#endsAt = -Infinity;
        break;
      default:
    }
    this.#lastAt = this.#now();
    return [];
  }

  /**
   * Records the nftables updates and kernel changes that the node requests. Adding `clockOffsetMs` converts the node's
   * clock to the clock that all recordings share.
   */
  recordActions(actions: readonly Action[], clockOffsetMs: Ms): void {
    for (const action of actions) {
      if (action.kind === 'write-gate') {
        const endsAt = action.leaseEnd === null ? -Infinity : action.leaseEnd + clockOffsetMs;
        this.#writes.set(action.id, { held: action.held, relays: action.relays ?? [], endsAt });
      } else if (action.kind === 'change-host') {
        this.#changes.set(action.id, { steps: action.steps, undo: action.undo ?? [] });
      }
    }
  }

  /**
   * Restores the host as its daemon knew it, for a recording that begins mid-run. `clockOffsetMs` is the same as in
   * `recordActions`.
   */
  restore(nics: readonly NicObservation[], gate: Pick<GateState, 'known' | 'pending'>, clockOffsetMs: Ms): void {
    this.runsSince = this.awakeSince = this.#now();
    this.#observe(nics, []);
    const common = (leaseEnd: Ms | null): Ms => (leaseEnd === null ? -Infinity : leaseEnd + clockOffsetMs);
    this.#held = new Set(gate.known?.held);
    this.#relays = gate.known?.relays ?? [];
    this.#endsAt = common(gate.known?.leaseEnd ?? null);
    for (const { id, held, relays = [], leaseEnd } of gate.pending) {
      this.#writes.set(id, { held, relays, endsAt: common(leaseEnd) });
    }
  }

  /** Handles the exit of the daemon. The kernel state remains. */
  end(): void {
    this.runsSince = this.awakeSince = Infinity;
    this.#writes.clear();
    this.#changes.clear();
    this.#made = [];
  }

  /**
   * The time, on the clock that all recordings share, at which the lease in the node's nftables rules expires and they
   * block its virtual IPs.
   */
  get closesAt(): Ms {
    return this.#endsAt;
  }

  #begin(hostUpMs: Ms): void {
    this.runsSince = this.awakeSince = this.#now();
    if (this.#now() - hostUpMs <= this.#lastAt) return;
    // The host has rebooted since the previous run.
    this.powerOff();
  }

  /** Discards the kernel state. */
  powerOff(): void {
    if (this.isObserved) this.powerLosses++;
    this.#held = new Set();
    this.#endsAt = -Infinity;
    this.#observed.clear();
    this.#polled.clear();
    this.#routes = [];
  }

  #observe(nics: readonly NicObservation[], missing: readonly string[]): void {
    for (const name of missing) this.#observed.delete(name);
    for (const observation of nics) this.#observed.set(observation.nic, observation);
    // Remove duplicates, because a multipath route is reported on each of its NICs.
    const known = new Map(this.#routes.map((route) => [JSON.stringify(route), route]));
    const routes = new Map<string, Route>();
    for (const { routes: shown } of this.#observed.values()) {
      for (const route of shown) {
        const text = JSON.stringify(route);
        const key = route.nextHops === undefined ? text : JSON.stringify({ ...route, nic: '' });
        if (!routes.has(key)) routes.set(key, known.get(text) ?? route);
      }
    }
    this.#routes = [...routes.values()];
  }

  #change({ id, failed, undone }: Extract<Input, { kind: 'host-changed' }>): void {
    const change = this.#changes.get(id);
    this.#changes.delete(id);
    if (change === undefined) return;
    const done = failed === undefined ? change.steps : change.steps.slice(0, failed.step);
    this.#made.push(...done, ...(undone ? change.undo.slice(0, done.length).reverse() : []));
  }

  #gate(id: number, isDone: boolean): void {
    const write = this.#writes.get(id);
    for (const known of [...this.#writes.keys()]) if (known <= id) this.#writes.delete(known);
    if (!isDone || write === undefined) return;
    this.#hasGate = this.#wantsGate;
    this.#held = new Set(write.held);
    this.#relays = write.relays;
    this.#endsAt = write.endsAt;
  }
}

function hasCarrier(state: Extract<Input, { kind: 'carrier-changed' }>['state']): boolean {
  return state === 'up' || state === 'blinked';
}
