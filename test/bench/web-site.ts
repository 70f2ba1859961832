/**
 * The virtual IP of a web site in the kernel lab. Real Debian programs serve the site, and a client requests its page
 * continuously.
 */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { labDirectory } from '../../drivers/namespaces/names.js';
import { namespacePids } from '../../drivers/namespaces/power.js';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { Control } from '../../src/client/control.js';
import { packageRoot, packageVersion } from '../../src/config/version.js';
import type { JournalLine } from '../../src/core/reporting/daemon-status.js';
import { processName, IsolatedSystemd } from '../daemon/systemd.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { plainNetwork } from './network.js';
import { activeLabs, destroyLab } from './outage.js';

export const SITE_RESOURCE = { address: '10.77.0.100', net: 'public' };
export const SITE_NODES = ['alpha', 'beta'];
/** The parts of the npm package that batond needs. */
const INSTALLED = [
  'bin',
  'dist/bundles',
  'dist/src',
  'dist/drivers',
  'build/Release',
  'drivers/keeper/systemd-unit.sh',
];

/** The client program, which opens a new connection every 10 ms and prints the send time of each request that succeeds. */
const CLIENT = `
const now = () => Number(process.hrtime.bigint()) / 1e6;
setInterval(() => {
  const askedAt = now();
  const socket = require('net').connect(80, '${SITE_RESOURCE.address}').on('error', () => {}).setTimeout(300, () => socket.destroy());
  socket.write('GET / HTTP/1.0\\r\\n\\r\\n');
  socket.once('data', (page) => (/ 200 /.test(page) && console.log(askedAt), socket.destroy()));
}, 10);
setTimeout(process.exit, 1_800_000);`;

/** The consecutive phases of an outage in milliseconds, starting when the fault is injected. */
export interface OutagePhases {
  /** The time until a node detects the failure or the move is ordered. */
  detect: number;
  /** The time until the next node may start the package, because the old node has stopped it or its lease has expired. */
  lease: number;
  /** The time until the address is assigned on the new node. */
  address: number;
  /** The time until the file system, if there is one, is checked and mounted. */
  storage?: number;
  /** The time until the client receives a page again. */
  application: number;
  /** The longest time in which the client received no page. */
  outage: number;
}

export function missingProgramHint(program: string, debian: string): string | null {
  return spawnSync(program, ['-v']).error ? `needs ${program}: apt-get install ${debian}` : null;
}

export class WebSiteFixture {
  readonly lab = new NamespacesLab({ runsServices: false });
  readonly folder = createTempDirectory('site');
  readonly machines = new Map<string, IsolatedSystemd>();
  /** The client's Node script, which prints the time of each request that was served. */
  client = CLIENT;
  nodes = [...SITE_NODES, 'gamma'];
  /** The addresses that the lab pings every millisecond. */
  pinged = [SITE_RESOURCE.address];
  readonly #pages: number[] = [];

  async build(web: object, timing: unknown = 'default', file = {}): Promise<void> {
    activeLabs.add(this.lab);
    await this.lab.build(
      plainNetwork(this.nodes, this.pinged, {
        timing,
        packages: { web: { nodes: SITE_NODES, ...web } },
        ...file,
      }),
    );
  }

  /**
   * Starts the daemons and the client. If `prepare` is given, the package's nodes run those shell commands and then run
   * batond under systemd.
   */
  async start(prepare?: string): Promise<void> {
    if (prepare !== undefined) this.install(packageVersion());
    await Promise.all(
      this.nodes.map((node) =>
        prepare !== undefined && node !== 'gamma' ? this.#boot(node, prepare) : this.lab.startDaemon(node),
      ),
    );
    await this.startClient();
  }

