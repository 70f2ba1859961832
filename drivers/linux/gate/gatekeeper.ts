/** Makes the gate, adopts it, writes it and puts it back, in the order of rules G2 to G5. Each call has to end before the next begins. */
import type { GateOutcome, Ms } from '../../../src/input.js';
import { gateWrite, type Answer, type Order, type Transaction } from '../../gate-write.js';
import type { GateData } from '../gate-port.js';
import { encodeBatch, Refused } from '../netlink/batch.js';
import { NetlinkError } from '../netlink/message.js';
import { deleteTable, newTable, NFT_TABLE_F_OWNER, NFT_TABLE_F_PERSIST, type Draft } from '../netlink/nftables.js';
import { NftablesSession } from '../netlink/nftables-session.js';
import { monotonicMs } from '../wake.js';
import { holds, inspect, listed, opening, type Found } from './inspection.js';
import { closing, expiry, Renewal } from './renewal.js';
import { addTo, completeTable, createTables, empty, INET, TABLES, type FileLists } from './rules.js';

/** Of the thread that makes the system calls. */
export const THREAD_NAME = 'baton-gate';
/** Without PERSIST the tables go with their owner, and the gate stands open: both or none. */
const OWNED = NFT_TABLE_F_OWNER | NFT_TABLE_F_PERSIST;
const FILE_LISTS = ['floating', 'nic'] as const;
const WORDS = { floating: 'floating addresses', nic: 'NICs' } as const;
/** What a kernel before 6.9 says; libuv's name for EOPNOTSUPP, which is the same number, is ENOTSUP. */
export const UNKNOWN_FLAGS: readonly string[] = ['ENOTSUP', 'EINVAL'];

export type Standing = { is: 'made' | 'replaced' } | { is: 'adopted'; held: string[]; leftMs: Ms };

export interface GatekeeperOptions {
  /** False: as on a kernel before 6.9. */
  owned?: boolean;
  now?: () => Ms;
  /** Called at the three places where a process may be stopped. */
  between?: (place: 'armed' | 'checked' | 'acted') => void;
}

export class Gatekeeper {
  #file: FileLists;
  /**
   * With what a former cluster file had besides. That may still be on the NICs when this process starts, so it stays shut until
   * the first write: before that it is taken off (rule N7).
   */
  #lists: FileLists;
  readonly #session = new NftablesSession(THREAD_NAME);
  readonly #renewal: Renewal;
  #renewLateMaxMs: Ms;
  readonly #now: () => Ms;
  readonly #between: NonNullable<GatekeeperOptions['between']>;
  #offerOwner: boolean;
  #isOwner = false;
  #stands = false;
  /** What the kernel has in `held`, as a text; null: not known. */
  #held: string | null = null;
  /** What the kernel has in `real`; null: what an earlier run left there. */
  #real: readonly string[] | null = null;
  /** Transactions of this process that the kernel tells everybody of: not those that only empty sets, for these may be empty. */
  commits = 0;
  /** Writes that the kernel refused because the token was over. */
  refusals = 0;

  /** Touches nothing yet. Throws where the kernel gives no netlink socket. */
  constructor({ addresses, nics, renewLateMaxMs }: GateData, options: GatekeeperOptions = {}) {
    this.#file = { floating: [...new Set(addresses)], nic: [...new Set(nics)] };
    this.#lists = this.#file;
    this.#renewLateMaxMs = renewLateMaxMs;
    this.#renewal = new Renewal();
    this.#offerOwner = options.owned ?? true;
    this.#now = options.now ?? monotonicMs;
    this.#between = options.between ?? (() => undefined);
  }

  /** Nobody else can alter the tables as long as this process lives. */
  get isOwner(): boolean {
    return this.#isOwner;
  }

  /** Are the tables there, as far as the last transaction knew? */
  get stands(): boolean {
    return this.#stands;
  }

