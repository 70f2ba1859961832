/**
 * The thread `baton-hands`, which changes and observes this host's NICs, addresses, routes and sysctls. Such calls wait for the
 * kernel's rtnl lock, for 150 ms and more, and so does this thread, instead of the engine's.
 *
 *   engine ──change-host, persist, observe──▶ hands ──requests──▶ rtnetlink, /proc/sys, run directory
 *          ◀──host-changed, host-observed────       ◀──news─────
 */
import { uptime } from 'node:os';
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import type { Step } from '../../src/action.js';
import type { Ms, SwitchFailure } from '../../src/input.js';
import type { FromHands, HandsAction, HandsData, ToHands } from './hands-port.js';
import { Mirror } from './mirror.js';
import { Memberships } from './multicast.js';
import { type Message, NetlinkError } from './netlink/message.js';
import { Monitor } from './netlink/monitor.js';
import { Session } from './netlink/session.js';
import { RealServer } from './real-server.js';
import { rehearse } from './rehearsal.js';
import { readRecords, writeRecord } from './run-directory.js';
import { setThreadName } from './socket.js';
import { readState } from './state-store.js';
import { type AddressStep, isAddressStep, performAddressSteps, performStep, type StepTools } from './step.js';
import { monotonicMs } from './wake.js';

/** A burst of news is looked at once, this long after its first. */
const COALESCE_MS: Ms = 1;
/** A takeover goes on by the kernel's answer alone. The look that confirms it would be in its way, so it comes this much later. */
const AFTER_ADDRESSES_MS: Ms = 8;
/** A look that took longer than this is followed by as long a rest, so that a storm of news leaves half of the core. */
const SLOW_LOOK_MS: Ms = 5;
/** By then the engine has sent its first heartbeat, for which a restart has only the lease. */
const REHEARSE_AFTER_MS: Ms = 200;
const RETRY_MS: Ms = 20;
const RETRY_MAX_MS: Ms = 1000;
/** What no news tell is read again: one NIC in five each time, within these bounds, for each costs 0.2 ms. */
const UNTOLD_EVERY_MS: Ms = 2000;
const UNTOLD_SHARE = 5;
const UNTOLD_MIN = 2;
const UNTOLD_MAX = 40;

type ChangeHost = Extract<HandsAction, { kind: 'change-host' }>;

export class HandsThread {
  readonly #post: (message: FromHands) => void;
  readonly #runDir: string;
  readonly #session = new Session();
  readonly #monitor: Monitor;
  readonly #mirror: Mirror;
  readonly #tools: StepTools;
  /** Null: nobody wants to know. */
  readonly #realServer: RealServer | null;
  readonly #tellGate: (addresses: string[]) => void;
  /** NICs to be told of although nothing about them changed. */
  readonly #again = new Set<string>();
  #look: NodeJS.Timeout | undefined;
  #lookTookMs: Ms = 0;
  #retryMs: Ms = RETRY_MS;
  #untoldAt = 0;

