/**
 * The gate's own hand in a simulated daemon: arm, check, act (rules G2 to G4), each transaction taking the time that
 * the kernel takes to commit it. The process may be stopped between any two of them; what the kernel was told goes on.
 */
import type { Action } from '../../src/action.js';
import type { GateOutcome, Ms } from '../../src/input.js';
import { gateWrite, type Answer, type Transaction } from '../gate-write.js';
import type { Host } from './host.js';
import type { Random } from './random.js';

type WriteGate = Extract<Action, { kind: 'write-gate' }>;

/** What a commit takes; one in RARELY waits for another that holds the kernel's lock. */
const COMMIT_MS = { from: 0.05, to: 1 };
const HELD_UP_MS = { from: 5, to: 60 };
const RARELY = 0.003;
/** From the flush of the rules to the word of it. */
const NOTICE_MS = { from: 0.3, to: 3 };

export interface GateHandOptions {
  host: Host;
  random: Random;
  /** Floating addresses of the cluster file. */
  floating: readonly string[];
  tokenMs: Ms;
  /** This node's own clock, in which leases are told. */
  now: () => Ms;
  written: (id: number, outcome: GateOutcome, tookMs: Ms) => void;
  lost: (text: string) => void;
  /** Called between any two effects: there the whole process may be stopped, and this hand with it. */
  mayPause: () => void;
}

export class GateHand {
  #options: GateHandOptions;
  #waiting: WriteGate | null = null;
  #busy = false;
  #ended = false;
  #frozen = 0;
  #held: (() => void)[] = [];
  #key = 0;
  #floating: ReadonlySet<string>;
  /** Those of former cluster files, until the first write under this one. */
  #former: string[] = [];
  /** Ids of the newest order, of the one that is being written, and of the newest one under a former cluster file. */
  #posted = 0;
  #writing = 0;
  #ofFormerFile = 0;

  constructor(options: GateHandOptions) {
    this.#options = options;
    this.#floating = new Set(options.floating);
    const { gate } = options.host;
    gate.raise(options.floating);
    gate.onFlushed = () => this.#after(NOTICE_MS, () => this.#putBack());
  }

  /** The list grows at once, and shrinks with the first write that is ordered from now on. */
  follow(floating: readonly string[], tokenMs: Ms): void {
    this.#options = { ...this.#options, floating, tokenMs };
    this.#former.push(...this.#floating);
    this.#floating = new Set(floating);
    this.#ofFormerFile = this.#posted;
    if (this.#options.host.gate.stands) this.#options.host.gate.raise(floating);
  }

  /** Of several that wait only the newest is written. */
  post(action: WriteGate): void {
    this.#waiting = action;
    this.#posted = action.id;
    if (!this.#busy) this.#next();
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
    this.#writing = action.id;
    const newer = (): WriteGate | null => {
      if (this.#waiting === null) return null;
      newest = this.#waiting;
      this.#writing = newest.id;
      this.#waiting = null;
      return newest;
    };
    this.#goOn(gateWrite(action, { tokenMs, now, newer }), (outcome) => {
      written(newest.id, outcome, now() - startedAt);
      this.#next();
    });
  }

  #goOn(write: ReturnType<typeof gateWrite>, answer: (outcome: GateOutcome) => void, last: Answer = 'done'): void {
    const step = write.next(last);
    if (step.done) {
      answer(step.value);
      return;
    }
    const transact = (): void =>
      this.#commit(
        () => this.#transact(step.value),
        (done) => {
          if (done === 'missing') answer(MISSING);
          // The real gate tries again at once; here the node hears of each refusal, and orders anew.
          else if (done === 'token-over') answer({ ok: false, why: 'late' });
          else this.#goOn(write, answer, done);
        },
      );
    if (step.value.do === 'act') this.#pausing(transact);
    else transact();
  }

  #transact(asked: Transaction): Answer | 'missing' {
    const { gate } = this.#options.host;
    switch (asked.do) {
      case 'arm':
        return gate.arm(++this.#key, asked.forMs);
      case 'act':
        return this.#done(gate.open(this.#key, asked.held, asked.forMs));
      case 'close':
        return this.#done(gate.close([]));
      case 'expire':
        return gate.close([...gate.held]);
    }
  }

  /** With the first write the gate forgets the addresses of a former cluster file. */
  #done<T extends string>(outcome: T): T {
    if (outcome !== 'done' || this.#writing <= this.#ofFormerFile) return outcome;
    this.#former = [];
    this.#options.host.gate.mind(this.#floating);
    return outcome;
  }

  /** The kernel commits whether the process runs on or not; the process reads the answer when it runs. */
  #commit<T>(effect: () => T, then: (result: T) => void): void {
    const { host, random } = this.#options;
    const span = random.unit() < RARELY ? HELD_UP_MS : COMMIT_MS;
    const { boot } = host;
    host.world.clock.after(host.slowMs + random.between(span.from, span.to), () => {
      // The power went meanwhile.
      if (host.boot !== boot) return;
      const result = effect();
      this.#pausing(() => then(result));
    });
  }

  #putBack(): void {
    const { host, lost } = this.#options;
    this.#commit(
      () => host.gate.raise([...this.#floating, ...this.#former]),
      () => lost('the rules of the gate were flushed'),
    );
  }

  #pausing(run: () => void): void {
    if (!this.#ended) this.#options.mayPause();
    this.#go(run);
  }

  #after(span: { from: Ms; to: Ms }, run: () => void): void {
    this.#options.host.world.clock.after(this.#options.random.between(span.from, span.to), () => this.#go(run));
  }

  #go(run: () => void): void {
    if (this.#ended) return;
    if (this.#frozen > 0) this.#held.push(run);
    else run();
  }
}

const MISSING: GateOutcome = { ok: false, why: 'failed', text: 'No such file or directory' };
