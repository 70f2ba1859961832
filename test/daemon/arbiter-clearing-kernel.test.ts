/** `baton arbiter clear`: what a cluster left that is gone, on disks that are files; at a real etcd inside a namespace. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Disks } from '../../drivers/arbiter/disk/disks.js';
import { diskKey } from '../../drivers/arbiter/disk/layout.js';
import { inspect, prepare, type Wanted } from '../../drivers/arbiter/disk/preparation.js';
import type { Cluster } from '../../src/config/cluster.js';
import { clearArbiter, type Cleared } from '../../src/daemon/arbiter-clearing.js';
import { hasProgram } from '../../src/daemon/program.js';
import { takesDirect } from '../drivers/arbiter/direct.js';
import { sample } from '../drivers/arbiter/sample.js';
import { asRoot, Namespace } from '../drivers/linux/inside.js';

const KEY = diskKey(Buffer.alloc(32, 7));
const wanted: Wanted = { cluster: 'shop', nodes: ['alpha', 'beta'], documentBytes: 65536, keys: [KEY] };
/** The disks are watched for half a second. */
const shop = { name: 'shop', timing: { nodeTimeoutMs: 40 } } as Cluster;

let folder: string;
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'baton-clearing-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe.skipIf(!takesDirect)('disks (needs a folder that takes direct I/O)', () => {
  const clear = (paths: string[], how = {}, cluster = shop): Promise<Cleared> =>
    clearArbiter(cluster, { kind: 'disk', paths }, { force: false, dryRun: false, watching: () => undefined, ...how });
  const write = (disks: Disks, writes: number): void => {
    const view = disks.ask({ ask: 'look' });
    const { document } = sample(1);
    const block = {
      term: 3,
      role: 'none' as const,
      beat: 1,
      run: '0123456789abcdef',
      writes,
      version: document.version,
    };
    const storageId = view.outcome === 'blocks' ? view.storageId : '';
    expect(disks.ask({ ask: 'put', storageId, block, document, mend: false }).outcome).toBe('blocks');
  };
  const made = (name: string): { path: string; disks: Disks } => {
    const path = join(folder, name);
    prepare([path], wanted);
    const disks = new Disks([path], { cluster: 'shop', node: 'alpha', keys: [KEY] });
    write(disks, 1);
    return { path, disks };
  };

  it('whoever made them, and under whatever key: they are blank afterwards', async () => {
    const { path, disks } = made('disk');
    disks.close();
    const found = [{ place: path, nodes: ['alpha', 'beta'], writtenAt: null }];
    expect(await clear([path], { dryRun: true })).toEqual({ found, did: 'nothing' });
    expect(inspect(path, wanted).is).toBe('ours');
    expect(await clear([path])).toEqual({ found, did: 'cleared' });
    expect(readFileSync(path).every((byte) => byte === 0)).toBe(true);
    expect(await clear([path, join(folder, 'none')])).toEqual({ found: [], did: 'nothing' });
    expect(prepare([path], { ...wanted, keys: [diskKey(Buffer.alloc(32, 8))] })[0]?.did).toBe('made');
  });

  it('one that a node writes to is left as it is, unless it is forced', async () => {
    const { path, disks } = made('disk');
    const watched = clear([path]);
    const refused = expect(watched).rejects.toThrow(/alpha writes to it, so its cluster lives; stop batond/);
    await sleep(50);
    write(disks, 2);
    disks.close();
    await refused;
    expect(inspect(path, wanted).is).toBe('ours');
    expect((await clear([path], { force: true })).did).toBe('cleared');
  });

  it("another cluster's, and what is nothing of baton, are left as they are, forced or not", async () => {
    const { path, disks } = made('disk');
    disks.close();
    const bank = { ...shop, name: 'bank' };
    await expect(clear([path], { force: true }, bank)).rejects.toThrow(/arbiter of the cluster "shop"; it is left/);
    const data = join(folder, 'data');
    writeFileSync(data, Buffer.alloc(1 << 20, 'x'));
    await expect(clear([path, data], { force: true })).rejects.toThrow(
      /data: it holds no arbiter of baton; it is left/,
    );
    expect(inspect(path, wanted).is).toBe('ours');
  });
});

describe.skipIf(!asRoot || !['etcd', 'etcdctl'].every(hasProgram))(
  "Debian's etcd (needs root, etcd-server and etcd-client)",
  () => {
    it('the key is deleted once nobody can live that writes to it', async () => {
      const ns = new Namespace('clearing', 'a');
      try {
        const module = new URL('../drivers/arbiter/inside.ts', import.meta.url);
        expect(await ns.call(module, 'clearing', folder)).toEqual({
          'nothing there': 'nothing',
          'written just now': expect.stringMatching(
            /voter is of the cluster of alpha, which may live: .* every 5 minutes\n.*--force; else try again in 7 min$/,
          ) as string,
          'written just now, dry run': expect.stringMatching(/may live/) as string,
          'written just now, forced': 'cleared alpha',
          'written long ago, dry run': 'nothing alpha',
          'written long ago': 'cleared alpha',
          'by a baton that told no time': expect.stringMatching(/an older baton wrote it.*: --force$/) as string,
          'not of baton': expect.stringMatching(/holds nothing of baton/) as string,
          'not of baton, forced': 'cleared ',
          'after that': 'nothing',
          'no etcd': expect.stringMatching(
            /the arbiter cannot be asked: .*nothing listens there; start etcd/,
          ) as string,
        });
      } finally {
        ns.remove();
      }
    }, 60_000);
  },
);
