/** Compiles and runs the duel's client (client.c). */

import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { compilerFlags } from '../../../drivers/namespaces/lab-program.js';
import { runOrThrow } from '../../../drivers/namespaces/shell.js';
import { CLIENT_NIC } from '../../../drivers/namespaces/wiring.js';
import { packageRoot } from '../../../src/config/version.js';
import { VIRTUAL_IP } from '../outage-site.js';

/** One attempt of the client. The times are milliseconds on the host's monotonic clock. */
export interface Round {
  from: number;
  to: number;
  isAnswered: boolean;
  /** The MACs that answered an ARP probe for the virtual IP. */
  holders: string[];
}

const ROOT = fileURLToPath(packageRoot());
const PROGRAM = join(ROOT, 'build/duel-client');

export async function compileClient(): Promise<void> {
  const { cflags, ldflags } = compilerFlags();
  await runOrThrow('cc', [...cflags, ...ldflags, '-pie', '-o', PROGRAM, join(ROOT, 'test/bench/duel/client.c')]);
}

/** Starts the client, which ends with its namespace. Returns a function that waits for its next round. */
export function startClient(namespace: string): () => Promise<Round> {
  const { stdout } = spawn('ip', ['netns', 'exec', namespace, PROGRAM, VIRTUAL_IP, CLIENT_NIC], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines = createInterface(stdout)[Symbol.asyncIterator]();
  return async () => {
    const line = await lines.next();
    if (line.done) throw new Error('the client has exited');
    return JSON.parse(line.value) as Round;
  };
}
