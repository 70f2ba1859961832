/**
 * Tests the NFS recipe with the kernel's server and clients.
 *
 * Proves: docs/recipes/nfs.md, docs/samples/nfs.yaml, docs/samples/nfs-pair.yaml
 */

import assert from 'node:assert/strict';
import { repetitions } from '../../repetitions.js';
import type { RecipeCase } from '../case.js';
import type { RecipeLab } from './lab.js';
import { NfsClients } from './nfs-clients.js';
import { BATON, formatPauses, NFS_LAB, nfsPage, NfsSite, type NfsEvent } from './nfs-site.js';
import { readDoc, replaced, stepsOf } from './page.js';

/** These are ten planned moves and five power losses. The first four events include each kind, and hit both nodes. */
const EVENTS: readonly NfsEvent[] = [
  ...(['move', 'power-loss', 'there-and-back', 'power-loss', 'move', 'there-and-back', 'power-loss'] as const),
  ...(['there-and-back', 'power-loss', 'there-and-back', 'power-loss'] as const),
];

async function expectOnlyPauses(
  lab: RecipeLab,
  report: (what: string) => void,
  events: readonly NfsEvent[],
): Promise<void> {
  const site = await NfsSite.start(lab, BATON, readDoc('docs/samples/nfs.yaml'));
  const { clients } = site;
  report('the clients write');
  for (const event of events) {
    report(`${event}: ${formatPauses(await site.cause(event))}`);
    assert.deepEqual(clients.faults, []);
  }
  await clients.verify();
  assert.deepEqual(clients.faults, []);
  report(`all ${clients.acknowledged} acknowledged writes are intact`);
  await clients.releaseLocks();
}

const recipe: RecipeCase = {
  name: 'nfs',
  title: 'clients of the NFS recipe keep their files, writes and locks through moves and power losses',
  lab: NFS_LAB,
  run: (lab, report) => expectOnlyPauses(lab, report, EVENTS.slice(0, repetitions(EVENTS.length))),
};

const reboot: RecipeCase = {
  name: 'nfs-reboot',
  title: 'the active NFS server reboots without being fenced, and its host passes the check',
  lab: NFS_LAB,
  run: async (lab, report) => {
    await expectOnlyPauses(lab, report, ['reboot']);
    assert.doesNotMatch(await lab.host('beta').run('baton check --host'), /^warning .*package files/m);
  },
};

const faultsOf = ({ faults }: NfsClients, wanted: string): string[] =>
  faults
    .filter(({ kind }) => kind === wanted)
    .map(({ worker }) => worker)
    .sort();

const wrongRecipe: RecipeCase = {
  name: 'nfs-wrong',
  title: 'the same clients notice failed calls, stolen locks and lost writes if the recipe is wrong',
  lab: NFS_LAB,
  run: async (lab, report) => {
    let sample = readDoc('docs/samples/nfs.yaml');
    sample = replaced(sample, ' nfs_server_scope: files,', '');
    sample = replaced(sample, 'source_host: 10.77.0.100', 'notify_args: -n');
    sample = replaced(sample, 'rw,sync', 'rw,async');
    const site = await NfsSite.start(lab, BATON, sample);
    const { clients } = site;
    await site.cause('power-loss');
    await clients.verify();
    report(JSON.stringify(clients.faults));
    assert.deepEqual(faultsOf(clients, 'stolen'), ['v3-rival', 'v4.2-rival']);
    assert(faultsOf(clients, 'failed').includes('v4.2-hold'));
    // With `async`, these writes were only in the page cache of the dead node.
    assert(faultsOf(clients, 'lost').includes('v3-hold-reader'));
  },
};

const pair: RecipeCase = {
  name: 'nfs-pair',
  title: 'two NFS 3 servers back each other up, and their clients keep files and writes, but not locks',
  lab: NFS_LAB,
  run: async (lab, report) => {
    await lab.follow(stepsOf(nfsPage(), 'Two servers that back each other up'));
    await BATON.start(lab, readDoc('docs/samples/nfs-pair.yaml'));
    const clients = await NfsClients.create(lab);
    for (const [name, address] of Object.entries({ home: '10.77.0.100', media: '10.77.0.101' })) {
      await clients.mount(
        `mkdir -p /mnt/${name}; mount -t nfs -o hard,vers=3 ${address}:/srv/${name}/export /mnt/${name}`,
      );
      await clients.start(name, `/mnt/${name}`, ['hold', 'create', 'rival']);
    }
    const [alpha, beta] = lab.servers;
    const move = (pkg: string, to: string): Promise<string> => lab.gamma.run(`baton package move ${pkg} --to ${to}`);
    const step = async (what: string, cause: () => Promise<unknown>): Promise<void> => {
      await cause();
      report(`${what}: ${formatPauses(await clients.settle())}`);
      assert.deepEqual(faultsOf(clients, 'failed'), [], JSON.stringify(clients.faults));
      await lab.waitUntilHealthy();
    };
    await step('home moves to beta', () => move('home', 'beta'));
    assert.deepEqual(faultsOf(clients, 'stolen'), ['home-rival'], 'the page states this limit');
    await step('home moves back', () => move('home', 'alpha'));
    for (const [server, pkg] of [
      [beta, 'media'],
      [alpha, 'home'],
    ] as const) {
      await step(`${server.name} loses power`, async () => {
        await server.powerOff();
        await clients.waitForWriters();
        await server.powerOn();
      });
      await step(`${pkg} moves back`, () => move(pkg, server.name));
    }
    await step('beta reboots', () => beta.reboot());
    await clients.verify();
    assert.deepEqual(faultsOf(clients, 'lost'), []);
    assert.deepEqual(lab.fenced, ['beta', 'alpha']);
    report(`all ${clients.acknowledged} acknowledged writes are intact`);
  },
};

export const NFS_CASES: readonly RecipeCase[] = [recipe, reboot, wrongRecipe, pair];
