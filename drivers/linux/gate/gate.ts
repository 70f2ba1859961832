/**
 * The engine's interface to the gate (the nftables rules that enforce the lease). It queues requests and passes them to
 * `GateTableWriter` one at a time, except that a plain renewal of the lease overtakes other work. It runs in the engine thread, and only the system calls, which may block, run in the
 * thread `baton-gate`.
 *
 *   engine ──write-gate──▶ gate ──transactions──▶ nf_tables
 *          ◀──gate-written, gate-lost──  ◀──other programs' transactions──
 *   netlink worker ──real server addresses──▶
 */

import { nextBackOffMs } from '../../../src/base/back-off.js';
import type { Ms } from '../../../src/base/time.js';
import type { DrainAction } from '../../../src/core/io/relay.js';
import type { ClientRulePort } from '../clients/rule-writer.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { ConnectionDrainer } from './drain.js';
import type { GateAction, GateConfig, GateInput, FirewallGateChannel, GateConfigUpdate } from './gate-port.js';
import { GateTableWriter, type GatekeeperOptions } from './gatekeeper.js';
import { ForeignChangeDetector } from './watch.js';

/** The gate asks this often whether another program has changed the ruleset, and also after each piece of work. */
const POLL_MS: Ms = 100;
/** The tables are checked this long after such a change has been noticed, and never more often than that. */
const CHECK_DELAY_MS: Ms = 5;
/**
 * Each check is followed by an equally long pause, up to this limit, so that a busy firewall takes at most half of the
 * engine's time.
 */
const CHECK_PAUSE_MAX_MS: Ms = 100;
/** The kernel's support for relayed moves and for renewal by packets is tested this long after the tables exist, so as not to delay the startup. */
const PROBE_DELAY_MS: Ms = 50;
/** A firewall reload may consist of several transactions, each of which can delete the tables again. */
const RELOAD_ATTEMPTS = 3;
const RETRY_MS: Ms = 20;
const RETRY_MAX_MS: Ms = 1000;

/** A queued piece of work, which must never throw. */
type Task = () => Promise<void> | void;
type Work = GateAction | GateConfigUpdate | Task;

export class Gate implements FirewallGateChannel {
  readonly #keeper: GateTableWriter;
  readonly #drainer: ConnectionDrainer;
  readonly #queue: Work[] = [];
  /** The work in progress. */
  #current: Work | undefined;
  #handleInput: (input: GateInput) => void = () => undefined;
  #log: (text: string) => void = () => undefined;
  readonly #foreignChanges = new ForeignChangeDetector();
  #isCheckScheduled = false;
  #pauseUntil: Ms = 0;
  #realServerAddresses: readonly string[] = [];
  #realServerRetry: NodeJS.Timeout | undefined;
  #retryMs: Ms = RETRY_MS;
  #lastError = '';
  #isProbeScheduled = false;
  #isInstallScheduled = false;

  readonly clientRules: ClientRulePort = {
    logFailure: (error) => this.#logErrorOnce(`cannot count the clients of the virtual IPs: ${errorText(error)}`),
    hasTable: () => this.#keeper.tablesExist,
    isInstalled: () => this.#keeper.tablesExist && this.#keeper.clientRules.isInstalled,
    families: () => this.#keeper.clientRules.families,
    write: (lists) =>
      this.#inTurn(() => (this.#keeper.tablesExist ? this.#keeper.clientRules.write(lists) : undefined)),
    remove: () => this.#inTurn(() => (this.#keeper.tablesExist ? this.#keeper.clientRules.remove() : undefined)),
  };

