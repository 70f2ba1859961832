/** Asks the other nodes what only they know: alarms, programs, lease, gate, what their NICs carry, and their own lines of the journal. */
import { isHeard } from '../client/heard.js';
import type { Charge } from '../companion/duty.js';
import type { NodeStatus } from '../status.js';
import { ask, NoAnswer, type Way } from './exchange.js';
import { keysIn, waysBetween, type Cursor, type News, type Question } from './news.js';
import type { Past } from './past.js';
import type { Account } from './sight.js';

/** Questions go with the looks at the status, which are 400 ms apart. */
const EACH_MS = 750;
/** What a node said so long ago is not shown as the present. */
const GOOD_FOR_MS = 5000;

interface Other {
  /** The one that has worked last is the first. */
  ways: Way[];
  cursor: Cursor | null;
  account: Account | null;
  isAsked: boolean;
  /** When the last question began, and when the account was made, by `performance.now()`. */
  askedAt: number;
  accountAt: number;
}

export class Inquiry {
  readonly #port: number;
  readonly #past: Past;
  readonly #keys: () => readonly Uint8Array[];
  readonly #others = new Map<string, Other>();

  constructor({ cluster, node }: Pick<Charge, 'cluster' | 'node'>, past: Past) {
    this.#port = cluster.port;
    this.#past = past;
    this.#keys = keysIn(cluster.key);
    for (const { name } of cluster.nodes.filter((one) => one.name !== node)) {
      const ways = waysBetween(cluster, node, name);
      this.#others.set(name, { ways, cursor: null, account: null, isAsked: false, askedAt: -Infinity, accountAt: 0 });
    }
  }

  /** Asks each node that is heard and due. `own`: this node's status, which has just come. */
  askAround(own: NodeStatus): void {
    const askedAt = performance.now();
    for (const [name, other] of this.#others) {
      if (!isHeard(own, name) || other.isAsked || askedAt - other.askedAt < EACH_MS) continue;
      // Nobody has watched for a while, or the node was away.
      if (askedAt - other.accountAt > GOOD_FOR_MS) other.account = null;
      Object.assign(other, { isAsked: true, askedAt });
      void this.#ask(name, other, own.now - askedAt)
        .catch((error: unknown): Account => ({ trouble: this.#remedy(other, error) }))
        .then((account) => Object.assign(other, { account, accountAt: performance.now(), isAsked: false }));
    }
  }

  /** A trouble stands while the next question is under way, which takes long where nothing comes back. */
  accounts(own: NodeStatus): Map<string, Account> {
    const all = new Map<string, Account>();
    for (const [name, { account, accountAt, isAsked }] of this.#others) {
      if (account === null || !isHeard(own, name)) continue;
      if (performance.now() - accountAt <= GOOD_FOR_MS || (isAsked && 'trouble' in account)) all.set(name, account);
    }
    return all;
  }

  /** `aheadMs`: by which this node's daemon has its clock ahead of `performance.now()`. */
  async #ask(name: string, other: Other, aheadMs: number): Promise<Account> {
    const { status, lines, cursor } = await this.#newsOf(other);
    if (status.node !== name) throw new NoAnswer('garbled');
    const shiftMs = performance.now() + aheadMs - status.now;
    const shifted = lines.map((line) => ({ ...line, at: line.at + shiftMs }));
    this.#past.takeNews(name, shifted, cursor.run !== other.cursor?.run);
    other.cursor = cursor;
    return { status };
  }

  /** Tries each way. Who hangs up may have dropped the older key already, so the newer one is tried, too. */
  async #newsOf(other: Other): Promise<News> {
    const question: Question = { after: other.cursor };
    let failure: unknown;
    for (const way of other.ways) {
      for (const key of this.#keys()) {
        try {
          const news = (await ask(way, key, question)) as News;
          other.ways = [way, ...other.ways.filter((one) => one !== way)];
          return news;
        } catch (error) {
          const why = error instanceof NoAnswer ? error.why : null;
          // Silence tells least: on that way the cable may be out.
          if (failure === undefined || why !== 'silent') failure = error;
          if (why !== 'hung-up') break;
        }
      }
    }
    throw failure;
  }

  #remedy({ ways }: Other, error: unknown): string {
    const port = `TCP port ${this.#port}`;
    if (ways.length === 0) return 'It shares no net of heartbeats with this node: open its own page.';
    switch (error instanceof NoAnswer ? error.why : 'garbled') {
      case 'silent':
        return `Nothing comes back from ${port}: let it pass the firewalls between the nodes.`;
      case 'refused':
        return `${port} is closed: let it pass the firewall, or see by baton status there why the companion does not run.`;
      case 'hung-up':
        return `It hangs up on ${port}: see by baton status there whether batond answers, with the same key and cluster file.`;
      case 'garbled':
        return `What answers on ${port} is not understood: see by baton status there whether the port is taken, or the version another.`;
    }
  }
}
