/**
 * Tracks which NICs from the configuration file exist in this network namespace, and their ifindexes. It detects
 * deletion, renaming and re-creation by polling, which needs no rtnl lock, because netlink events are delayed while
 * rtnl is busy.
 */

import { readFileSync } from 'node:fs';
import { INTERFACE_NAME_BYTES, readNames } from '../native/syscalls.js';

export interface NicChangeListener {
  appeared(nic: string, ifindex: number): void;
  /**
   * Called when the NIC is deleted, renamed, or replaced by another NIC of the same name. In the last case, `appeared`
   * follows.
   */
  vanished(nic: string, ifindex: number): void;
}

export class NicRegistry {
  readonly names: readonly string[];
  readonly #ifindexes = new Map<string, number>();
  readonly #names = new Map<number, string>();
  readonly #watchers: NicChangeListener[] = [];
  readonly #sysfs: string;

  constructor(names: readonly string[], sysfs = '/sys/class/net') {
    this.names = [...new Set(names)];
    this.#sysfs = sysfs;
  }

  /** Adds a watcher. Watchers are notified in the order in which they were added. */
  watch(watcher: NicChangeListener): void {
    this.#watchers.push(watcher);
  }

  /** Returns the NIC's ifindex, or 0 if the NIC does not exist. */
  ifindexOf(nic: string): number {
    return this.#ifindexes.get(nic) ?? 0;
  }

  /** Returns the name for an ifindex, or undefined if the NIC is not in the configuration file. */
  nameOf(ifindex: number): string | undefined {
    return this.#names.get(ifindex);
  }

  /** Returns the NIC's directory in sysfs. */
  sysfsDirectory(nic: string): string {
    return `${this.#sysfs}/${nic}`;
  }

  /** Checks these NICs again and notifies the watchers of any changes. */
  refresh(names: readonly string[] = this.names): void {
    const known = names.filter((nic) => this.#ifindexes.has(nic));
    const present = currentNames(known.map((nic) => this.ifindexOf(nic)));
    known.forEach((nic, i) => {
      if (present[i] !== nic) this.#vanish(nic);
    });
    const found = names.flatMap((nic) => {
      const ifindex = this.#ifindexes.has(nic) ? 0 : this.#readIfindex(nic);
      return ifindex > 0 ? [{ nic, ifindex }] : [];
    });
    // A sysfs that was mounted in another network namespace lists NICs that are not here, so each name is confirmed
    // with the kernel by ifindex.
    const confirmed = currentNames(found.map(({ ifindex }) => ifindex));
    found.forEach(({ nic, ifindex }, i) => {
      if (confirmed[i] === nic) this.#appear(nic, ifindex);
    });
  }

  #readIfindex(nic: string): number {
    try {
      return Number(readFileSync(`${this.sysfsDirectory(nic)}/ifindex`, 'latin1'));
    } catch {
      return 0;
    }
  }

  #appear(nic: string, ifindex: number): void {
    this.#ifindexes.set(nic, ifindex);
    this.#names.set(ifindex, nic);
    for (const watcher of this.#watchers) watcher.appeared(nic, ifindex);
  }

  #vanish(nic: string): void {
    const ifindex = this.ifindexOf(nic);
    this.#ifindexes.delete(nic);
    // If two NICs swapped names and the other NIC was checked first, it already owns this ifindex.
    if (this.#names.get(ifindex) === nic) this.#names.delete(ifindex);
    for (const watcher of this.#watchers) watcher.vanished(nic, ifindex);
  }
}

function currentNames(ifindexes: number[]): string[] {
  if (ifindexes.length === 0) return [];
  const buffer = Buffer.alloc(ifindexes.length * INTERFACE_NAME_BYTES);
  readNames(Int32Array.from(ifindexes), buffer);
  return ifindexes.map((_, i) => {
    const slot = buffer.subarray(i * INTERFACE_NAME_BYTES, (i + 1) * INTERFACE_NAME_BYTES);
    return slot.toString('utf8', 0, slot.indexOf(0));
  });
}
