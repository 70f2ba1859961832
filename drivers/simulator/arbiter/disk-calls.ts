/**
 * Simulates a node's access to a shared disk: one read or write at a time, which may hang for a long time. A request
 * that times out is abandoned, but its I/O continues. No other I/O starts until that I/O ends, even after a restart of
 * the daemon.
 */

import type { Ms } from '../../../src/base/time.js';
import type {
  ArbiterAnswer,
  ArbiterRequest,
  DiskRequest,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import type { Host } from '../host/host.js';
import type { ArbiterConnection } from './arbiter-calls.js';
import type { SharedDisk } from './shared-disk.js';

/** The disk I/O state of one host, shared by all runs of its daemon. */
export interface DiskIoState {
  /** The host's boot count at the time when the pending I/O started, or null if no I/O is pending. */
  busyIn: number | null;
  /** Starts the latest request that had to wait for the pending I/O. */
  whenFree?: () => void;
}

export class SimulatedDiskClient implements ArbiterConnection {
  readonly #host: Host;
  readonly #disk: SharedDisk;
  readonly #line: DiskIoState;
  #ended = false;

  constructor(host: Host, disk: SharedDisk, line: DiskIoState) {
    this.#host = host;
    this.#disk = disk;
    this.#line = line;
  }

  ask(request: ArbiterRequest, withinMs: Ms, onAnswer: (answer: ArbiterAnswer) => void): void {
    let open = true;
    const close = (answer: ArbiterAnswer): void => {
      if (open && !this.#ended) onAnswer(answer);
      open = false;
    };
    this.#host.sim.clock.after(withinMs, () => close({ outcome: 'unknown', text: 'the disk does not answer' }));
    if (request.ask !== 'look' && request.ask !== 'put') {
      return close({ outcome: 'unknown', text: 'a disk arbiter does not support etcd requests' });
    }
    const begin = (): void => {
      if (open && !this.#ended) this.#begin(request, close);
    };
    // Only I/O from the current boot blocks a request, because a reboot discards pending I/O.
    if (this.#line.busyIn === this.#host.boot) this.#line.whenFree = begin;
    else begin();
  }

  /** Stops delivering answers when the daemon exits. Pending I/O continues. */
  end(): void {
    this.#ended = true;
  }

  #begin(request: DiskRequest, close: (answer: ArbiterAnswer) => void): void {
    const { boot, name } = this.#host;
    const line = this.#line;
    line.busyIn = boot;
    const isGone = (): boolean => this.#host.boot !== boot;
    const end = (answer: ArbiterAnswer): void => {
      if (isGone()) return close(answer);
      const { whenFree } = line;
      line.busyIn = null;
      delete line.whenFree;
      whenFree?.();
      close(answer);
    };
    const read = (): void =>
      this.#disk.io(() => {
        const found = this.#disk.read(name);
        end('outcome' in found ? found : { outcome: 'unknown', ...found });
      });
    if (request.ask === 'look') return read();
    this.#disk.io(() => {
      // A write that was in progress during a power loss may or may not have reached the disk.
      if (isGone() && this.#host.random.unit() < 0.5) return;
      const failure = this.#disk.write(name, request);
      if (failure !== null) end({ outcome: 'unknown', ...failure });
      else read();
    });
  }
}
