/**
 * Caches the neighbor entries that are reported to the state machine: permanent entries, proxy entries, and the entries
 * for gateways and peers.
 */

import type { Neighbour, Route } from '../../../src/core/input.js';
import { requireIpBytes } from '../netlink/address.js';
import { learnedAddressEnding, NTF_PROXY, NUD_LEARNT, NUD_PERMANENT, NUD_STALE } from '../netlink/neighbour.js';

export class NeighborCache {
  readonly #peers: readonly string[];
  #wanted: Set<string>;
  /** The entries by NIC name and then by entry key. */
  readonly #entries = new Map<string, Map<string, Neighbour>>();
  /** The last four bytes of each address that has been tracked. */
  readonly #endings = new Set<number>();

  constructor(peers: readonly string[]) {
    this.#peers = peers;
    this.#wanted = new Set(peers);
  }

  /** Returns false for most messages about untracked entries, which a large network has by the thousand. */
  readonly mayTrack = (payload: Buffer): boolean => {
    const ending = learnedAddressEnding(payload);
    return ending === null || this.#endings.has(ending);
  };

  #noteEnding(address: string): void {
    this.#endings.add(requireIpBytes(address).subarray(-4).readInt32BE());
  }

  /** Starts tracking the gateways of these routes, and the ping targets. Returns true if any of them was not tracked before. */
  trackGateways(routes: readonly Route[], targets: readonly string[] = []): boolean {
    const before = this.#wanted;
    this.#wanted = new Set([...this.#peers, ...targets]);
    for (const { gateway, nextHops } of routes) {
      if (gateway !== undefined) this.#wanted.add(gateway);
      for (const leg of nextHops ?? []) if (leg.gateway !== undefined) this.#wanted.add(leg.gateway);
    }
    for (const address of this.#wanted) this.#noteEnding(address);
    return [...this.#wanted].some((address) => !before.has(address));
  }

  /** Replaces all entries of the NIC with the result of a dump. */
  replace(nic: string, found: readonly Neighbour[]): void {
    const entries = new Map<string, Neighbour>();
    for (const neighbour of found) {
      const kept = this.#toReported(neighbour);
      if (kept) entries.set(entryKey(kept), kept);
    }
    this.#entries.set(nic, entries);
  }

  /** Applies one netlink notification, and returns true if it changes the reported entries. */
  applyNotification(nic: string, neighbour: Neighbour, exists: boolean): boolean {
    const entries = this.#entries.get(nic);
    if (entries === undefined) return false;
    const key = entryKey(neighbour);
    const kept = exists ? this.#toReported(neighbour) : null;
    if (kept === null) return entries.delete(key);
    const before = entries.get(key);
    entries.set(key, kept);
    return before?.mac !== kept.mac || before.state !== kept.state || before.flags !== kept.flags;
  }

  /** Returns the NIC's entries. They are sorted because the kernel returns them in hash order. */
  entriesFor(nic: string): Neighbour[] {
    const entries = [...(this.#entries.get(nic) ?? [])];
    return entries.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, neighbour]) => neighbour);
  }

  /**
   * Returns the entry as it is reported, or null if it is not tracked. A learned entry is always reported as stale,
   * because its real state changes with every packet.
   */
  #toReported(neighbour: Neighbour): Neighbour | null {
    if (neighbour.flags & NTF_PROXY || neighbour.state & NUD_PERMANENT) {
      // The notification of its deletion no longer shows that the entry was permanent.
      this.#noteEnding(neighbour.address);
      return neighbour;
    }
    if (!this.#wanted.has(neighbour.address) || neighbour.mac === '' || !(neighbour.state & NUD_LEARNT)) return null;
    return { ...neighbour, state: NUD_STALE };
  }
}

const entryKey = ({ family, address, flags }: Neighbour) => `${family} ${address} ${flags & NTF_PROXY}`;
