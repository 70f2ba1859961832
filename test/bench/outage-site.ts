/** Serves one address from alpha with baton, with keepalived or statically, so that the same fault can strike each. */

import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { runIpBatch } from '../../drivers/namespaces/shell.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { waitUntil } from '../kit/wait.js';
import { Keepalived, type KeepalivedTracking } from './keepalived.js';
import { outageNetwork } from './network.js';
import { activeLabs, destroyLab, closelyFor } from './outage.js';
import { waitUntilAddressesStable } from './takeover.js';
import { LabTieBreaker, TIE_BREAKER_QUORUM, withTieBreakerHost } from './tie-breaker.js';

export const PROGRAMS = ['baton', 'keepalived', 'static'] as const;
export type Program = (typeof PROGRAMS)[number];
export const NODES = ['alpha', 'beta'] as const;
export type NodeName = (typeof NODES)[number];
export const VIRTUAL_IP = '10.77.0.100';

const DEFAULT_ADVERT_INTERVAL_S = 1;
const HEALTHY_WITHIN_MS = 40_000;
const REBOOT_MS = 3000;

export interface SiteOptions {
  quorum: 'none' | 'tie-breaker';
  /** Further keys of baton's package. Its `resources` follow the address. */
  package?: { resources?: object[]; [key: string]: unknown };
  /** What keepalived tracks on the standby. */
  standbyTracking?: KeepalivedTracking;
}

export class OutageSite {
  readonly lab = new NamespacesLab();
  readonly program: Program;
  /** It is null unless the program is baton, so that a fault of the tie-breaker leaves the others alone. */
  readonly tieBreaker: LabTieBreaker | null;
  readonly #options: SiteOptions;
  readonly #keepalived = new Map<NodeName, Keepalived>();
  readonly #cleanups: (() => Promise<unknown>)[] = [];

  constructor(program: Program, options: SiteOptions) {
    this.program = program;
    this.#options = options;
    this.tieBreaker = program === 'baton' ? new LabTieBreaker(this.lab) : null;
  }

  async build(): Promise<void> {
    const quorum = this.#options.quorum === 'none' ? 'none' : TIE_BREAKER_QUORUM;
    const extras = this.program === 'baton' ? this.#options.package : {};
    activeLabs.add(this);
    await this.lab.build(withTieBreakerHost(outageNetwork(VIRTUAL_IP, quorum, extras)));
  }

  async start(): Promise<void> {
    const { lab } = this;
    if (this.program === 'static') await this.ip('alpha', `address add ${VIRTUAL_IP}/32 dev eth0`);
    if (this.program === 'keepalived') {
      for (const [rank, node] of NODES.entries()) {
        const tracking = node === 'beta' ? this.#options.standbyTracking : undefined;
        const place = { node, namespace: lab.namespaceOf(node), folder: lab.pathOf(node, ''), rank, tracking };
        this.#keepalived.set(node, new Keepalived(place, DEFAULT_ADVERT_INTERVAL_S, [VIRTUAL_IP]));
        this.#keepalived.get(node)!.start();
      }
    }
    if (this.program === 'baton') {
      if (this.#options.quorum === 'tie-breaker') await this.tieBreaker!.join().then(() => this.tieBreaker!.start());
      await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    }
    await this.settle();
  }

  /** Waits until alpha serves and, with baton, until all machines vote. */
  async settle(): Promise<void> {
    const { lab } = this;
    if (this.program === 'baton') {
      await waitUntil(
        'a healthy cluster',
        async () => {
          await sleep(500);
          if (lab.currentOwner(VIRTUAL_IP) === 'beta') {
            await lab.runCommand('alpha', ['package', 'move', 'web', '--to', 'alpha']);
          }
          const [alpha, beta] = await Promise.all(NODES.map(async (node) => (await lab.status(node))?.membership));
          const hasVoters = this.#options.quorum === 'none' || alpha?.voters.length === 3;
          return (
            hasVoters && Boolean(alpha?.leaseLeftMs && beta?.leaseLeftMs) && lab.currentOwner(VIRTUAL_IP) === 'alpha'
          );
        },
        closelyFor(HEALTHY_WITHIN_MS),
      );
    }
    await waitUntilAddressesStable(lab, [VIRTUAL_IP]);
  }

  ip(host: string, ...lines: string[]): Promise<void> {
    return runIpBatch(this.lab.namespaceOf(host), lines);
  }

  /** Injects a fault of the scenario language, and heals it after `forMs` if that is given. */
  async inject(text: string, forMs?: number): Promise<void> {
    const fault = parseFault(text);
    await this.lab.injectFault(fault);
    if (forMs === undefined) return;
    await sleep(forMs);
    await this.lab.clearFault(fault);
  }

  async stall(node: NodeName, forMs: number): Promise<void> {
    this.#keepalived.get(node)?.signal('SIGSTOP');
    await this.inject(`freeze ${node}`, forMs);
    this.#keepalived.get(node)?.signal('SIGCONT');
  }

  async endDaemon(node: NodeName, how: 'stop' | 'kill'): Promise<void> {
    await this.#keepalived.get(node)?.end(how === 'stop' ? 'SIGTERM' : 'SIGKILL');
    await this.inject(`${how} ${node}`);
  }

  async reboot(node: NodeName): Promise<void> {
    await this.endDaemon(node, 'stop');
    if (this.program !== 'baton') {
      await this.inject(`cut ${node}.eth0`, REBOOT_MS);
      return this.#keepalived.get(node)?.start();
    }
    await this.inject(`power-off ${node}`, REBOOT_MS).catch((error: unknown) => {
      // A daemon that refuses to start is a result, which the client's outage shows.
      if (!String(error).includes('exited during startup')) throw error;
    });
  }

  async haltNode(node: NodeName): Promise<void> {
    if (this.program !== 'baton') return;
    const { code, stderr } = await this.lab.runCommand(node, ['node', 'halt', node]);
    if (code !== 0) throw new Error(`baton node halt: ${stderr.trim()}`);
  }

  /** Edits the node's configuration file with the function for the program that runs. */
  edit(node: NodeName, edits: Partial<Record<Program, (text: string) => string>>): void {
    const edit = edits[this.program];
    if (edit === undefined) return;
    const path = this.lab.pathOf(node, this.program === 'baton' ? 'cluster.yaml' : 'keepalived.conf');
    const text = readFileSync(path, 'utf8');
    if (edit(text) === text) throw new Error(`the edit does not change ${path}`);
    writeFileSync(path, edit(text));
  }

  /** Edits baton's file on alpha and applies it. */
  async apply(edit: (text: string) => string): Promise<void> {
    if (this.program !== 'baton') return;
    this.edit('alpha', { baton: edit });
    const { code, stderr } = await this.lab.runCommand('alpha', ['apply', '--no-rehearsal']);
    if (code !== 0) throw new Error(`baton apply: ${stderr.trim()}`);
  }

  /** Registers work that must precede the removal of the lab, even if the benchmark is interrupted. */
  beforeDestroy(cleanup: () => Promise<unknown>): void {
    this.#cleanups.push(cleanup);
  }

  async destroy(): Promise<void> {
    await Promise.allSettled(this.#cleanups.splice(0).map((cleanup) => cleanup()));
    for (const daemon of this.#keepalived.values()) await daemon.end('SIGKILL');
    await destroyLab(this.lab);
    activeLabs.delete(this);
  }
}
