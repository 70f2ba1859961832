/** Sets up the NFS recipe with the commands of its page, and moves it or cuts its power under the clients. */

import assert from 'node:assert/strict';
import { waitUntil } from '../../kit/wait.js';
import { GUEST_PATIENCE } from './host.js';
import type { RecipeLab, RecipeLabOptions } from './lab.js';
import { NfsClients } from './nfs-clients.js';
import { readDoc, replaced, stepsOf } from './page.js';

/** The benchmark compares baton with Pacemaker on the same disk image. */
export const NFS_LAB: RecipeLabOptions = {
  packages: ['nfs-kernel-server', 'pacemaker', 'pacemaker-cli-utils'],
  sharedDisks: 2,
  hasClient: true,
  masked: (host) => [
    'corosync.service',
    'pacemaker.service',
    ...(['gamma', 'client'].includes(host) ? ['nfs-server.service'] : []),
  ],
};

/** Returns the recipe with the names that the shared disks have in the lab. */
export const nfsPage = (): string =>
  replaced(replaced(readDoc('docs/recipes/nfs.md'), '/dev/sdb', '/dev/vdc'), '/dev/sdc', '/dev/vdd');

export interface ClusterManager {
  /** Starts the resources of a sample, and resolves like `waitUntilReady`. */
  start(lab: RecipeLab, sample: string): Promise<void>;
  /** Resolves when the resources run on that node. */
  move(lab: RecipeLab, to: string): Promise<void>;
  /** Resolves when the resources run, and the other node could take over. */
  waitUntilReady(lab: RecipeLab): Promise<void>;
}

export const BATON: ClusterManager = {
  start: async (lab, sample) => {
    await lab.installCluster(sample);
    // The case `nfs-reboot` checks a host at its end, because that takes long in a guest.
    await lab.follow(stepsOf(replaced(nfsPage(), 'baton check --host\n', ''), 'Starting the cluster'));
    await Promise.all(lab.servers.map((server) => server.run('sync')));
    await lab.waitUntilHealthy();
  },
  move: async (lab, to) => void (await lab.gamma.run(`baton package move files --to ${to}`)),
  waitUntilReady: (lab) => lab.waitUntilHealthy(),
};

export type NfsEvent = 'move' | 'there-and-back' | 'power-loss' | 'reboot';

export class NfsSite {
  #active = 'alpha';

  constructor(
    readonly lab: RecipeLab,
    readonly manager: ClusterManager,
    readonly clients: NfsClients,
  ) {}

  static async start(lab: RecipeLab, manager: ClusterManager, sample: string): Promise<NfsSite> {
    const page = nfsPage();
    const startServers = async (): Promise<void> => {
      await lab.follow([...stepsOf(page, 'Preparing the servers'), ...stepsOf(page, 'Creating the file system')]);
      await manager.start(lab, sample);
    };
    const [clients] = await Promise.all([NfsClients.create(lab), startServers()]);
    const { script } = stepsOf(page, 'Mounting')[0]!;
    await clients.mount(script);
    await clients.mount(replaced(replaced(script, 'vers=4.2', 'vers=3'), '/mnt/files', '/mnt/files3'));
    await clients.start('v4.2', '/mnt/files', ['hold', 'create', 'rival']);
    await clients.start('v3', '/mnt/files3', ['hold', 'create', 'rival']);
    await clients.settle();
    assert.deepEqual(clients.faults, []);
    return new NfsSite(lab, manager, clients);
  }

  /** Causes an event, waits until the cluster is ready for the next, and returns the pauses of the clients. */
  async cause(event: NfsEvent): Promise<Record<string, number>> {
    const { lab, manager, clients } = this;
    const from = lab.guest(this.#active);
    const to = from.name === 'alpha' ? 'beta' : 'alpha';
    const fencedBefore = lab.fenced.length;
    this.#active = event === 'there-and-back' ? from.name : to;
    switch (event) {
      case 'move':
        await manager.move(lab, to);
        break;
      case 'there-and-back':
        await manager.move(lab, to);
        await clients.waitForWriters();
        await manager.move(lab, from.name);
        break;
      case 'power-loss':
        await from.powerOff();
        await waitUntil(`${from.name} is fenced`, () => lab.fenced.length > fencedBefore, GUEST_PATIENCE);
        await from.powerOn();
        break;
      case 'reboot':
        await from.reboot();
    }
    const pauses = await clients.settle();
    await manager.waitUntilReady(lab);
    assert.deepEqual(lab.fenced.slice(fencedBefore), event === 'power-loss' ? [from.name] : []);
    assert.match(await lab.host(this.#active).run('ip -brief address'), / 10\.77\.0\.100\//);
    return pauses;
  }
}

export function formatPauses(pauses: Record<string, number>): string {
  return Object.entries(pauses)
    .map(([worker, seconds]) => `${worker} ${seconds.toFixed(1)} s`)
    .join(', ');
}
