/**
 * Simulates the worker that writes the lease to nftables in three steps: add an expiring token, check the lease, and
 * commit if the token still exists (rules G2 to G4). Each transaction takes as long as a kernel commit. The process may
 * be frozen between any two steps, but a submitted transaction still completes. A plain renewal takes the same steps with
 * packets (rule G9), which can wait in a queue just as long.
 */

import type { Timing } from '../../../src/base/cluster.js';
import { leaseMs } from '../../../src/base/lease-duration.js';
import type { Ms } from '../../../src/base/time.js';
import type { Action } from '../../../src/core/action.js';
import type { GateOutcome, Input } from '../../../src/core/input.js';
import type { DrainAction, RelayInput } from '../../../src/core/io/relay.js';
import {
  chooseTimeout,
  hasOrdinaryLease,
  isExtension,
  packetTimeouts,
  type PacketTimeouts,
} from '../../gate-extension.js';
import { generateGateTransactions, type GateTransactionResult, type GateTransaction } from '../../gate-write.js';
import type { Host } from '../host/host.js';
import type { SimulatedFirewallGate } from '../kernel/gate.js';
import type { Random } from '../random.js';

type WriteGate = Extract<Action, { kind: 'write-gate' }>;

/**
 * The duration of a commit. With probability `LOCK_CONTENTION_CHANCE`, it takes longer because another commit holds the
 * kernel's lock.
 */
const COMMIT_MS = { from: 0.05, to: 1 };
const CONTENDED_COMMIT_MS = { from: 5, to: 60 };
const LOCK_CONTENTION_CHANCE = 0.003;
/** The delay between a flush of the nftables rules and the notification about it. */
const NOTICE_MS = { from: 0.3, to: 3 };
/** The time that it takes to list the sockets of a package and to record or abort them. */
const DRAIN_MS = { from: 0.3, to: 3 };
const UNSUPPORTED = 'Operation not supported';

export interface GateWorkerOptions {
  host: Host;
  random: Random;
  /** The virtual IPs in the configuration file. */
  floating: readonly string[];
  tokenMs: Ms;
  /** Without these, every write is a transaction. */
  timeouts?: PacketTimeouts | undefined;
  /** Returns the time on this node's own clock, in which leases are expressed. */
  now: () => Ms;
  written: (id: number, outcome: GateOutcome, tookMs: Ms) => void;
  lost: (input: Extract<Input, { kind: 'gate-lost' }>) => void;
  /**
   * Called between any two steps of a write, at the points where the whole process, including this worker, may be
   * frozen.
   */
  mayPause: () => void;
}

export const packetTimeoutsOf = (timing: Timing): PacketTimeouts =>
  packetTimeouts(leaseMs(timing), timing.renewLateMaxMs);

export class SimulatedGateWorker {
  #options: GateWorkerOptions;
  #waiting: WriteGate | null = null;
  #busy = false;
  #ended = false;
  #frozen = 0;
  #held: (() => void)[] = [];
  #key = 0;
  #floating: ReadonlySet<string>;
  /** The virtual IPs of earlier configurations. They are kept until the first write under the current one. */
  #previousAddresses: string[] = [];
  readonly #history = { wasQuick: false };
  /** The ID of the newest request. */
  #posted = 0;
  #writing: WriteGate | null = null;
  /** The request that the kernel implements, if packets may extend its lease. */
  #extensible: WriteGate | null = null;
  #lastIdOfPreviousConfig = 0;

  constructor(options: GateWorkerOptions) {
    this.#options = options;
    this.#floating = new Set(options.floating);
    const { gate } = options.host;
    gate.install(options.floating);
    gate.onFlushed = () => this.#after(NOTICE_MS, () => this.#restoreRules());
  }

