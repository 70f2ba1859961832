/** Runs the preflight in a process of its own (preflight-process.ts), and returns what it found out. */
import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { FromPreflight } from './preflight-process.js';
import type { DaemonOptions, Ready } from './preflight.js';
import { Unready } from './unready.js';

type OfAgents = Extract<FromPreflight, { say: 'agents' }>;

export interface Prepared extends Ready {
  /** When the fence agents have told of themselves: the daemon runs by then. Never, if their process ends before. */
  agents: Promise<OfAgents>;
}

/** Throws Unready. */
export function prepare(options: DaemonOptions): Promise<Prepared> {
  let tell: (told: OfAgents) => void;
  const agents = new Promise<OfAgents>((resolve) => (tell = resolve));
  return new Promise((resolve, reject) => {
    const program = fileURLToPath(new URL('./preflight-process.js', import.meta.url));
    const child = fork(program, [], { serialization: 'advanced' });
    child.on('message', (message: FromPreflight) => {
      if (message.say === 'ready') resolve({ ...message.ready, agents });
      else if (message.say === 'agents') tell(message);
      else if (message.say === 'unready') reject(new Unready(message.message, message.exitCode, message.mayPass));
      else reject(new Error(message.text));
    });
    child.on('error', reject);
    child.on('exit', (code, signal) => reject(new Unready(`the look at the host ended with ${signal ?? code}`, 1)));
    child.send(options);
  });
}
