/**
 * Runs a TypeScript or JavaScript program in a network namespace until it is killed. The program exchanges IPC messages
 * with the test.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { compiledPathOf } from '../../kit/compiled.js';
import type { Namespace } from './inside.js';

export class NamespaceProcess<In, Out> {
  readonly #child: ChildProcess;
  readonly #messages: Out[] = [];
  #wakeWaiter: () => void = () => undefined;
  #printed = '';
  #ended: Promise<void>;
  #hasExited = false;

  constructor(namespace: Pick<Namespace, 'name'>, program: URL, ...args: string[]) {
    const node = [process.execPath, compiledPathOf(program), ...args];
    this.#child = spawn('ip', ['netns', 'exec', namespace.name, ...node], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      serialization: 'json',
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk) => (this.#printed += String(chunk)));
    }
    this.#child.on('message', (message) => {
      this.#messages.push(message as Out);
      this.#wakeWaiter();
    });
    this.#ended = new Promise((resolve) => {
      this.#child.on('close', () => {
        this.#hasExited = true;
        this.#wakeWaiter();
        resolve();
      });
    });
  }

  get pid(): number {
    return this.#child.pid!;
  }

  send(message: In): void {
    this.#child.send(message as never);
  }

  /**
   * Consumes messages up to the first one that matches, and returns that message. Rejects if the process exits or no
   * matching message arrives in time.
   */
  async next<T extends Out = Out>(
    isWanted: ((message: Out) => message is T) | ((message: Out) => boolean),
    ms = 60_000,
  ): Promise<T> {
    for (const deadline = performance.now() + ms; ;) {
      for (let message = this.#messages.shift(); message !== undefined; message = this.#messages.shift()) {
        if (isWanted(message)) return message as T;
      }
      if (this.#hasExited) throw new Error(`the process ended\n${this.#printed}`);
      const left = deadline - performance.now();
      if (left <= 0) throw new Error(`not said within ${ms} ms\n${this.#printed}`);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        this.#wakeWaiter = () => (clearTimeout(timer), resolve());
      });
    }
  }

  /** Removes and returns all messages that have not been consumed yet. */
  drainMessages(): Out[] {
    return this.#messages.splice(0);
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  async end(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }
}
