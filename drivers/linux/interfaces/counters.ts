/**
 * Reads each NIC's received and sent packet counters from sysfs files that stay open. One call covers all NICs, and it
 * does not take the rtnl lock.
 */

import { closeSync, openSync } from 'node:fs';
import type { NicCounters } from '../../../src/core/input.js';
import { readBatch } from '../native/syscalls.js';
import type { NicRegistry } from './nics.js';

/** The buffer size for one counter. A 64-bit value needs at most 20 digits and a newline. */
const SLOT_BYTES = 24;

export class CounterReader {
  readonly #nics: NicRegistry;
  /**
   * The open file descriptors of all `rx_packets` files in the order of `Nics.names`, followed by all `tx_packets`
   * files.
   */
  readonly #fds: Int32Array;
  readonly #buffer: Uint8Array;
  readonly #lengths: Int32Array;

  constructor(nics: NicRegistry) {
    this.#nics = nics;
    this.#fds = new Int32Array(nics.names.length * 2).fill(-1);
    this.#buffer = new Uint8Array(this.#fds.length * SLOT_BYTES);
    this.#lengths = new Int32Array(this.#fds.length);
    nics.watch({ appeared: (nic) => this.#open(nic), vanished: (nic) => this.#closeFiles(nic) });
  }

  /**
   * Returns the counters of the existing NICs, in the order of `Nics.names`. `linkLocal` counts link-local multicast
   * frames, which do not prove connectivity.
   */
  read(linkLocal: (nic: string) => number): NicCounters[] {
    const { names } = this.#nics;
    readBatch(this.#fds, this.#buffer, SLOT_BYTES, this.#lengths);
    const counters: NicCounters[] = [];
    names.forEach((nic, i) => {
      const j = names.length + i;
      if (this.#lengths[i]! <= 0 || this.#lengths[j]! <= 0) return;
      counters.push({ nic, rxPackets: this.#number(i), txPackets: this.#number(j), rxLinkLocal: linkLocal(nic) });
    });
    return counters;
  }

  close(): void {
    for (const nic of this.#nics.names) this.#closeFiles(nic);
  }

  #open(nic: string): void {
    const at = this.#nics.names.indexOf(nic);
    const folder = `${this.#nics.sysfsDirectory(nic)}/statistics`;
    try {
      this.#fds[at] = openSync(`${folder}/rx_packets`, 'r');
      this.#fds[at + this.#nics.names.length] = openSync(`${folder}/tx_packets`, 'r');
    } catch {
      // The NIC has just been deleted, so it has no counters until it reappears.
      this.#closeFiles(nic);
    }
  }

  #closeFiles(nic: string): void {
    const at = this.#nics.names.indexOf(nic);
    for (const i of [at, at + this.#nics.names.length]) {
      if (this.#fds[i]! >= 0) closeSync(this.#fds[i]!);
      this.#fds[i] = -1;
    }
  }

  #number(i: number): number {
    return parseSysfsNumber(this.#buffer, i * SLOT_BYTES, this.#lengths[i]!);
  }
}

/**
 * Parses a decimal or hexadecimal number from sysfs, such as `1234` or `0x1003` followed by a newline. It works on the
 * bytes in place because it runs hundreds of times per second.
 */
export function parseSysfsNumber(buffer: Uint8Array, start: number, length: number): number {
  const isHex = buffer[start + 1] === 0x78;
  const radix = isHex ? 16 : 10;
  let number = 0;
  for (let at = isHex ? start + 2 : start; at < start + length; at++) {
    const byte = buffer[at]!;
    if (byte < 0x30) break;
    number = number * radix + (byte < 0x3a ? byte - 0x30 : (byte | 0x20) - 0x57);
  }
  return number;
}
