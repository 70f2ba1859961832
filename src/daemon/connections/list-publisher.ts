/**
 * Keeps the other nodes' copies of this node's connection lists current. The pause between two listings grows with
 * their cost, so a short list is fresh and a long one takes a bounded share of a core.
 */

import { localAddressKey, type ConnectionKey } from '../../../drivers/linux/connections/connection-key.js';
import { hasIpvsService } from '../../../drivers/linux/connections/ipvs.js';
import { readTcpCounters, type TcpCounters } from '../../../drivers/linux/connections/tcp-counters.js';
import { readConnectionKey, scanTcpSockets } from '../../../drivers/linux/netlink/sock-diag.js';
import type { Ms } from '../../base/time.js';
import { forEachInTurns } from './in-turns.js';
import { SHARED_CONNECTIONS_MAX } from './list-datagram.js';
import type { ListTransport } from './list-transport.js';
import { PagedList } from './paged-list.js';
import type { ResetPackage } from './reset-conditions.js';
import type { FindOnNode } from './translated-flows.js';
import { TranslatedListing } from './translated-listing.js';

/** The share of a core that listing and sending may take. */
const CPU_SHARE = 0.008;
/**
 * While the lists are empty and the host has no more connections than before, they are refreshed only this often. Short
 * connections, such as those of health checks, would otherwise keep an idle node listing.
 */
const IDLE_PAUSE_MS: Ms = 2000;
const PAUSE_MAX_MS: Ms = 30_000;
/** The assumed cost of encrypting and sending one datagram. */
const DATAGRAM_COST_MS: Ms = 0.04;
/** Every page is sent again after this time, in case all of its copies were lost. */
const REPEAT_INTERVAL_MS: Ms = 10_000;

export interface ListPublisherOptions {
  drop: (reason: string) => void;
  findOnNode: FindOnNode;
  fail: (what: 'list' | 'track', error: unknown) => void;
  /** Called repeatedly for a package whose list lacks the connections that IPVS balances. */
  foundIpvs: (name: string) => void;
}

export class ListPublisher {
  readonly #transport: ListTransport;
  readonly #options: ListPublisherOptions;
  readonly #translated: TranslatedListing;
  #lists = new Map<ResetPackage, PagedList>();
  /** The host's TCP counters before the last listing, or null if the next listing must not be skipped. */
  #counters: TcpCounters | null = null;
  #listedAt: Ms = 0;
  #recipients = '';
  /** The process's CPU time during the last listings. The least counts, because the others may include other work. */
  #listingCosts: Ms[] = [0];
  #dueAt: Ms = 0;
  #repeatAt: Ms = 0;

  constructor(transport: ListTransport, options: ListPublisherOptions) {
    this.#transport = transport;
    this.#options = options;
    this.#translated = new TranslatedListing(options.findOnNode);
  }

  /** Sets the packages whose lists are shared, and refreshes the lists if that is due. */
  update(now: Ms, packages: readonly ResetPackage[]): void {
    if (packages.length !== this.#lists.size || packages.some((pkg) => !this.#lists.has(pkg))) {
      const byName = new Map([...this.#lists.values()].map((list) => [list.package, list]));
      this.#lists = new Map(packages.map((pkg) => [pkg, byName.get(pkg.name) ?? new PagedList(pkg.name, false)]));
      this.#counters = null;
      this.#translated.invalidate();
    }
    if (packages.length === 0 || now < this.#dueAt || !this.#transport.isIdle) return;
    const recipients = this.#transport.recipients();
    const recipientsText = recipients.map(({ incarnation }) => incarnation).join();
    if (recipientsText !== this.#recipients) this.#repeatAt = now;
    this.#recipients = recipientsText;
    if (recipients.length === 0) return;
    this.#dueAt = Infinity;
    this.#refresh(now, recipients.length).then(
      (pauseMs) => (this.#dueAt = now + Math.min(pauseMs, PAUSE_MAX_MS)),
      (error: unknown) => {
        this.#counters = null;
        this.#dueAt = now + PAUSE_MAX_MS;
        this.#options.fail('list', error);
      },
    );
  }

  /** Lists the connections if any may have changed, sends the pages that are due, and returns the pause to follow. */
  async #refresh(now: Ms, recipients: number): Promise<Ms> {
    const addresses = (): string[] => [...this.#lists.keys()].flatMap((pkg) => pkg.addresses);
    const hasTranslatedChanged = await this.#translated
      .refresh(now, addresses)
      .catch((error: unknown) => (this.#options.fail('track', error), false));
    const counters = readTcpCounters();
    const mustList = hasTranslatedChanged || this.#mayHaveChanged(now, counters);
    if (mustList) {
      this.#counters = counters;
      this.#listedAt = now;
      await this.#list();
    }
    const lists = [...this.#lists.values()];
    if (now >= this.#repeatAt) {
      this.#repeatAt = now + REPEAT_INTERVAL_MS;
      for (const list of lists) list.repeat();
      if (hasIpvsService(addresses())) {
        for (const pkg of this.#lists.keys()) if (hasIpvsService(pkg.addresses)) this.#options.foundIpvs(pkg.name);
      }
    }
    const pages = lists.flatMap((list) => list.takeDuePages());
    this.#transport.send(pages);
    return (
      ((mustList ? Math.min(...this.#listingCosts) : 0) + pages.length * recipients * DATAGRAM_COST_MS) / CPU_SHARE
    );
  }

  #mayHaveChanged(now: Ms, counters: TcpCounters | null): boolean {
    const before = this.#counters;
    if (counters === null || before === null) return true;
    if (counters.changes === before.changes) return false;
    if (counters.established > before.established || now >= this.#listedAt + IDLE_PAUSE_MS) return true;
    return [...this.#lists.values()].some((list) => list.size > 0);
  }

  async #list(): Promise<void> {
    const cpuBefore = process.cpuUsage();
    const lists = this.#lists;
    const byAddress = new Map<string, PagedList>();
    let room = SHARED_CONNECTIONS_MAX;
    for (const [{ addressKeys }, list] of lists) {
      for (const address of addressKeys) byAddress.set(address, list);
      room -= list.size;
    }
    let isTruncated = false;
    const see = (key: ConnectionKey): void => {
      const result = byAddress.get(localAddressKey(key))?.see(key, room > 0);
      if (result === 'added') room--;
      else if (result === 'refused') isTruncated = true;
    };
    await scanTcpSockets(
      [...lists.keys()].flatMap(({ addresses }) => addresses),
      (reply, at) => see(readConnectionKey(reply, at)),
    );
    await forEachInTurns(this.#translated.keys, see);
    for (const list of lists.values()) list.endListing();
    if (isTruncated) {
      // Closed connections may have made room for those that were left out.
      if ([...lists.values()].reduce((sum, list) => sum + list.size, 0) < SHARED_CONNECTIONS_MAX) this.#counters = null;
      this.#options.drop('connections-too-many');
    }
    const { user, system } = process.cpuUsage(cpuBefore);
    this.#listingCosts = [...this.#listingCosts.slice(-2), (user + system) / 1000];
  }
}
