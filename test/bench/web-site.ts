/** A web site on the kernel lab: real programs of Debian behind a floating address, and a client that asks for its page all the time. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { folderOf } from '../../drivers/namespaces/names.js';
import { processesOf } from '../../drivers/namespaces/power.js';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { Control } from '../../src/client/control.js';
import type { JournalLine } from '../../src/client/document.js';
import { packageRoot } from '../../src/version.js';
import { nameOf, Systemd, until } from '../daemon/systemd.js';
import { plainNetwork } from './network.js';
import { standing, takeDown } from './outage.js';

export const SITE = { address: '10.77.0.100', net: 'public' };
export const HOLDERS = ['alpha', 'beta'];
const NODES = [...HOLDERS, 'gamma'];
/** What batond needs of the package. */
const INSTALLED = ['bin', 'dist/bundles', 'dist/src', 'dist/drivers', 'build/Release'];

/** A new connection each 10 ms; prints when each page was asked for that came. */
const CLIENT = `
const now = () => Number(process.hrtime.bigint()) / 1e6;
setInterval(() => {
  const askedAt = now();
  const socket = require('net').connect(80, '${SITE.address}').on('error', () => {}).setTimeout(300, () => socket.destroy());
  socket.write('GET / HTTP/1.0\\r\\n\\r\\n');
  socket.once('data', (page) => (/ 200 /.test(page) && console.log(askedAt), socket.destroy()));
}, 10);
setTimeout(process.exit, 1_800_000);`;

/** In milliseconds, one after the other from the blow on. */
export interface Parts {
  /** Until a node knows of the failure, or the order to move is given. */
  detect: number;
  /** Until the next node may start it: the old one has halted it, or its lease is over. */
  lease: number;
  /** Until the address is there. */
  address: number;
  /** Until the file system is checked and mounted, where there is one. */
  storage?: number;
  /** Until the client has a page again. */
  application: number;
  /** The longest time without a page. */
  outage: number;
}

export function lacking(program: string, debian: string): string | null {
  return spawnSync(program, ['-v']).error ? `needs ${program}: apt-get install ${debian}` : null;
}

export class WebSite {
  readonly lab = new NamespacesLab();
  readonly folder = mkdtempSync(join(tmpdir(), 'baton-site-'));
  readonly machines = new Map<string, Systemd>();
  /** The program of the client, for Node. It prints the time of each request that was served. */
  client = CLIENT;
  readonly #pages: number[] = [];

  async build(web: object, timing: unknown = 'default', file = {}): Promise<void> {
    standing.add(this.lab);
    await this.lab.build(
      plainNetwork(NODES, [SITE.address], {
        timing,
        packages: { web: { nodes: HOLDERS, movesMax: 1000, ...web } },
        ...file,
      }),
    );
  }

  /** `prepare`: the holders run batond under systemd, after these shell commands. */
  async start(prepare?: string): Promise<void> {
    if (prepare !== undefined) this.install('0.1.0');
    await Promise.all(
      NODES.map((node) =>
        prepare !== undefined && node !== 'gamma' ? this.#boot(node, prepare) : this.lab.startDaemon(node),
      ),
    );
    this.lab.begin();
    const client = this.spawn('client', process.execPath, '-e', this.client);
    createInterface(client.stdout!).on('line', (line) => this.#pages.push(Number(line)));
    await this.served('alpha');
  }

  /** Replaces the files that systemd starts, as a package manager does. */
  install(version: string): void {
    const root = join(this.folder, 'baton');
    rmSync(root, { recursive: true, force: true });
    const filter = (path: string): boolean => !/\.map$|\/(?:drill|simulator|namespaces|obj\.target)$/.test(path);
    for (const part of INSTALLED)
      cpSync(fileURLToPath(new URL(part, packageRoot())), join(root, part), { recursive: true, filter });
    writeFileSync(join(root, 'package.json'), JSON.stringify({ type: 'module', version }));
  }

  async #boot(node: string, prepare: string): Promise<void> {
    const own = this.folderOf(node);
    const places = `--config ${own}/cluster.yaml --run-dir ${own}/run --state-dir ${own}/state`;
    const daemon = `${process.execPath} ${this.folder}/baton/bin/baton.js daemon --node ${node} ${places}`;
    const machine = new Systemd({ daemon, log: `${own}/log`, namespace: this.lab.namespaceOf(node), prepare });
    this.machines.set(node, machine);
    await machine.booted();
  }

  folderOf(node: string): string {
    return join(folderOf(this.lab.namespaceOf('').slice(0, -1)), node);
  }

  write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }

  /** It ends with the lab. */
  spawn(node: string, ...words: string[]): ChildProcess {
    return spawn('ip', ['netns', 'exec', this.lab.namespaceOf(node), ...words], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  }

  async processes(node: string, name: string): Promise<number[]> {
    return (await processesOf(this.lab.namespaceOf(node))).filter((pid) => nameOf(pid) === name);
  }

  /** Null: its daemon does not answer. */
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
    for (const node of NODES)
      await this.ask(node, async (control) => {
        for await (const line of control.events({ follow: false })) lines.push(line);
      });
    return lines.sort((a, b) => a.at - b.at);
  }

  async served(node: string): Promise<void> {
    await until(`${node} answers`, () => this.lab.holder(SITE.address) === node);
    const since = monotonicMs();
    await until(`${node} serves the page`, () => this.#pages.at(-1)! > since);
  }

  async move(to: string): Promise<void> {
    const answer = await this.ask('gamma', (control) => control.ask({ ask: 'package-move', package: 'web', to }));
    if (!answer?.ok) throw new Error(`the move to ${to}: ${answer?.text}`);
  }

  /** Deals a blow after which that node is to serve. */
  async measure(to: string, blow: () => unknown): Promise<Parts> {
    const from = monotonicMs();
    await blow();
    await this.served(to);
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
    await takeDown(this.lab);
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export async function withSite<T>(story: (site: WebSite) => Promise<T>): Promise<T> {
  const site = new WebSite();
  try {
    return await story(site);
  } finally {
    await site.end();
  }
}
