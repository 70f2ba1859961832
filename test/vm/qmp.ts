/**
 * A client for the QEMU monitor socket (docs/interop/qmp-spec.rst). It handles one command at a time and ignores
 * events.
 */

import { createConnection, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

interface QmpResponse {
  return?: unknown;
  error?: { desc: string };
}

export class QemuMonitor {
  readonly #socket: Socket;
  readonly #waiting: ((response: QmpResponse) => void)[] = [];

  private constructor(socket: Socket) {
    this.#socket = socket;
    createInterface({ input: socket }).on('line', (line) => {
      const response = JSON.parse(line) as QmpResponse;
      if ('return' in response || 'error' in response) this.#waiting.shift()?.(response);
    });
    socket.on('error', () => {});
    socket.on('close', () => {
      for (const settle of this.#waiting.splice(0)) settle({ error: { desc: 'the machine is gone' } });
    });
  }

  static async open(path: string): Promise<QemuMonitor> {
    const monitor = new QemuMonitor(createConnection(path));
    await monitor.do('qmp_capabilities');
    return monitor;
  }

  /** Sends a command. On failure, it rejects with QEMU's error description. */
  do(command: string, given: Record<string, unknown> = {}): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#waiting.push((response) =>
        response.error ? reject(new Error(response.error.desc)) : resolve(response.return),
      );
      this.#socket.write(JSON.stringify({ execute: command, arguments: given }) + '\n');
    });
  }

  close(): void {
    this.#socket.destroy();
  }
}
