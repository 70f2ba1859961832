/**
 * The gate as the engine sees it: takes orders, and has the gatekeeper do one piece of work at a time. It runs in the engine's thread;
 * only the system calls, which the kernel may hold up, are made by the thread `baton-gate`.
 *
 *   engine ──write-gate──▶ gate ──transactions──▶ nf_tables
 *          ◀──gate-written, gate-lost──  ◀──transactions of others──
 *    hands ──addresses of a real server──▶
 */
import type { Ms } from '../../../src/input.js';
import type { GateAction, GateData, GateInput, GatePort, MindFile } from '../gate-port.js';
import { NetlinkError } from '../netlink/message.js';
import { monotonicMs } from '../wake.js';
import { Gatekeeper, type GatekeeperOptions } from './gatekeeper.js';
import { TransactionWatch } from './watch.js';

/** Others' transactions are followed by one look this much later, and not more often than that. */
const LOOK_AFTER_MS: Ms = 5;
/** A look is followed by as long a rest, up to this, so that a busy firewall leaves the engine half of its time. */
const REST_MAX_MS: Ms = 100;
const RETRY_MS: Ms = 20;
const RETRY_MAX_MS: Ms = 1000;

/** Never throws. */
type Chore = () => Promise<void> | void;

export class Gate implements GatePort {
  readonly #keeper: Gatekeeper;
  readonly #queue: (GateAction | Chore)[] = [];
  #isWorking = false;
  #tell: (input: GateInput) => void = () => undefined;
  #note: (text: string) => void = () => undefined;
  #watch: TransactionWatch | undefined;
  /** As `commits` of the keeper, by what the watch heard: more than those, and others changed something, too. */
  #counted = 0;
  #isLookDue = false;
  #restUntil: Ms = 0;
  #real: readonly string[] = [];
  #serving: NodeJS.Timeout | undefined;
  #retryMs: Ms = RETRY_MS;
  #complaint = '';

  /** Begins to make or adopt the tables. Throws where the kernel gives no netlink socket. */
  constructor(data: GateData, options: GatekeeperOptions = {}) {
    this.#keeper = new Gatekeeper(data, options);
    this.#add(() => this.#establish());
  }

  onInput(take: (input: GateInput) => void): void {
    this.#tell = take;
  }

  onNote(take: (text: string) => void): void {
    this.#note = take;
  }

  post(action: GateAction | MindFile): void {
    this.#add(action.kind === 'mind-file' ? () => this.#mind(action) : action);
  }

  settle(done: () => void): void {
    // Not within this call, which may be part of a step of the machine.
    this.#add(() => Promise.resolve().then(done));
  }

  /** Floating addresses for which this host is a real server, as the hands see it. */
  serveFor(addresses: readonly string[]): void {
    this.#real = addresses;
    this.#add(() => this.#serve());
  }

  #add(work: GateAction | Chore): void {
    this.#queue.push(work);
    if (!this.#isWorking) void this.#work();
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      await (typeof next === 'function' ? next() : this.#write(next));
      this.#lookIfOthersWrote();
    }
    this.#isWorking = false;
  }

  async #serve(): Promise<void> {
    clearTimeout(this.#serving);
    try {
      await this.#keeper.serveFor(this.#real);
    } catch (error) {
      this.#complain(`the gate takes no addresses of a real server: ${textOf(error)}`);
      this.#serving = setTimeout(() => this.serveFor(this.#real), RETRY_MAX_MS);
    }
  }

  /** Where the kernel refuses, the tables are made anew with these lists, closed: no address is left without a gate. */
  async #mind(file: MindFile): Promise<void> {
    try {
      await this.#keeper.mind(file);
    } catch (error) {
      await this.#putBack(`the gate takes no lists of the new cluster file: ${textOf(error)}`);
    }
  }

  /** Of the write-gates that wait in a row only the newest is written. */
  #newestFrom(action: GateAction): GateAction {
    let newest = action;
    for (let next = this.#queue[0]; typeof next === 'object'; next = this.#queue[0]) {
      newest = next;
      this.#queue.shift();
    }
    return newest;
  }

  async #write(first: GateAction): Promise<void> {
    const begin = monotonicMs();
    let action = first;
    const newest = (): GateAction => (action = this.#newestFrom(action));
    if (!this.#keeper.stands) await this.#establish();
    const outcome = await this.#keeper.write(newest(), newest);
    this.#tell({ kind: 'gate-written', id: action.id, outcome, tookMs: monotonicMs() - begin });
    if (!this.#keeper.stands) await this.#putBack('the tables are gone');
  }

  /** The tables are there afterwards, or it is tried again later. */
  async #establish(start: 'adopt' | 'closed' = 'adopt'): Promise<void> {
    try {
      const standing = await this.#keeper.establish(start);
      this.#retryMs = RETRY_MS;
      this.#complaint = '';
      this.#watchIfNeeded();
      if (standing.is === 'adopted' && standing.leftMs > 0) {
        const held = standing.held.length === 0 ? 'nothing' : standing.held.join(', ');
        this.#note(`the gate of an earlier run is taken over, open for ${Math.round(standing.leftMs)} ms for ${held}`);
      }
      if (standing.is === 'replaced')
        this.#note('the gate that was there had other sets or chains; it is replaced, closed');
    } catch (error) {
      this.#complain(`the gate cannot be made: ${textOf(error)}`);
      this.#lookAfter(this.#retryMs);
      this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MAX_MS);
    }
  }

  async #putBack(what: string): Promise<void> {
    await this.#establish('closed');
    this.#tell({ kind: 'gate-lost', text: what });
  }

  #watchIfNeeded(): void {
    if (this.#keeper.isOwner) {
      this.#watch?.close();
      this.#watch = undefined;
      return;
    }
    if (this.#watch !== undefined) return;
    this.#counted = this.#keeper.commits;
    this.#watch = new TransactionWatch((transactions) => {
      this.#counted += transactions;
      // The news of an own transaction may come before the keeper has counted it.
      if (!this.#isWorking) this.#lookIfOthersWrote();
    });
    // Between the last look and the subscription nobody watched.
    this.#lookAfter(0);
  }

  #lookIfOthersWrote(): void {
    if (this.#counted <= this.#keeper.commits) return;
    this.#counted = this.#keeper.commits;
    this.#lookAfter(Math.max(LOOK_AFTER_MS, this.#restUntil - monotonicMs()));
  }

  #lookAfter(ms: Ms): void {
    if (!this.#isLookDue) setTimeout(() => this.#add(() => this.#lookNow()), ms);
    this.#isLookDue = true;
  }

  async #lookNow(): Promise<void> {
    this.#isLookDue = false;
    if (!this.#keeper.stands) return this.#establish();
    const begin = monotonicMs();
    const wrong = await this.#keeper.check().catch((error: unknown) => {
      // A firewall's flush between two of the questions: without tables nothing is shut, so that cannot wait.
      if (error instanceof NetlinkError && error.code === 'ENOENT') return 'a table is missing';
      this.#complain(`the gate's tables cannot be read: ${textOf(error)}`);
      this.#lookAfter(RETRY_MAX_MS);
      return null;
    });
    const end = monotonicMs();
    this.#restUntil = end + Math.min(end - begin, REST_MAX_MS);
    if (wrong !== null) await this.#putBack(wrong);
  }

  /** Once, however often it is tried. */
  #complain(text: string): void {
    if (text !== this.#complaint) this.#note(text);
    this.#complaint = text;
  }
}

const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