  /**
   * Afterwards the tables are there with the right rules. `adopt`: an open gate runs on (N7), also one of an earlier version, unless
   * it has sets or chains that are not ours. In all other cases whatever is there is replaced by a closed one in one transaction. Throws
   * NetlinkError.
   */
  async establish(start: 'adopt' | 'closed' = 'adopt'): Promise<Standing> {
    const found = await inspect(this.#session);
    this.#refuseForeignOwner(found);
    if (start === 'adopt' && found.tables.some(({ table }) => table === INET)) this.#lists = await this.#withFormer();
    const fits = found.tables.length === TABLES.length && found.tables.every(({ lacks }) => lacks !== null);
    if (start === 'adopt' && fits) return this.#adopt(found);
    const old = found.tables.map(({ table }) => deleteTable(table));
    this.#stands = false;
    const real = this.#real ?? [];
    await this.#withFlags((flags) =>
      this.#commit([...old, ...createTables(this.#lists, flags), ...addTo('real', real)]),
    );
    this.#stands = true;
    this.#held = textOf([]);
    return { is: old.length === 0 ? 'made' : 'replaced' };
  }

  /** Another cluster file: its lists are added now, and the others forgotten with the next write. Throws NetlinkError. */
  async mind({ addresses, nics, renewLateMaxMs }: GateData): Promise<void> {
    const before = this.#lists;
    const both = (list: keyof FileLists): string[] => [...new Set([...before[list], ...this.#file[list]])];
    this.#file = { floating: [...new Set(addresses)], nic: [...new Set(nics)] };
    this.#lists = { floating: both('floating'), nic: both('nic') };
    this.#renewLateMaxMs = renewLateMaxMs;
    const grown = FILE_LISTS.filter((list) => this.#lists[list].length > before[list].length);
    if (this.#stands && grown.length > 0)
      await this.#commit(grown.flatMap((list) => addTo(list, this.#lists[list].slice(before[list].length))));
  }

  #refuseForeignOwner(found: Found): void {
    const owner = found.tables.find(
      (table) => table.owner !== undefined && table.owner !== this.#session.portId,
    )?.owner;
    if (owner === undefined) return;
    throw new NetlinkError('EPERM', "the gate's tables belong to another process");
  }

  async #adopt(found: Found): Promise<Standing> {
    // An unflagged table cannot be given the flags; it is watched instead.
    const claimable = this.#offerOwner && found.tables.every(({ flags }) => (flags & OWNED) === NFT_TABLE_F_PERSIST);
    const mine = found.tables.every(({ flags }) => (flags & OWNED) === OWNED);
    // By itself: the kernel adds no chain in a transaction that changes the table's flags.
    if (claimable) await this.#commit(TABLES.map((table) => newTable(table, OWNED)));
    const isRight = found.wrong.length === 0;
    const drafts = [
      ...(isRight ? [] : found.tables.flatMap(({ table, lacks }) => completeTable(table, lacks!))),
      ...(isRight ? await this.#otherLists() : FILE_LISTS).flatMap((list) => this.#rewritten(list)),
    ];
    if (drafts.length > 0) await this.#commit(drafts);
    this.#isOwner = claimable || mine;
    this.#stands = true;
    const { held, leftMs } = await opening(this.#session);
    // A set that was lacking is empty, so the first write has to fill them all.
    this.#held = isRight ? textOf(held) : null;
    return { is: 'adopted', held, leftMs };
  }

  /** Those that the kernel has otherwise than they should be. */
  async #otherLists(): Promise<(keyof FileLists)[]> {
    const others: (keyof FileLists)[] = [];
    for (const list of FILE_LISTS) if (!(await holds(this.#session, list, this.#lists[list]))) others.push(list);
    return others;
  }

  #rewritten(list: keyof FileLists): Draft[] {
    return [...empty(list), ...addTo(list, this.#lists[list])];
  }

  /** Those of the cluster file, and what the kernel has in them besides. */
  async #withFormer(): Promise<FileLists> {
    const there = await listed(this.#session);
    const all = (list: keyof FileLists): string[] => [...new Set([...this.#file[list], ...there[list]])];
    return { floating: all('floating'), nic: all('nic') };
  }

  async #forgetFormer(): Promise<void> {
    const former = FILE_LISTS.filter((list) => this.#lists[list].length > this.#file[list].length);
    if (former.length === 0) return;
    this.#lists = this.#file;
    await this.#commit(former.flatMap((list) => this.#rewritten(list)));
  }

  async #withFlags(make: (flags: number) => Promise<void>): Promise<void> {
    this.#isOwner = false;
    if (this.#offerOwner) {
      try {
        await make(OWNED);
        this.#isOwner = true;
        return;
      } catch (error) {
        if (!(error instanceof Refused) || !UNKNOWN_FLAGS.some((code) => error.has(code))) throw error;
        this.#offerOwner = false;
      }
    }
    await make(0);
  }

  async #commit(drafts: readonly Draft[]): Promise<void> {
    await this.#session.commit(encodeBatch(drafts));
    this.commits++;
  }

  /** Null: all is as it must be, else what is not. Throws NetlinkError. */
  async check(): Promise<string | null> {
    const { wrong } = await inspect(this.#session);
    if (wrong.length === 0) wrong.push(...(await this.#otherLists()).map((list) => `the ${WORDS[list]} are others`));
    if (wrong.length === 0 && this.#real !== null && !(await holds(this.#session, 'real', this.#real)))
      wrong.push('the addresses of a real server are others');
    // A renewal does not write them again.
    if (wrong.length === 0 && this.#held !== null && !(await holds(this.#session, 'held', this.#held.split(' '))))
      wrong.push('the held addresses are others');
    this.#stands = wrong.length === 0;
    return wrong.length === 0 ? null : wrong.join('; ');
  }

  /** This host is a real server for these addresses, and for no others. Throws what netlink does; it is not known then. */
  async serveFor(addresses: readonly string[]): Promise<void> {
    if (this.#real !== null && textOf(addresses) === textOf(this.#real)) return;
    this.#real = null;
    if (this.#stands) await this.#session.commit(encodeBatch([...empty('real'), ...addTo('real', addresses)]));
    if (this.#stands && addresses.length > 0) this.commits++;
    this.#real = addresses;
  }

  /**
   * Writes the order, or one that `newer` has when the lease is checked (G3), and again as long as the lease leaves time for
   * another attempt. Never throws for what the world does; `stands` is false afterwards if the tables turned out to be gone.
   */
  async write(order: Order, newer: () => Order | null = () => null): Promise<GateOutcome> {
    const write = gateWrite(order, { tokenMs: this.#renewLateMaxMs, now: this.#now, newer });
    try {
      let step = write.next();
      while (!step.done) step = write.next(await this.#transact(step.value));
      return step.value;
    } catch (error) {
      return this.#failed(error);
    }
  }

  async #transact(asked: Transaction): Promise<Answer> {
    switch (asked.do) {
      case 'arm':
        if (textOf(asked.held) !== this.#held) await this.#prepare(asked.held);
        await this.#session.commit(this.#renewal.arm(asked.forMs));
        this.commits++;
        this.#between('armed');
        return 'done';
      case 'act': {
        this.#between('checked');
        const answer = await this.#act(asked.held, Math.floor(asked.forMs));
        this.#between('acted');
        return answer;
      }
      case 'close':
        await this.#session.commit(closing());
        this.#held = textOf([]);
        await this.#forgetFormer();
        return 'done';
      case 'expire':
        await this.#session.commit(expiry());
        return 'done';
    }
  }

  async #prepare(held: readonly string[]): Promise<void> {
    // As their holder it answers under a lease, and not a moment longer.
    const others = this.#real?.filter((address) => !held.includes(address));
    if (others !== undefined) await this.serveFor(others);
    this.#renewal.prepare(held);
  }

  async #act(held: readonly string[], remainderMs: Ms): Promise<Answer> {
    const wanted = textOf(held);
    const batch = this.#renewal.act(remainderMs, wanted === this.#held ? null : held);
    try {
      await this.#session.commit(batch);
    } catch (error) {
      if (!(error instanceof Refused) || !error.isOnly(0, 'ENOENT')) throw error;
      this.refusals++;
      return 'token-over';
    }
    this.commits++;
    this.#held = wanted;
    await this.#forgetFormer();
    return 'done';
  }

  #failed(error: unknown): GateOutcome {
    this.#held = null;
    if (error instanceof Refused && error.has('ENOENT')) this.#stands = false;
    return { ok: false, why: 'failed', text: error instanceof Error ? error.message : String(error) };
  }

  /** The tables stay, closed by time if by nothing else. */
  close(): void {
    this.#session.close();
  }
}

const textOf = (addresses: readonly string[]): string => [...addresses].sort().join(' ');
