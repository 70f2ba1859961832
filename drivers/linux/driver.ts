/**
 * The real kernel, as the engine's thread sees it. Nothing here waits for rtnl:
 *
 *   packet and echo sockets ─┐                                   ┌─▶ outbox, echo   send-frame, send-echo
 *   heartbeat sockets ───────┤                                   ├─▶ datagrams      send-datagram
 *   timerfd ─────────────────┼─▶ inputs, one at a time ─▶ engine ┼─▶ hands          change-host, persist, observe
 *   sysfs by kept files ─────┤                                   ├─▶ gate, arbiter  write-gate, ask-arbiter
 *   hands, gate, arbiter, ───┤                                   ├─▶ serial line    send-serial
 *   serial line ─────────────┤                                   ├─▶ state store    store
 *   state store ─────────────┘                                   └─▶ local          journal, answers, files, exit
 *
 * A turn that begins late first says `stalled`; a turn of the timer drains every socket before it says `woke`, so that
 * silence is never judged while the answer waits in a buffer.
 */
import type { Action, FileAction } from '../../src/action.js';
import type { ClusterNode, Timing } from '../../src/config/cluster.js';
import { isSame } from '../../src/equality.js';
import type { Input, Ms } from '../../src/input.js';
import type { HeardArp } from '../../src/takeover/concern.js';
import type { AgentNews, AgentLine } from '../agent/agent-port.js';
import type { ArbiterPort, ArbiterInput } from '../arbiter/arbiter-port.js';
import type { Driver } from '../driver.js';
import type { HeartbeatAddress } from './datagrams.js';
import type { GateAction, GatePort, GateInput } from './gate-port.js';
import { isOverwritten, type HandsPort, type HandsInput } from './hands-port.js';
import { askForRealTime } from './priority.js';
import { isAnyReady, pauseWhenSpinning } from './socket.js';
import { SerialEnd, type SerialThreadPort, type SerialInput } from './serial-port.js';
import { type Persisted, StateStore } from './state-store.js';
import { monotonicMs, Wake } from './wake.js';
import { Wire, type Wiring } from './wire.js';

export type LocalAction =
  Extract<Action, { kind: 'journal' | 'answer-operator' | 'tell-listeners' | 'exit' }> | FileAction;

/** All that follows from the cluster file. */
export interface OfFile {
  self: ClusterNode;
  timing: Pick<Timing, 'pollMs' | 'carrierPollMs'>;
  /** Default: all. */
  arp?: HeardArp;
  /** Absent: no heartbeat. */
  heartbeat?: { port: number; addresses: readonly HeartbeatAddress[] };
}

export interface LinuxDriverOptions extends OfFile {
  hands: HandsPort;
  /** Absent: this cluster has no durable record. */
  stateDir?: string;
  /** Absent: nothing here may touch a gate, as in a shadow, and every `write-gate` is as good as done. */
  gate?: GatePort;
  arbiter?: ArbiterPort;
  /** Absent: this node has no serial line. */
  serial?: SerialThreadPort;
  /** Runs fence agents. Absent: none is run. */
  agents?: AgentLine;
  /** What the engine does itself. `exit` comes when hands and gate have done all that was asked of them before it. */
  local: (action: LocalAction) => void;
  /** Another program has the heartbeat's port of these addresses; none: it is free again, and in use. */
  portTaken?: (addresses: string[]) => void;
  /** Ask for SCHED_FIFO for the calling thread. Default: true. */
  realTime?: boolean;
}

/** Counters wait for a wake-up that is due anyway, for this part of a poll: half of it before they are due, half after. */
const COUNTERS_WAIT = 1 / 8;
/** The sent count of a NIC is evidence of nothing, and for the operator's eyes only: read with one in so many readings. */
const SENT_EACH = 10;

/** How long the driver waits at its end for the serial line to send what was written. */
const LINE_SETTLES_MS: Ms = 50;

export class LinuxDriver implements Driver {
  #options: LinuxDriverOptions;
  #wire: Wire;
  readonly #serial: SerialEnd | null;
  readonly #store: StateStore | null;
  readonly #wake: Wake;
  readonly #waiting: Input[] = [];
  readonly #dropped: Record<string, number> = {};
  #take: ((input: Input) => void) | null = null;
  #delivering = false;
  #turning = false;
  #readings = 0;
  #begun = false;
  #exiting = false;
  #deadline: Ms = Infinity;
  #nextCounters: Ms = Infinity;

  /** Opens every socket. Throws `NodeJS.ErrnoException` without CAP_NET_RAW and CAP_NET_ADMIN. */
  constructor(options: LinuxDriverOptions) {
    this.#options = options;
    this.#wake = new Wake(options.timing.pollMs / 2, (forMs) => this.#hand({ kind: 'stalled', forMs }));
    this.#wire = this.#openWire();
    this.#serial = options.serial ? new SerialEnd(options.serial, (reason, count) => this.#drop(reason, count)) : null;
    this.#store = options.stateDir === undefined ? null : new StateStore(options.stateDir, (done) => this.#hear(done));
  }