  /**
   * Starts creating baton's nftables tables, or adopting the ones that an earlier run left. Throws if a netlink socket
   * cannot be opened.
   */
  constructor(data: GateConfig, options: GatekeeperOptions = {}) {
    this.#keeper = new GateTableWriter(data, options);
    this.#drainer = new ConnectionDrainer(this.#keeper.relays, (work) => this.#inTurn(work));
    this.#enqueue(() => this.#establish());
    setInterval(() => {
      // A transaction in progress may have raised the generation before `GateTableWriter` has counted it.
      if (this.#current === undefined) this.#checkIfOthersWrote();
    }, POLL_MS).unref();
  }

  onInput(handler: (input: GateInput) => void): void {
    this.#handleInput = handler;
  }

  onNote(handler: (text: string) => void): void {
    this.#log = handler;
  }

  post(action: GateAction | DrainAction | GateConfigUpdate): void {
    if (action.kind === 'drain-connections') return void this.#drain(action);
    this.#keeper.packets.interrupt();
    this.#enqueue(action);
    void this.#overtake();
  }

  get firewallVersion(): number {
    return this.#foreignChanges.changes;
  }

  get renewalProblem(): string | null {
    return this.#keeper.packets.problem;
  }

  settle(done: () => void): void {
    // `done` is never called synchronously, because this call may be part of a state machine step.
    this.#enqueue(() => Promise.resolve().then(done));
  }

  /**
   * Sets the virtual IPs for which this host is a load balancer's real server, as detected by the netlink
   * worker.
   */
  setRealServerAddresses(addresses: readonly string[]): void {
    this.#realServerAddresses = addresses;
    this.#enqueue(() => this.#writeRealServerAddresses());
  }

  #enqueue(work: Work): void {
    this.#queue.push(work);
    if (this.#current === undefined) void this.#work();
  }

  /** Makes the next write at once if it needs no transaction, because the task in progress may be waiting for nftables. */
  async #overtake(): Promise<void> {
    const action = this.#queue.find((work) => !isTask(work));
    if (!isTask(this.#current) || isTask(action) || action?.kind !== 'write-gate') return;
    const begin = monotonicMs();
    if (!(await this.#keeper.extend(action, action.ungated ?? [])) || !this.#queue.includes(action)) return;
    this.#queue.splice(this.#queue.indexOf(action), 1);
    this.#handleInput({ kind: 'gate-written', id: action.id, outcome: { ok: true }, tookMs: monotonicMs() - begin });
  }

  #inTurn<T>(work: () => Promise<T> | T): Promise<T> {
    return new Promise((resolve, reject) => this.#enqueue(() => Promise.resolve().then(work).then(resolve, reject)));
  }

  async #drain(action: DrainAction): Promise<void> {
    const result = await this.#drainer
      .perform(action)
      .catch((error: unknown) => ({ count: 0, error: errorText(error) }));
    this.#handleInput({ kind: 'connections-counted', relay: action.relay, does: action.does, ...result });
  }

  async #work(): Promise<void> {
    while ((this.#current = this.#queue.shift()) !== undefined) {
      const work = this.#current;
      void this.#overtake();
      await (isTask(work) ? work() : work.kind === 'mind-file' ? this.#applyConfig(work) : this.#write(work));
      this.#checkIfOthersWrote();
      this.#installPacketRulesIfNeeded();
    }
  }

  #installPacketRulesIfNeeded(): void {
    const { packets } = this.#keeper;
    if (this.#isInstallScheduled || !this.#keeper.tablesExist || packets.installAt === Infinity) return;
    this.#isInstallScheduled = true;
    const install = async (): Promise<void> => {
      if (this.#keeper.tablesExist) await packets.install();
      this.#isInstallScheduled = false;
    };
    setTimeout(() => this.#enqueue(install), Math.max(PROBE_DELAY_MS, packets.installAt - monotonicMs()));
  }

  async #writeRealServerAddresses(): Promise<void> {
    clearTimeout(this.#realServerRetry);
    try {
      await this.#keeper.setRealServerAddresses(this.#realServerAddresses);
    } catch (error) {
      this.#logErrorOnce(
        `cannot add the real-server addresses to baton's nftables rules (the gate): ${errorText(error)}`,
      );
      this.#realServerRetry = setTimeout(() => this.setRealServerAddresses(this.#realServerAddresses), RETRY_MAX_MS);
    }
  }

  /**
   * Applies a new configuration. If the kernel rejects the update, the tables are recreated closed with the new lists,
   * so that no address is left unguarded.
   */
  async #applyConfig(file: GateConfigUpdate): Promise<void> {
    try {
      await this.#keeper.applyConfig(file);
    } catch (error) {
      await this.#restoreTables(
        `the nftables rules could not be updated for the new configuration: ${errorText(error)}`,
      );
    }
  }

  /** Returns the newest of the consecutive queued `write-gate` actions, and drops the older ones. */
  #newestFrom(action: GateAction): GateAction {
    let newest = action;
    for (let next = this.#queue[0]; !isTask(next) && next?.kind === 'write-gate'; next = this.#queue[0]) {
      newest = next;
      this.#queue.shift();
    }
    return newest;
  }

  async #write(first: GateAction): Promise<void> {
    const begin = monotonicMs();
    let action = first;
    const newest = (): GateAction => (action = this.#newestFrom(action));
    if (!this.#keeper.tablesExist) await this.#establish();
    let outcome = await this.#keeper.write(newest(), newest);
    // A write that only met a firewall reload is repeated, because a failed write ends the relayed moves.
    for (let attempt = 1; !this.#keeper.tablesExist; attempt++) {
      if (!(await this.#restoreTables("baton's nftables tables were removed"))) break;
      if (attempt < RELOAD_ATTEMPTS) outcome = await this.#keeper.write(newest(), newest);
    }
    try {
      if (outcome.ok) await this.#keeper.gateAllExcept(action.ungated ?? []);
    } catch (error) {
      outcome = { ok: false, why: 'failed', text: errorText(error) };
    }
    this.#handleInput({ kind: 'gate-written', id: action.id, outcome, tookMs: monotonicMs() - begin });
    await this.#keeper.guardDrains();
  }

  /** Creates the nftables tables or adopts the ones that an earlier run left, and schedules a retry on failure. */
  async #establish(start: 'adopt' | 'closed' = 'adopt'): Promise<void> {
    try {
      const tableState = await this.#keeper.establish(start);
      this.#retryMs = RETRY_MS;
      this.#lastError = '';
      if (!this.#isProbeScheduled) setTimeout(() => this.#enqueue(() => this.#probeRelays()), PROBE_DELAY_MS);
      this.#isProbeScheduled = true;
      if (tableState.is === 'adopted' && tableState.leftMs > 0) {
        const held = tableState.held.length === 0 ? 'no virtual IP' : tableState.held.join(', ');
        this.#log(
          `batond kept the nftables rules (the gate) of its previous run, which allow ${held} for another ${Math.round(tableState.leftMs)} ms`,
        );
      }
      if (tableState.is === 'replaced') {
        this.#log(
          'batond replaced its nftables rules (the gate) because they had unexpected sets or chains; the new rules block all virtual IPs until the lease is renewed',
        );
      }
    } catch (error) {
      this.#logErrorOnce(`cannot create the nftables rules that guard the virtual IPs (the gate): ${errorText(error)}`);
      this.#checkAfter(this.#retryMs);
      this.#retryMs = nextBackOffMs(this.#retryMs, RETRY_MS, RETRY_MAX_MS);
    }
  }

  async #probeRelays(): Promise<void> {
    const error = await this.#keeper.relays.probe().then(() => null, errorText);
    this.#handleInput({ kind: 'relay-probed', error });
  }

  /** Recreates the tables without a lease, and reports that. Returns whether they exist afterward. */
  async #restoreTables(text: string): Promise<boolean> {
    const { relays } = this.#keeper;
    let isRestored = false;
    for (let attempt = 0; attempt < RELOAD_ATTEMPTS && !isRestored; attempt++) {
      await this.#establish('closed');
      isRestored =
        this.#keeper.tablesExist &&
        (await relays.restore().then(
          () => true,
          () => false,
        ));
    }
    if (!isRestored) relays.forget();
    this.#handleInput({ kind: 'gate-lost', text, ...(relays.current.length > 0 && { relaysRestored: true }) });
    return this.#keeper.tablesExist;
  }

  #checkIfOthersWrote(): void {
    if (!this.#foreignChanges.hasChanged(this.#keeper.commits)) return;
    this.#checkAfter(Math.max(CHECK_DELAY_MS, this.#pauseUntil - monotonicMs()));
  }

  #checkAfter(ms: Ms): void {
    if (!this.#isCheckScheduled) setTimeout(() => this.#enqueue(() => this.#checkNow()), ms);
    this.#isCheckScheduled = true;
  }

  async #checkNow(): Promise<void> {
    this.#isCheckScheduled = false;
    if (!this.#keeper.tablesExist) return this.#establish();
    const begin = monotonicMs();
    const wrong = await this.#keeper.check().catch((error: unknown) => {
      this.#logErrorOnce(`cannot read baton's nftables tables (the gate): ${errorText(error)}`);
      this.#checkAfter(RETRY_MAX_MS);
      return null;
    });
    const end = monotonicMs();
    this.#pauseUntil = end + Math.min(end - begin, CHECK_PAUSE_MAX_MS);
    if (wrong !== null) await this.#restoreTables(wrong);
  }

  /** Logs an error only once, however often the operation is retried. */
  #logErrorOnce(text: string): void {
    if (text !== this.#lastError) this.#log(text);
    this.#lastError = text;
  }
}

const isTask = (work: Work | undefined): work is Task => typeof work === 'function';
const errorText = (error: unknown): string => (error instanceof Error ? error.message : String(error));