  async startClient(): Promise<void> {
    this.lab.begin();
    const client = this.spawn('client', process.execPath, '-e', this.client);
    createInterface(client.stdout!).on('line', (line) => this.#pages.push(Number(line)));
    await this.waitUntilServedBy('alpha');
  }

  /** Replaces the files that systemd starts, as a package manager does. */
  install(version: string): void {
    const root = join(this.folder, 'baton');
    removeDirectory(root);
    const filter = (path: string): boolean => !/\.map$|\/(?:drill|simulator|namespaces|obj\.target)$/.test(path);
    for (const part of INSTALLED) {
      cpSync(fileURLToPath(new URL(part, packageRoot())), join(root, part), { recursive: true, filter });
    }
    writeFileSync(join(root, 'package.json'), JSON.stringify({ type: 'module', version }));
  }

  async #boot(node: string, prepare: string): Promise<void> {
    const own = this.folderOf(node);
    const places = `--config ${own}/cluster.yaml --run-dir ${own}/run --state-dir ${own}/state`;
    const daemon = `${process.execPath} ${this.folder}/baton/bin/baton.js daemon --node ${node} ${places}`;
    const machine = new IsolatedSystemd({ daemon, log: `${own}/log`, namespace: this.lab.namespaceOf(node), prepare });
    this.machines.set(node, machine);
    await machine.booted();
  }

  folderOf(node: string): string {
    return join(labDirectory(this.lab.namespaceOf('').slice(0, -1)), node);
  }

  write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }

  /** Starts a process in the node's namespace. The process ends when the lab is destroyed. */
  spawn(node: string, ...words: string[]): ChildProcess {
    return spawn('ip', ['netns', 'exec', this.lab.namespaceOf(node), ...words], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  }

  async processes(node: string, name: string): Promise<number[]> {
    return (await namespacePids(this.lab.namespaceOf(node))).filter((pid) => processName(pid) === name);
  }

  /** Queries the node's daemon, and returns null if it does not answer. */
  async ask<T>(node: string, question: (control: Control) => Promise<T>): Promise<T | null> {
    const control = await Control.connect(join(this.folderOf(node), 'run')).catch(() => null);
    return (
      control &&
      question(control)
        .catch(() => null)
        .finally(() => control.close())
    );
  }

  async journal(): Promise<JournalLine[]> {
    const lines: JournalLine[] = [];
    for (const node of this.nodes) {
      await this.ask(node, async (control) => {
        for await (const line of control.events({ follow: false })) lines.push(line);
      });
    }
    return lines.sort((a, b) => a.at - b.at);
  }

  async waitUntilServedBy(node: string): Promise<void> {
    await waitUntil(`${node} answers`, () => this.lab.currentOwner(SITE_RESOURCE.address) === node);
    const since = monotonicMs();
    await waitUntil(`${node} serves the page`, () => this.#pages.at(-1)! > since);
  }

  async move(to: string): Promise<void> {
    const answer = await this.ask('gamma', (control) => control.ask({ ask: 'package-move', package: 'web', to }));
    if (!answer?.ok) throw new Error(`the move to ${to}: ${answer?.text}`);
  }

  /** Injects a fault and measures the outage until node `to` serves the page. */
  async measure(to: string, injectFault: () => unknown): Promise<OutagePhases> {
    const from = monotonicMs();
    await injectFault();
    await this.waitUntilServedBy(to);
    const lines = (await this.journal()).filter(({ at }) => at > from);
    const first = (isIt: (line: JournalLine) => boolean): number => lines.find(isIt)?.at ?? NaN;
    const known = first((line) => ['fails', 'failed', 'suspect'].includes(line.to ?? '') || line.event === 'placed');
    const allowed = first((line) => line.node === to && line.event === 'package' && line.to === 'starting');
    const there = first((line) => line.node === to && (line.event === 'program' || line.to === 'running'));
    const mounted = first(
      (line) => line.node === to && line.to === 'running' && line.evidence?.['program'] === 'Filesystem',
    );
    const pages = [from, ...this.#pages.filter((at) => at > from).sort((a, b) => a - b)];
    return {
      detect: known - from,
      lease: allowed - known,
      address: there - allowed,
      ...(mounted > 0 && { storage: mounted - there }),
      application: pages.find((at) => at > there)! - (mounted || there),
      outage: Math.max(...pages.slice(1).map((at, i) => at - pages[i]!)),
    };
  }

  async end(): Promise<void> {
    await Promise.all([...this.machines.values()].map((machine) => machine.end()));
    await destroyLab(this.lab);
    removeDirectory(this.folder);
  }
}

export async function withWebSite<T>(scenario: (site: WebSiteFixture) => Promise<T>): Promise<T> {
  const site = new WebSiteFixture();
  try {
    return await scenario(site);
  } finally {
    await site.end();
  }
}
