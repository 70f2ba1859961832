/** Runs a real tie-breaker on a host of the kernel lab. */

import { mkdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { batonExecutablePath } from '../../drivers/namespaces/daemon-process.js';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { BackgroundProcess, runOrThrow } from '../../drivers/namespaces/shell.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';

export const TIE_BREAKER = { host: 'tie', address: '10.77.0.9', port: 7788 } as const;
export const TIE_BREAKER_QUORUM = { arbiter: { baton: { address: TIE_BREAKER.address } } };

/** Adds the tie-breaker's host to the first switch. The configuration file stays as it is. */
export function withTieBreakerHost(network: Scenario): Scenario {
  const { topology } = network;
  const addresses = [`${TIE_BREAKER.address}/16`];
  const host = { switch: topology.switches[0]!, addresses, probes: [], tcp: [], stuck: false };
  return { ...network, topology: { ...topology, clients: { ...topology.clients, [TIE_BREAKER.host]: host } } };
}

type Lab = Pick<NamespacesLab, 'namespaceOf' | 'pathOf' | 'runCommand'>;

/** The process ends with the lab, which kills everything in its namespaces. */
export class LabTieBreaker {
  readonly #lab: Lab;
  #server: BackgroundProcess | null = null;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  /** Installs credentials from alpha. `options` are those of `baton arbiter credentials`. */
  async join(...options: string[]): Promise<void> {
    const { code, stdout, stderr } = await this.#lab.runCommand('alpha', ['arbiter', 'credentials', ...options]);
    if (code !== 0) throw new Error(`baton arbiter credentials: ${stderr.trim()}`);
    mkdirSync(this.#path(''), { mode: 0o700 });
    await runOrThrow('ip', this.#baton('join', '-', '--tie-breaker'), stdout);
  }

  /** Resolves once the tie-breaker listens. */
  async start(): Promise<void> {
    const server = new BackgroundProcess('ip', this.#baton('arbiter', 'serve', '--state-dir', this.#path('state')));
    this.#server = server;
    const sockets = ['-N', this.#lab.namespaceOf(TIE_BREAKER.host), '-Hltn'];
    while (!(await runOrThrow('ss', sockets)).includes(`:${TIE_BREAKER.port}`)) {
      if (!server.isRunning) throw new Error(`the tie-breaker exited: ${server.stderrTail}`);
      await sleep(100);
    }
  }

  signal(signal: NodeJS.Signals): void {
    this.#server!.signal(signal);
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    this.signal(signal);
    await this.#server!.ended;
  }

  #path(name: string): string {
    return this.#lab.pathOf(TIE_BREAKER.host, name);
  }

  #baton(...args: string[]): string[] {
    const enter = ['netns', 'exec', this.#lab.namespaceOf(TIE_BREAKER.host)];
    return [...enter, process.execPath, batonExecutablePath(), ...args, '--credentials', this.#path('key')];
  }
}
