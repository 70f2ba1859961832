/**
 * Simulates a serial line between two hosts. Bytes travel in order at the baud rate in each direction, with the same
 * framing as on a real line. The line can be cut or noisy, and an adapter can be unplugged.
 */

import type { Ms } from '../../../src/base/time.js';
import type { Input } from '../../../src/core/input.js';
import { encodeSerialFrame, SerialReader } from '../../../src/core/wire/serial.js';
import type { Host } from '../host/host.js';
import type { Random } from '../random.js';
import type { SimulationEnvironment } from '../wire.js';

export type SerialInput = Extract<Input, { kind: 'serial-received' | 'serial-changed' }>;

/** A driver's handle on the serial line, for one run of the daemon. */
export interface SerialPort {
  send(payload: Uint8Array): void;
  onInput(take: (input: SerialInput) => void): void;
  end(): void;
}

const BITS_A_BYTE = 10;
/** The number of bytes that the kernel and the serial thread buffer for the line. Further bytes are dropped. */
const BACKLOG_MAX = 8192;
/**
 * The delay until the daemon notices a change of the device. The next constant is the interval between attempts to open
 * it.
 */
const NOTICE_MS = { from: 0.3, to: 2 };
const RETRY_MS: Ms = 200;

const GONE = 'ENOENT: no such file or directory';

interface Run {
  take: (input: SerialInput) => void;
  isOpen: boolean;
  reader: SerialReader;
}

interface End {
  host: Host;
  isPlugged: boolean;
  /** The time at which the last byte sent from this end finishes transmitting. */
  busyUntil: Ms;
  /** The state of the daemon that currently uses this end, if any. */
  run: Run | null;
}

export class SerialWire {
  readonly #sim: SimulationEnvironment;
  readonly #baud: number;
  readonly #random: Random;
  readonly #ends: readonly End[];
  #isCut = false;
  /** The probability that a byte is corrupted, lost, or followed by a spurious byte. */
  noise = 0;

  constructor(sim: SimulationEnvironment, baud: number, hosts: readonly [Host, Host]) {
    this.#sim = sim;
    this.#baud = baud;
    this.#random = sim.random.stream('serial line');
    this.#ends = hosts.map((host) => ({ host, isPlugged: true, busyUntil: 0, run: null }));
  }

  get isCut(): boolean {
    return this.#isCut;
  }

  set isCut(isCut: boolean) {
    this.#isCut = isCut;
    this.#sim.changed();
  }

  /** Whether the line can carry data, regardless of noise. */
  get isConnected(): boolean {
    return !this.isCut && this.#ends.every(({ isPlugged }) => isPlugged);
  }

  /** Opens the line for one run of the daemon on the host. */
  open(host: Host): SerialPort {
    const end = this.#endOf(host.name);
    let run: Run | null = null;
    return {
      send: (payload) => {
        if (run?.isOpen) this.#send(end, encodeSerialFrame(payload));
      },
      onInput: (take) => {
        run = { take, isOpen: false, reader: new SerialReader() };
        end.run = run;
        this.#tryOpen(end, run, '');
      },
      end: () => {
        if (end.run === run) end.run = null;
        run = null;
      },
    };
  }

  /** Unplugs the node's serial adapter, and returns a function that plugs it back in. */
  unplug(node: string): () => void {
    const end = this.#endOf(node);
    end.isPlugged = false;
    this.#sim.changed();
    const { run } = end;
    if (run?.isOpen) {
      run.isOpen = false;
      this.#soon(() => {
        run.take({ kind: 'serial-changed', state: 'down', text: 'EIO: i/o error' });
        this.#tryOpen(end, run, 'EIO: i/o error');
      });
    }
    return () => {
      end.isPlugged = true;
      this.#sim.changed();
    };
  }

  #endOf(node: string): End {
    const end = this.#ends.find(({ host }) => host.name === node);
    if (!end) throw new Error(`node "${node}" has no serial line`);
    return end;
  }

  #tryOpen(end: End, run: Run, reportedError: string): void {
    if (end.run !== run) return;
    if (!end.isPlugged) {
      if (reportedError !== GONE) this.#soon(() => run.take({ kind: 'serial-changed', state: 'down', text: GONE }));
      this.#sim.clock.after(RETRY_MS, () => this.#tryOpen(end, run, GONE));
      return;
    }
    this.#soon(() => {
      if (end.run !== run || !end.isPlugged) return this.#tryOpen(end, run, reportedError);
      run.isOpen = true;
      run.reader = new SerialReader();
      run.take({ kind: 'serial-changed', state: 'up', text: '' });
    });
  }

  #send(end: End, frame: Uint8Array): void {
    const { clock } = this.#sim;
    const byteMs = (BITS_A_BYTE * 1000) / this.#baud;
    const from = Math.max(clock.now, end.busyUntil);
    if ((from - clock.now) / byteMs > BACKLOG_MAX) return;
    end.busyUntil = from + frame.length * byteMs;
    const { boot } = end.host;
    clock.at(end.busyUntil, () => {
      if (end.host.boot === boot && end.isPlugged && !this.isCut) this.#arrive(end, frame);
    });
  }

  #arrive(from: End, frame: Uint8Array): void {
    const { host, run, isPlugged } = this.#ends.find((end) => end !== from)!;
    if (run === null || !run.isOpen || !isPlugged || !host.powered) return;
    for (const bytes of run.reader.read(this.#noisy(frame))) run.take({ kind: 'serial-received', bytes });
  }

  #noisy(frame: Uint8Array): Uint8Array {
    if (this.noise === 0) return frame;
    const received: number[] = [];
    for (const byte of frame) {
      if (this.#random.unit() >= this.noise) {
        received.push(byte);
      } else {
        const what = this.#random.unit();
        if (what < 0.6) received.push(byte ^ (1 << Math.floor(this.#random.unit() * 8)));
        else if (what < 0.8) received.push(byte, Math.floor(this.#random.unit() * 256));
      }
    }
    return Uint8Array.from(received);
  }

  #soon(then: () => void): void {
    this.#sim.clock.after(this.#random.between(NOTICE_MS.from, NOTICE_MS.to), then);
  }
}