  #openWire(): Wire {
    return new Wire(wiringOf(this.#options), {
      take: (input) => this.#hand(input),
      drop: (reason) => this.#drop(reason),
      wake: () => this.#wake.check(),
      portTaken: this.#options.portTaken,
    });
  }

  /** Hands the machine `taken`, with sockets that fit that file. Hands and gate were told of it. */
  follow(next: OfFile, taken: Input & { kind: 'file-taken' }): void {
    this.#options = { ...this.#options, ...next };
    this.#wake.check();
    this.#wake.stallMs = next.timing.pollMs / 2;
    const isRewired = !isSame(wiringOf(next), this.#wire.wiring);
    if (isRewired) {
      this.#wire.drain();
      this.#wire.close();
      this.#wire = this.#openWire();
    }
    this.#hand(taken);
    if (isRewired) this.#startWire();
  }

  now(): Ms {
    return monotonicMs();
  }

  /** Resolves when the hands have said `started`, which is the first input; everything else begins after it. */
  open(take: (input: Input) => void): Promise<void> {
    this.#take = take;
    if (this.#options.realTime ?? true) this.#askForPriority();
    const early: (GateInput | ArbiterInput | AgentNews | SerialInput)[] = [];
    const hear = (input: GateInput | ArbiterInput | AgentNews | SerialInput): void => {
      if (this.#begun) this.#hear(input);
      else early.push(input);
    };
    this.#options.gate?.onInput(hear);
    this.#options.arbiter?.onInput(hear);
    this.#options.agents?.onInput(hear);
    this.#serial?.onInput(hear);
    return new Promise((resolve) => {
      this.#options.hands.onInput((input) => {
        this.#hear(input);
        if (!this.#begun) this.#begin();
        for (const waiting of early.splice(0)) this.#hear(waiting);
        resolve();
      });
    });
  }

  perform(actions: readonly Action[]): void {
    for (const action of actions) {
      if (this.#exiting) return;
      if (action.kind === 'persist' && isOverwritten(action, actions)) continue;
      if (action.kind !== 'send-frame' && action.kind !== 'send-datagram') this.#wire.flush();
      this.#do(action);
    }
    if (!this.#turning) this.#wire.flush();
  }

  wakeAt(deadline: Ms): void {
    this.#deadline = deadline;
    if (this.#begun && !this.#turning) this.#rearm();
  }

  /** p99 of the last minute's wake-ups, the maximum since the start. */
  lateness(): { p99Ms: Ms; maxMs: Ms } {
    return this.#wake.lateness.summary();
  }

  /** What was ignored or could not be sent since the start: reason → count. */
  dropped(): Readonly<Record<string, number>> {
    return this.#dropped;
  }

  async close(): Promise<void> {
    this.#take = null;
    this.#wake.close();
    this.#wire.close();
    // A disk that hangs must not keep the daemon.
    void this.#store?.close().catch(() => undefined);
  }

  #begin(): void {
    this.#begun = true;
    // The hands have read the record.
    void this.#store?.prepare();
    this.#startWire();
    // What was due before the hands were there could not be done then: that is no stall.
    const now = monotonicMs();
    this.#nextCounters = now;
    this.#deadline = Math.max(this.#deadline, now);
    this.#wake.start(() => this.#turn());
    this.#rearm();
  }

  #startWire(): void {
    const enter = (): void => {
      this.#wake.check();
      this.#turning = true;
    };
    this.#wire.start(this.#wake.beat, enter, () => this.#settle());
  }

  /** The timer fired. */
  #turn(): void {
    this.#turning = true;
    const now = monotonicMs();
    const drained = this.#deadline <= now;
    if (drained && isAnyReady()) this.#wire.drain();
    if (this.#nextCounters <= now) {
      this.#nextCounters = now + this.#options.timing.pollMs * (1 - COUNTERS_WAIT / 2);
      this.#readCounters();
    }
    // After a sleep within this turn the next one says `stalled`, drains what came meanwhile, and wakes then.
    if (drained && this.#deadline <= now && monotonicMs() - now <= this.#wake.stallMs) {
      this.#deadline = Infinity;
      this.#hand({ kind: 'woke' });
    }
    this.#settle();
  }

  /**
   * Ends what was begun by `#turning`: frames and datagrams go out, and the timer is set, once for all inputs of a turn or a
   * batch.
   */
  #settle(): void {
    this.#turning = false;
    this.#wire.flush();
    this.#rearm();
  }

  #readCounters(): void {
    if (isAnyReady()) this.#wire.packets.drainLinkLocal();
    const linkLocal = (nic: string): number => this.#wire.packets.linkLocal(nic);
    const counters = this.#wire.counters.read(linkLocal, this.#readings++ % SENT_EACH === 0);
    this.#hand({ kind: 'counters-read', counters });
  }

  #rearm(): void {
    const latestCounters = this.#nextCounters + this.#options.timing.pollMs * COUNTERS_WAIT;
    if (this.#take !== null) this.#wake.at(Math.min(this.#deadline, latestCounters));
  }

  #hear(input: HandsInput | GateInput | ArbiterInput | AgentNews | SerialInput | Persisted): void {
    this.#wake.check();
    // Before the machine hears of it, so that its first word from a new NIC finds a socket.
    if (input.kind === 'host-observed') this.#wire.datagrams.follow(input.nics, input.missing);
    this.#hand(input);
    // The hands hear of changes that the carrier poll finds by turns only: admin state, deletion, renaming.
    if (input.kind === 'host-observed' && this.#begun) {
      this.#wire.carrier.hint([...input.nics.map(({ nic }) => nic), ...input.missing]);
    }
    // That a package is gone has to be told now, while its address is dark: by the timer it would wait behind other inputs.
    const isDone = input.kind === 'host-changed' || input.kind === 'gate-written';
    if (isDone && this.#take !== null && this.#deadline <= monotonicMs()) this.#turn();
  }

  /** Gives it to the engine now, or after the one that it is busy with. */
  #hand(input: Input): void {
    this.#waiting.push(input);
    if (this.#delivering) return;
    this.#delivering = true;
    try {
      for (let first = this.#waiting.shift(); first !== undefined; first = this.#waiting.shift()) this.#take?.(first);
    } finally {
      this.#delivering = false;
    }
  }

  #do(action: Action): void {
    switch (action.kind) {
      case 'send-frame':
        return this.#wire.outbox.add(action.nic, action.bytes, action.until);
      case 'send-echo':
        return this.#wire.echo.send(action.nic, action.target);
      case 'change-host':
      case 'persist':
      case 'observe':
        return this.#options.hands.post(action);
      case 'send-datagram':
        return this.#wire.datagrams.send(action.nic, action.from, action.to, action.bytes, action.confirms);
      case 'send-serial':
        return this.#serial ? this.#serial.send(action.bytes) : this.#drop('serial-nowhere');
      case 'store':
        return this.#store ? this.#store.store(action.id, action.record) : this.#drop('store-nowhere');
      case 'ask-arbiter':
        return this.#options.arbiter ? this.#options.arbiter.post(action) : this.#drop('ask-nobody');
      case 'write-gate':
        return this.#writeGate(action);
      case 'run-program':
      case 'end-program':
      case 'forget-program':
      case 'feed-watchdog':
      case 'disarm-watchdog':
      case 'run-check':
      case 'run-agent':
      case 'end-agent':
        return this.#options.agents ? this.#options.agents.post(action) : this.#drop('agent-nowhere');
      case 'read-file':
      case 'take-file':
      case 'note-file':
      case 'journal':
      case 'answer-operator':
      case 'tell-listeners':
        return this.#options.local(action);
      case 'exit':
        this.#exiting = true;
        return this.#settleHands(() => this.#options.local(action));
    }
  }

  #writeGate(action: GateAction): void {
    if (this.#options.gate) return this.#options.gate.post(action);
    queueMicrotask(() => this.#hear({ kind: 'gate-written', id: action.id, outcome: { ok: true }, tookMs: 0 }));
  }

  #settleHands(done: () => void): void {
    const { hands, gate } = this.#options;
    hands.settle(() => (gate ? gate.settle(() => this.#settleLine(done)) : this.#settleLine(done)));
  }

  /** The last words go out over the line, too; one whose device hangs is not waited for. */
  #settleLine(done: () => void): void {
    if (this.#serial === null) return done();
    let isOpen = true;
    const once = (): void => {
      if (isOpen) done();
      isOpen = false;
    };
    this.#serial.settle(once);
    setTimeout(once, LINE_SETTLES_MS);
  }

  #drop(reason: string, count = 1): void {
    this.#dropped[reason] = (this.#dropped[reason] ?? 0) + count;
  }

  #askForPriority(): void {
    try {
      askForRealTime();
      pauseWhenSpinning();
    } catch {
      // Not allowed: it goes on as an ordinary thread, as was told before the start.
    }
  }
}

function wiringOf({ self, timing, arp = 'probes', heartbeat = { port: 0, addresses: [] } }: OfFile): Wiring {
  const nics = [...new Set(self.nets.flatMap((net) => [net.primary, ...net.standby]))];
  return { nics, arp, carrierPollMs: timing.carrierPollMs, ...heartbeat };
}
