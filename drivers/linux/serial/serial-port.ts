/**
 * The messages between the engine thread and the serial line's thread (`serial/serial-thread.ts`).
 *
 *   engine ──send-serial───▶ serial    framed and written immediately; the oldest is dropped if the line is full
 *          ◀─serial-read───           the raw received bytes
 *          ◀─serial-changed           the device is open, or the reason why it is not
 *          ◀─serial-lost───           frames that could not be written
 */

import type { Input } from '../../../src/core/input.js';
import { encodeSerialFrame, SerialReader } from '../../../src/core/wire/serial.js';
import type { MessageFromThread, ThreadPort, MessageToThread } from '../runtime/thread-port.js';

export interface SerialFrame {
  kind: 'send-serial';
  /** The bytes that are written to the line, framing included. */
  bytes: Uint8Array;
}

export type SerialInput = Extract<Input, { kind: 'serial-received' | 'serial-changed' }>;
export type SerialLineStateInput = Extract<Input, { kind: 'serial-changed' }>;

export type SerialThreadEvent =
  | SerialLineStateInput
  | { kind: 'serial-read'; bytes: Uint8Array }
  | { kind: 'serial-lost'; frames: number };

export type MessageToSerialThread = MessageToThread<SerialFrame>;
export type MessageFromSerialThread = MessageFromThread<SerialThreadEvent>;

/** The `workerData` of the serial line's thread. */
export interface SerialLineConfig {
  device: string;
  baud: number;
}

export type SerialThreadPort = ThreadPort<SerialFrame, SerialThreadEvent>;

/** The engine's end of the serial line, which sends and receives whole frames. */
export class SerialFrameChannel {
  readonly #thread: SerialThreadPort;
  readonly #drop: (reason: string, count: number) => void;
  #reader = new SerialReader();

  constructor(thread: SerialThreadPort, drop: (reason: string, count: number) => void) {
    this.#thread = thread;
    this.#drop = drop;
  }

  onInput(handleInput: (input: SerialInput) => void): void {
    this.#thread.onInput((event) => {
      switch (event.kind) {
        case 'serial-changed':
          this.#reader = new SerialReader();
          return handleInput(event);
        case 'serial-read':
          return this.#read(event.bytes, handleInput);
        case 'serial-lost':
          return this.#drop('serial-full', event.frames);
      }
    });
  }

  #read(bytes: Uint8Array, handleInput: (input: SerialInput) => void): void {
    const before = this.#reader.damaged;
    for (const payload of this.#reader.read(bytes)) handleInput({ kind: 'serial-received', bytes: payload });
    const damaged = this.#reader.damaged - before;
    if (damaged > 0) this.#drop('serial-damaged', damaged);
  }

  send(payload: Uint8Array): void {
    this.#thread.post({ kind: 'send-serial', bytes: encodeSerialFrame(payload).slice() });
  }

  /** Calls `done` once all sent frames have been written to the device. */
  flush(done: () => void): void {
    this.#thread.settle(done);
  }
}
