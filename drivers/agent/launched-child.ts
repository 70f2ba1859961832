/** A command that the launcher (drivers/keeper/launcher.c) runs. Its connection carries the request, the output and the result. */

import type { Socket } from 'node:net';
import { getSystemErrorName } from 'node:util';
import type { AgentOutcome } from '../../src/core/input.js';
import type { RunningCommand } from './child.js';
import { signalName } from './signal.js';

/** Each reply from the launcher begins with one character for its kind and an eight-digit number. */
export const REPLY_HEADER_LENGTH = 9;

const eachTerminated = (strings: readonly string[]): string => strings.map((it) => `${it}\0`).join('');
const withLength = (block: string): string => `${String(Buffer.byteLength(block)).padStart(8, '0')}${block}`;

export class LaunchedChild implements RunningCommand {
  readonly ended: Promise<AgentOutcome>;
  /** True if the connection closed without a result, because the launcher's process for this command was killed. */
  isLost = false;
  readonly #socket: Socket;
  #unread: Buffer = Buffer.alloc(0);
  #outcome: AgentOutcome | null = null;

  /** `socket` is a connection to the launcher process, which must already have sent its greeting on it. */
  constructor(
    socket: Socket,
    command: string[],
    environment: string[],
    stdin: string,
    onOutput: (bytes: Buffer) => void,
  ) {
    this.#socket = socket;
    socket.on('data', (bytes: Buffer) => this.#read(bytes, onOutput));
    this.ended = new Promise((resolve) => {
      const finish = (): void => {
        this.isLost = this.#outcome === null;
        resolve(this.#outcome ?? { how: 'killed', signal: 'SIGKILL' });
      };
      if (socket.destroyed) finish();
      else socket.once('close', finish);
    });
    socket.write([eachTerminated(command), eachTerminated(environment), stdin].map(withLength).join(''));
  }

  /** The launcher kills the process group when this side of the connection closes. */
  killGroup(): void {
    this.#socket.end();
  }

  #read(bytes: Buffer, onOutput: (bytes: Buffer) => void): void {
    this.#unread = Buffer.concat([this.#unread, bytes]);
    while (this.#unread.length >= REPLY_HEADER_LENGTH) {
      const kind = this.#unread.toString('latin1', 0, 1);
      const number = Number(this.#unread.toString('latin1', 1, REPLY_HEADER_LENGTH));
      const end = REPLY_HEADER_LENGTH + (kind === 'o' ? number : 0);
      if (this.#unread.length < end) return;
      if (kind === 'o') {
        onOutput(this.#unread.subarray(REPLY_HEADER_LENGTH, end));
      } else if (kind === 'x') {
        this.#outcome = { how: 'exited', code: number };
      } else if (kind === 'k') {
        this.#outcome = { how: 'killed', signal: signalName(number) };
      } else if (kind === 'r') {
        this.#outcome = { how: 'refused', text: `the command could not be started: ${getSystemErrorName(-number)}` };
      }
      this.#unread = this.#unread.subarray(end);
    }
  }
}
