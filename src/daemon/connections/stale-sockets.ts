/** Deals with the sockets that a package leaves behind on this node: it sends their final list, and destroys them. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { listHostAddresses } from '../../../drivers/linux/netlink/host-addresses.js';
import {
  destroyTcpConnections,
  listTcpConnections,
  readConnectionKey,
  type TcpConnection,
} from '../../../drivers/linux/netlink/sock-diag.js';
import type { Ms } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { hasReleasedAddresses, mustDestroySockets, type ResetPackage } from './reset-conditions.js';
import { SHARED_CONNECTIONS_MAX, type ListPage } from './list-datagram.js';
import { PagedList } from './paged-list.js';

/** The final list is sent again after these times, because a datagram may be lost or a path may still be down. */
const REPEAT_AFTER_MS: readonly Ms[] = [250, 1250];
/** The number of connections that are added to a list in one turn of the event loop. */
const CONNECTIONS_PER_TURN = 1000;

export interface StaleSocketsOptions {
  send: (pages: readonly (() => ListPage)[]) => void;
  /** Receives the list of sockets that are being destroyed. Their clients must be tickled if the package comes back. */
  keep: (pages: readonly (() => ListPage)[]) => void;
  report: (name: string, count: number) => void;
  fail: (what: 'list' | 'destroy', error: unknown) => void;
  /** Called when the work has ended, because more may have become due meanwhile. */
  done: () => void;
}

export class StaleSockets {
  readonly #node: Node;
  readonly #options: StaleSocketsOptions;
  /** What has been done for each package since this node last had it. A new daemon assumes that nothing has. */
  readonly #progress = new Map<string, 'shared' | 'destroyed'>();
  #isBusy = false;

  constructor(node: Node, options: StaleSocketsOptions) {
    this.#node = node;
    this.#options = options;
  }

  get isIdle(): boolean {
    return !this.#isBusy;
  }

  /** Starts the work that is due, with one listing for all packages. */
  update(packages: Iterable<ResetPackage>): void {
    const { state, options } = this.#node;
    const due: ResetPackage[] = [];
    for (const one of packages) {
      const progress = this.#progress.get(one.name);
      if (!hasReleasedAddresses(state, one.name)) this.#progress.delete(one.name);
      else if (!progress || (progress === 'shared' && mustDestroySockets(state, options.node, one.name))) due.push(one);
    }
    if (due.length === 0 || this.#isBusy) return;
    this.#isBusy = true;
    void this.#handle(due)
      .catch((error: unknown) => this.#options.fail('list', error))
      .finally(() => {
        this.#isBusy = false;
        this.#options.done();
      });
  }

  async #handle(packages: readonly ResetPackage[]): Promise<void> {
    const tasks = packages.map((one) => ({
      one,
      shares: !this.#progress.has(one.name),
      destroys: this.#mustDestroy(one),
      connections: [] as TcpConnection[],
    }));
    for (const { one, destroys } of tasks) this.#progress.set(one.name, destroys ? 'destroyed' : 'shared');
    const byAddress = new Map(tasks.flatMap((task) => task.one.addresses.map((address) => [address, task])));
    const found = await listTcpConnections([...byAddress.keys()]);
    if (found.length === 0) return;
    // The real server of a load balancer keeps the address on `lo`, and its connections are still in use.
    const stillHere = await listHostAddresses();
    for (const connection of found)
      if (!stillHere.has(connection.localAddress)) byAddress.get(connection.localAddress)?.connections.push(connection);
    for (const { one, shares, destroys, connections } of tasks) {
      if (connections.length === 0) continue;
      const pages = await finalListOf(one.name, connections);
      if (shares) this.#share(one, pages);
      // If the package has come back during the listing, some of the sockets may be new.
      if (!destroys || !this.#mustDestroy(one)) continue;
      this.#options.keep(pages);
      await destroyTcpConnections(connections).then(
        (count) => count > 0 && this.#options.report(one.name, count),
        (error: unknown) => this.#options.fail('destroy', error),
      );
    }
  }

  #mustDestroy({ name }: ResetPackage): boolean {
    return mustDestroySockets(this.#node.state, this.#node.options.node, name);
  }

  #share({ name }: ResetPackage, pages: readonly (() => ListPage)[]): void {
    const send = (): void => {
      if (hasReleasedAddresses(this.#node.state, name)) this.#options.send(pages);
    };
    send();
    for (const afterMs of REPEAT_AFTER_MS) setTimeout(send, afterMs).unref();
  }
}

async function finalListOf(name: string, connections: readonly TcpConnection[]): Promise<(() => ListPage)[]> {
  const list = new PagedList(name, true);
  for (const [i, { record }] of connections.slice(0, SHARED_CONNECTIONS_MAX).entries()) {
    list.see(readConnectionKey(record, 0));
    if ((i + 1) % CONNECTIONS_PER_TURN === 0) await nextTurn();
  }
  return list.takeDuePages();
}