  /**
   * Applies a new list of virtual IPs. Additions take effect immediately, and removals with the first write that
   * is requested after this call.
   */
  applyConfig(floating: readonly string[], tokenMs: Ms, timeouts?: PacketTimeouts): void {
    this.#options = { ...this.#options, floating, tokenMs, timeouts };
    this.#extensible = null;
    this.#previousAddresses.push(...this.#floating);
    this.#floating = new Set(floating);
    this.#lastIdOfPreviousConfig = this.#posted;
    if (this.#options.host.gate.isInstalled) this.#options.host.gate.install(floating);
  }

  /**
   * Queues a write of the lease to the simulated nftables rules. If several writes are queued, only the newest is
   * performed.
   */
  post(action: WriteGate): void {
    this.#waiting = action;
    this.#posted = action.id;
    if (!this.#busy) this.#next();
  }

  /** Reports whether the kernel accepts the rules of relayed moves. */
  probeRelays(): RelayInput {
    return { kind: 'relay-probed', error: this.#options.host.gate.canRelay ? null : UNSUPPORTED };
  }

  /** Records or aborts the connections of a package that is being drained, and reports how many were open. */
  drain({ relay, addresses, does }: DrainAction, counted: (input: RelayInput) => void): void {
    const { gate, sockets } = this.#options.host;
    this.#after(DRAIN_MS, () => {
      const open = sockets.on(addresses);
      if (does === 'keep') gate.recordConnections(relay, open);
      else for (const connection of open) sockets.abort(connection);
      counted({ kind: 'connections-counted', relay, does, count: open.length });
    });
  }

  freeze(): void {
    this.#frozen++;
  }

  thaw(): void {
    if (--this.#frozen > 0) return;
    for (const held of this.#held.splice(0)) this.#go(held);
  }

  end(): void {
    this.#ended = true;
    this.#options.host.gate.onFlushed = () => {};
  }

  #next(): void {
    const action = this.#waiting;
    this.#waiting = null;
    this.#busy = action !== null;
    if (action === null) return;
    const { tokenMs, now, written } = this.#options;
    const startedAt = now();
    let newest = action;
    this.#writing = action;
    const newer = (): WriteGate | null => {
      if (this.#waiting === null) return null;
      newest = this.#waiting;
      this.#writing = newest;
      this.#waiting = null;
      return newest;
    };
    this.#advanceWrite(generateGateTransactions(action, { tokenMs, history: this.#history, now, newer }), (outcome) => {
      const isCurrent = outcome.ok && newest.id > this.#lastIdOfPreviousConfig;
      this.#extensible =
        isCurrent && hasOrdinaryLease(newest, now(), this.#options.timeouts?.leaseMs ?? 0) ? newest : null;
      written(newest.id, outcome, now() - startedAt);
      this.#next();
    });
  }

  #advanceWrite(
    write: ReturnType<typeof generateGateTransactions>,
    answer: (outcome: GateOutcome) => void,
    last: GateTransactionResult = 'done',
  ): void {
    const step = write.next(last);
    if (step.done) {
      answer(step.value);
      return;
    }
    const effect = this.#withPackets(step.value) ?? (() => this.#transact(step.value));
    const transact = (): void =>
      this.#commit(effect, (done) => {
        if (done === 'missing') answer(MISSING);
        else if (typeof done === 'object') answer(done);
        // The write came too late, because its token has expired. The Linux driver retries immediately, whereas the
        // simulator reports each refusal to the node, which requests a new write.
        else if (done === 'token-over') answer({ ok: false, why: 'late' });
        else this.#advanceWrite(write, answer, done);
      });
    if (step.value.do === 'act') this.#pausing(transact);
    else transact();
  }

  /** Returns the effect of the packets that make this step, or null if it needs a transaction. */
  #withPackets(asked: GateTransaction): (() => ReturnType<SimulatedFirewallGate['extend']>) | null {
    const { host, timeouts, now } = this.#options;
    const [written, order, key] = [this.#extensible, this.#writing!, this.#key];
    if (asked.do !== 'act' || !written || !timeouts || !isExtension(written, order, now(), timeouts.leaseMs)) {
      return null;
    }
    const choice = chooseTimeout(timeouts, asked.forMs);
    if (choice === null || !host.gate.isOpen()) return null;
    const { timeoutMs, repeatInMs } = choice;
    return () => {
      const result = host.gate.extend(key, timeoutMs);
      if (result === 'done' && repeatInMs !== undefined) {
        host.sim.clock.after(repeatInMs, () => {
          if (!this.#ended && this.#frozen === 0 && this.#posted === order.id) host.gate.repeatExtension(repeatInMs);
        });
      }
      return result;
    };
  }

  #transact(asked: GateTransaction): GateTransactionResult | 'missing' | GateOutcome {
    const { gate, nics } = this.#options.host;
    switch (asked.do) {
      case 'arm':
        return gate.arm(++this.#key, asked.forMs);
      case 'act':
        if (asked.relays.length > 0 && !gate.canRelay) return { ok: false, why: 'failed', text: UNSUPPORTED };
        if (asked.relays.some(({ nic }) => !nics.has(nic))) return { ok: false, why: 'failed', text: 'No such device' };
        return this.#done(gate.open(this.#key, asked.held, asked.forMs, asked.relays));
      case 'close':
        return this.#done(gate.close([]));
      case 'expire':
        return gate.close([...gate.held]);
    }
  }

  /**
   * Stops filtering the addresses of earlier configurations after the first successful lease write under the current
   * one.
   */
  #done<T extends string>(outcome: T): T {
    if (outcome !== 'done' || this.#writing!.id <= this.#lastIdOfPreviousConfig) return outcome;
    this.#previousAddresses = [];
    this.#options.host.gate.setFloatingAddresses(this.#floating);
    return outcome;
  }

  /**
   * Commits a transaction. The kernel commits even if the process is frozen, and the process reads the result once it
   * runs.
   */
  #commit<T>(effect: () => T, then: (result: T) => void): void {
    const { host, random } = this.#options;
    const span = random.unit() < LOCK_CONTENTION_CHANCE ? CONTENDED_COMMIT_MS : COMMIT_MS;
    const { boot } = host;
    host.sim.clock.after(host.slowMs + random.between(span.from, span.to), () => {
      // The host lost power during the commit.
      if (host.boot !== boot) return;
      const result = effect();
      this.#pausing(() => then(result));
    });
  }

  #restoreRules(): void {
    const { host, lost } = this.#options;
    this.#extensible = null;
    this.#commit(
      () => host.gate.install([...this.#floating, ...this.#previousAddresses]),
      () =>
        lost({
          kind: 'gate-lost',
          text: "baton's nftables tables were removed",
          ...(host.gate.hasRelays && { relaysRestored: true }),
        }),
    );
  }

  #pausing(run: () => void): void {
    if (!this.#ended) this.#options.mayPause();
    this.#go(run);
  }

  #after(span: { from: Ms; to: Ms }, run: () => void): void {
    this.#options.host.sim.clock.after(this.#options.random.between(span.from, span.to), () => this.#go(run));
  }

  #go(run: () => void): void {
    if (this.#ended) return;
    if (this.#frozen > 0) this.#held.push(run);
    else run();
  }
}

const MISSING: GateOutcome = { ok: false, why: 'failed', text: 'No such file or directory' };
