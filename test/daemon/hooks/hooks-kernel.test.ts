/** Follows the hooks of real daemons through the life of a package. Each test continues from the last. */

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { plainNetwork } from '../../bench/network.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const NODES = ['alpha', 'beta'];
const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`hooks ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  let folder: string;
  const seen = { alpha: '', beta: '' };
  const told = (node: string): string =>
    existsSync(`${folder}/${node}`) ? readFileSync(`${folder}/${node}`, 'utf8').replaceAll('\n', ' ') : '';
  const expectNext = async (node: keyof typeof seen, states: string): Promise<void> => {
    seen[node] += `${states} `;
    await vi.waitFor(() => expect(told(node)).toBe(seen[node]), { timeout: 20_000, interval: 20 });
  };

  beforeAll(async () => {
    folder = createTempDirectory('hooks', '/var/lib');
    const web = {
      nodes: NODES,
      checks: [{ noFile: `${folder}/down`, nodes: ['beta'], required: true, every: '100ms', fall: 1, rise: 1 }],
      hooks: [
        {
          on: ['active', 'standby', 'fault', 'stop'],
          command: ['/bin/sh', '-c', `echo $3 >> ${folder}/$BATON_NODE; exit 1`, 'sh'],
          keepalivedArguments: ['INSTANCE', 'VI_1'],
        },
      ],
      resources: [{ address: '10.77.0.100', net: 'public' }],
    };
    lab.watchOnly([]);
    await lab.build(plainNetwork(NODES, [], { quorum: 'none', packages: { web } }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  });
  afterAll(async () => {
    await lab.destroy();
    removeDirectory(folder);
  });

  it('both nodes start as standbys, and a failed hook is only logged', async () => {
    await expectNext('alpha', 'BACKUP MASTER');
    await expectNext('beta', 'BACKUP');
    await vi.waitFor(
      () => expect(lab.journal()).toContainEqual(expect.objectContaining({ event: 'hook', cause: 'failed' })),
      20_000,
    );
  });

  it('restarts run no hook, and a move runs one on each node', async () => {
    for (const node of NODES) await lab.injectFault({ fault: 'restart', node });
    const move = ['package', 'move', 'web', '--to', 'beta'];
    await vi.waitFor(async () => expect(await lab.runCommand('alpha', move)).toMatchObject({ code: 0 }), 20_000);
    await expectNext('alpha', 'BACKUP');
    await expectNext('beta', 'MASTER');
  });

  it('a failed required check is a fault, which ends in standby', async () => {
    writeFileSync(`${folder}/down`, '');
    await expectNext('beta', 'FAULT');
    await expectNext('alpha', 'MASTER');
    rmSync(`${folder}/down`);
    await expectNext('beta', 'BACKUP');
  });

  it('the active node goes straight to stop, before batond exits', async () => {
    await lab.injectFault({ fault: 'stop', node: 'alpha' });
    expect(told('alpha')).toBe(`${seen.alpha}STOP `);
    await expectNext('beta', 'MASTER');
  });

  it('removing the last package runs the stop hooks, although it restarts batond', async () => {
    await lab.clearFault({ fault: 'stop', node: 'alpha' });
    await expectNext('alpha', 'STOP BACKUP');
    const config = parse(readFileSync(lab.pathOf('beta', 'cluster.yaml'), 'utf8')) as object;
    writeFileSync(`${folder}/next.yaml`, stringify({ ...config, packages: undefined }));
    const apply = ['apply', `${folder}/next.yaml`, '--no-rehearsal', '--no-wait'];
    await vi.waitFor(async () => expect(await lab.runCommand('beta', apply)).toMatchObject({ code: 0 }), 20_000);
    for (const node of ['alpha', 'beta'] as const) await expectNext(node, 'STOP');
  });
});
