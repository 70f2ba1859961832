/**
 * Keeps a serial line open, and reopens a device that was unplugged once it is back.
 *
 *   opening ──open──▶ up ──EIO, ENXIO, hangup──▶ opening, retried with exponential backoff
 */

import { closeSync, readSync, writeSync } from 'node:fs';
import { nextBackOffMs } from '../../../src/base/back-off.js';
import type { Ms } from '../../../src/base/time.js';
import { discardSerialOutput, unwatchSerialLine, watchSerialLine, type DescriptorWatch } from '../native/line.js';
import { SerialDeviceError, openSerialDevice } from './device.js';
import type { SerialLineConfig, SerialThreadEvent } from './serial-port.js';

const RETRY_MS: Ms = 100;
const RETRY_MAX_MS: Ms = 2000;
/** The delay before a write to a full serial line is retried. */
const WRITE_RETRY_MS: Ms = 10;
/**
 * The maximum number of frames queued while the line is full. Beyond that the oldest is dropped, because newer frames
 * carry the same information more up to date.
 */
const FRAMES_MAX = 8;
const READ_BYTES = 4096;

export class SerialLine {
  readonly #data: SerialLineConfig;
  readonly #post: (event: SerialThreadEvent) => void;
  readonly #readBuffer = new Uint8Array(READ_BYTES);
  #open: { fd: number; watch: DescriptorWatch } | null = null;
  #lastReported: string | null = null;
  #retryMs: Ms = RETRY_MS;
  #timer: NodeJS.Timeout | undefined;
  #queue: Uint8Array[] = [];
  /** The number of bytes of the first queued frame that have been written. */
  #written = 0;
  #lost = 0;

  /** Opens the device immediately, or reports why it cannot be opened. */
  constructor(data: SerialLineConfig, post: (event: SerialThreadEvent) => void) {
    this.#data = data;
    this.#post = post;
    this.#tryOpen();
  }

  send(frame: Uint8Array): void {
    if (this.#open === null) return;
    this.#queue.push(frame);
    if (this.#queue.length > FRAMES_MAX) {
      // A partly written frame is never dropped, because without its end the next frame would be lost too.
      this.#queue.splice(this.#written > 0 ? 1 : 0, 1);
      this.#lost++;
    }
    this.#write();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#closeDevice();
  }

  #tryOpen(): void {
    const { device, baud } = this.#data;
    try {
      const fd = openSerialDevice(device, baud);
      this.#open = { fd, watch: watchSerialLine(fd, () => this.#read()) };
    } catch (error) {
      if (!(error instanceof SerialDeviceError)) throw error;
      this.#reportState('down', error.message);
      this.#timer = setTimeout(() => this.#tryOpen(), this.#retryMs);
      this.#retryMs = nextBackOffMs(this.#retryMs, RETRY_MS, RETRY_MAX_MS);
      return;
    }
    this.#retryMs = RETRY_MS;
    this.#reportState('up', '');
  }

  #reportState(state: 'up' | 'down', text: string): void {
    const report = `${state} ${text}`;
    if (report !== this.#lastReported) this.#post({ kind: 'serial-changed', state, text });
    this.#lastReported = report;
  }

  #read(): void {
    if (this.#open === null) return;
    try {
      const length = readSync(this.#open.fd, this.#readBuffer, 0, READ_BYTES, null);
      if (length === 0) this.#fail('the device was disconnected (hangup)');
      else this.#post({ kind: 'serial-read', bytes: this.#readBuffer.slice(0, length) });
    } catch (error) {
      this.#handleIoError(error);
    }
  }

  #write(): void {
    clearTimeout(this.#timer);
    try {
      for (let first = this.#queue[0]; this.#open !== null && first !== undefined; first = this.#queue[0]) {
        this.#written += writeSync(this.#open.fd, first, this.#written);
        if (this.#written < first.length) break;
        this.#queue.shift();
        this.#written = 0;
      }
    } catch (error) {
      this.#handleIoError(error);
    }
    if (this.#open !== null && this.#queue.length > 0) this.#timer = setTimeout(() => this.#write(), WRITE_RETRY_MS);
    if (this.#lost > 0) this.#post({ kind: 'serial-lost', frames: this.#lost });
    this.#lost = 0;
  }

  #handleIoError(error: unknown): void {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EAGAIN' && code !== 'EINTR') this.#fail(message.split(',')[0]!);
  }

  #fail(text: string): void {
    clearTimeout(this.#timer);
    this.#closeDevice();
    this.#reportState('down', text);
    this.#timer = setTimeout(() => this.#tryOpen(), this.#retryMs);
  }

  #closeDevice(): void {
    if (this.#open === null) return;
    const { fd, watch } = this.#open;
    this.#open = null;
    this.#queue = [];
    this.#written = 0;
    unwatchSerialLine(watch);
    // Discard unsent bytes, because closing the device would otherwise wait for them for up to half a minute.
    discardSerialOutput(fd);
    closeSync(fd);
  }
}
