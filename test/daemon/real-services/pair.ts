/** A pair of nodes with the default settings, on which a test runs a real server and its client. */

import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestContext } from 'vitest';
import { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { BackgroundProcess, runOrThrow } from '../../../drivers/namespaces/shell.js';
import type { PortStatus } from '../../../src/core/reporting/status-details.js';
import { outageNetwork } from '../../bench/network.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { waitUntil } from '../../kit/wait.js';

export const VIRTUAL_IP = '10.77.0.100';
export const NODES = ['alpha', 'beta'];
const WITHIN_MS = 40_000;
/** baton judges a silent port or a missing listener within this time. */
const JUDGED_WITHIN_MS = 16_000;

export class ServicePair {
  readonly lab = new NamespacesLab();
  readonly folder = createTempDirectory('service');
  readonly #processes: BackgroundProcess[] = [];

  constructor({ onTestFinished, onTestFailed }: TestContext) {
    onTestFailed(() => console.error(this.#processes.map(({ stderrTail }) => stderrTail.slice(-600)).join('\n')));
    onTestFinished(async () => {
      await Promise.all(this.#processes.map((it) => it.stop()));
      await this.lab.destroy();
      removeDirectory(this.folder);
    });
  }

  /** `keys` are further keys of the package `web`. The lab adds no server or client of its own. */
  async start(keys: { ports?: string[]; resources?: object[]; exclusive?: false }): Promise<void> {
    const scenario = outageNetwork(VIRTUAL_IP, 'none', keys);
    scenario.topology.clients['client']!.probes = [];
    scenario.topology.ownPorts = keys.ports?.map((port) => Number.parseInt(port, 10)) ?? [];
    await this.lab.build(scenario);
    for (const node of NODES) await this.run(node, 'sysctl -qw net.ipv4.ip_nonlocal_bind=1');
    for (const node of NODES) await this.lab.startDaemon(node);
    this.lab.begin();
    await this.waitFor('a ready pair', async () => this.owner === 'alpha' && (await this.isHealthy()));
  }

  get owner(): string | null {
    return this.lab.currentOwner(VIRTUAL_IP);
  }

  write(name: string, text: string): string {
    writeFileSync(`${this.folder}/${name}`, `${text}\n`);
    return `${this.folder}/${name}`;
  }

  run(host: string, line: string): Promise<string> {
    return runOrThrow('ip', ['netns', 'exec', this.lab.namespaceOf(host), 'sh', '-ec', line]);
  }

  spawn(host: string, line: string): BackgroundProcess {
    const started = new BackgroundProcess('ip', ['netns', 'exec', this.lab.namespaceOf(host), 'sh', '-c', line]);
    this.#processes.push(started);
    return started;
  }

  async waitFor(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    await waitUntil(what, holds, { withinMs: WITHIN_MS, everyMs: 300 });
  }

  /** Retries the command line on the client until it succeeds. */
  waitForClient(line: string): Promise<void> {
    return this.waitFor(line, () =>
      this.run('client', line).then(
        () => true,
        () => false,
      ),
    );
  }

  waitForPort(matches: (port: PortStatus) => boolean): Promise<void> {
    return this.waitFor(
      `a port with ${String(matches)}`,
      async () => (await this.lab.status(this.owner!))?.packages[0]!.ports?.some(matches) === true,
    );
  }

  baton(line: string): ReturnType<NamespacesLab['runCommand']> {
    return this.lab.runCommand('beta', line.split(' '));
  }

  async isHealthy(): Promise<boolean> {
    return (await this.baton('status --check')).code === 0;
  }

  async alarms(): Promise<string[]> {
    const statuses = await Promise.all(NODES.map((node) => this.lab.status(node)));
    return [...new Set(statuses.flatMap((status) => status?.alarms.map(({ what }) => what) ?? []))];
  }

  /** Watches for as long as a verdict takes, and returns every alarm of that time. */
  async watchAlarms(): Promise<string[]> {
    const seen = new Set<string>();
    for (const until = performance.now() + JUDGED_WITHIN_MS; performance.now() < until; await sleep(500)) {
      for (const alarm of await this.alarms()) seen.add(alarm);
    }
    return [...seen];
  }
}