  /** Looks at everything at once, and goes on looking. Throws where the kernel gives no netlink socket. */
  constructor(data: HandsData, post: (message: FromHands) => void, monitorBytes?: number) {
    this.#post = post;
    this.#runDir = data.runDir;
    this.#mirror = new Mirror(this.#session, data);
    const { realServer } = data;
    this.#realServer = realServer ? new RealServer(this.#session, this.#mirror.links, realServer.floating) : null;
    this.#tellGate = (addresses) => realServer?.gate.postMessage(addresses);
    this.#tools = {
      session: this.#session,
      names: this.#mirror.links,
      memberships: new Memberships(),
      linkOf: (nic) => this.#mirror.links.get(this.#mirror.links.indexOf(nic)),
      isMonitored: (nic) => this.#mirror.isMonitored(nic),
    };
    const listener = {
      heard: (message: Message) => {
        this.#mirror.heard(message);
        this.#realServer?.heard(message);
      },
      lost: () => {
        this.#mirror.distrust();
        this.#realServer?.distrust();
      },
      settled: () => this.#lookSoon(),
    };
    // News are subscribed to before the first look, so that nothing falls between.
    this.#monitor = new Monitor(listener, monitorBytes);
    this.#post({
      kind: 'started',
      run: readRecords(data.runDir),
      ...this.#readDurable(data),
      hostUpMs: uptime() * 1000,
    });
    this.#lookNow();
    setTimeout(() => this.#rehearse(), REHEARSE_AFTER_MS).unref();
    setInterval(() => this.#readUntold(), UNTOLD_EVERY_MS).unref();
  }

  /** Never throws. */
  take(message: ToHands): void {
    switch (message.kind) {
      case 'change-host':
        return this.#changeHost(message);
      case 'persist':
        return this.#persist(message.record);
      case 'observe':
        this.#mirror.suspect(message.nics);
        return this.#lookNow(message.nics);
      case 'watch-file':
        this.#realServer?.follow(message.floating);
        return this.#mirror.follow(message);
      case 'settle':
        return this.#post({ kind: 'settled', id: message.id });
    }
  }

  #readDurable({ stateDir }: HandsData): { durable: unknown; damaged: boolean } {
    if (stateDir === undefined) return { durable: null, damaged: false };
    const { durable, damaged, trouble } = readState(stateDir);
    if (trouble !== undefined) this.note(trouble);
    return { durable, damaged };
  }

  #changeHost(action: ChangeHost): void {
    if (action.record) this.#persist(action.record);
    // Names may have changed since the last turn of the event loop.
    this.#monitor.drain();
    const failed = this.#performAll(action.steps, action.undo === undefined);
    const undone = failed !== undefined && action.undo !== undefined && this.#undo(action.undo, failed.step);
    this.#post({ kind: 'host-changed', id: action.id, ...(failed && { failed }), undone });
    const steps = [...action.steps, ...(action.undo ?? [])];
    const mayWait = action.undo === undefined && steps.every(isAddressStep);
    // Before the news of these steps, which would ask for an earlier look.
    if (mayWait && this.#look === undefined) this.#lookAfter(AFTER_ADDRESSES_MS);
    this.#monitor.drain();
    this.#mirror.suspectAddresses6(steps.filter((step) => step.do === 'add-address').map(nicOf));
    this.#tellAgain(steps.map(nicOf));
    if (!mayWait) this.#lookNow();
  }

  /**
   * Up to the first that fails. `together`: addresses in a row are asked for at once, and then those behind the failed one are
   * done, too, as the next look shows; where steps may have to be taken back that would be too much.
   */
  #performAll(steps: readonly Step[], together: boolean): SwitchFailure | undefined {
    for (let step = 0; step < steps.length;) {
      const row = together ? addressesFrom(steps, step) : [];
      const failed = row.length > 1 ? this.#attemptTogether(row) : this.#attempt(steps[step]!);
      if (failed) return { ...failed, step: step + failed.step };
      step += Math.max(1, row.length);
    }
    return undefined;
  }

  #attemptTogether(row: readonly AddressStep[]): SwitchFailure | undefined {
    try {
      const refusals = performAddressSteps(row, this.#tools);
      const step = refusals.findIndex((refusal) => refusal !== null);
      return step < 0 ? undefined : { step, ...failureOf(refusals[step]) };
    } catch (error) {
      return { step: 0, ...failureOf(error) };
    }
  }

  /** Takes back the steps before the failed one, last first; one that cannot be taken back does not hold up the others. */
  #undo(undo: readonly Step[], failedStep: number): boolean {
    const failures = undo
      .slice(0, failedStep)
      .reverse()
      .map((step) => this.#attempt(step));
    return failures.every((failure) => failure === undefined);
  }

  #attempt(step: Step): SwitchFailure | undefined {
    try {
      performStep(step, this.#tools);
      return undefined;
    } catch (error) {
      return { step: 0, ...failureOf(error) };
    }
  }

  /** A switch without its record is better than none: a record that cannot be written is told, and holds up nothing. */
  #persist(record: NonNullable<ChangeHost['record']>): void {
    try {
      writeRecord(this.#runDir, record);
    } catch (error) {
      this.note(`the run directory takes no record: ${failureOf(error).text}`);
    }
  }

  #lookSoon(): void {
    if ((!this.#mirror.isTouched && this.#realServer?.isStale !== true) || this.#look !== undefined) return;
    this.#lookAfter(this.#lookTookMs > SLOW_LOOK_MS ? this.#lookTookMs : COALESCE_MS);
  }

  #lookAfter(ms: Ms): void {
    clearTimeout(this.#look);
    this.#look = setTimeout(() => this.#lookNow(), ms);
  }

  #tellAgain(nics: readonly string[]): void {
    for (const nic of nics) if (this.#mirror.isMonitored(nic)) this.#again.add(nic);
  }

  #lookNow(again: readonly string[] = []): void {
    clearTimeout(this.#look);
    this.#look = undefined;
    this.#tellAgain(again);
    const begin = monotonicMs();
    try {
      const news = this.#mirror.flush([...this.#again]);
      this.#again.clear();
      if (news) this.#post({ kind: 'host-observed', ...news });
      const real = this.#realServer?.news();
      if (real) this.#tellGate(real);
      this.#retryMs = RETRY_MS;
    } catch (error) {
      if (this.#retryMs === RETRY_MAX_MS) this.note(`the kernel's tables cannot be read: ${failureOf(error).text}`);
      this.#lookAfter(this.#retryMs);
      this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MAX_MS);
    }
    this.#lookTookMs = monotonicMs() - begin;
  }

  #rehearse(): void {
    try {
      rehearse(this.#session);
    } catch (error) {
      this.note(`the first switch may be slow, its rehearsal failed: ${failureOf(error).text}`);
    }
  }

  #readUntold(): void {
    const { nics } = this.#mirror;
    const count = Math.min(Math.max(Math.ceil(nics.length / UNTOLD_SHARE), UNTOLD_MIN), UNTOLD_MAX);
    const from = this.#untoldAt;
    this.#untoldAt = from + count >= nics.length ? 0 : from + count;
    this.#mirror.suspectUntold(nics.slice(from, from + count), !this.#monitor.tellsGroups);
    if (this.#look === undefined) this.#lookNow();
  }

  note(text: string): void {
    this.#post({ kind: 'noted', text });
  }
}

/** The unbroken row of address steps that begins at `from`. */
function addressesFrom(steps: readonly Step[], from: number): AddressStep[] {
  const row: AddressStep[] = [];
  for (let at = from; at < steps.length && isAddressStep(steps[at]!); at++) row.push(steps[at] as AddressStep);
  return row;
}

function nicOf(step: Step): string {
  return 'route' in step ? step.route.nic : step.nic;
}

function failureOf(error: unknown): Omit<SwitchFailure, 'step'> {
  if (error instanceof NetlinkError) return { code: error.code, text: error.text };
  if (!(error instanceof Error)) return { code: 'EUNKNOWN', text: String(error) };
  return { code: (error as NodeJS.ErrnoException).code ?? 'EUNKNOWN', text: error.message };
}

if (parentPort) {
  const engine = workerData as MessagePort;
  setThreadName('baton-hands');
  engine.once('message', (data: HandsData) => {
    const hands = new HandsThread(data, (message) => engine.postMessage(message));
    process.on('uncaughtException', (error) => hands.note(`the hands slipped: ${error.stack ?? error.message}`));
    engine.on('message', (message: ToHands) => hands.take(message));
  });
}
