/**
 * Tests `baton arbiter clear` on what a former cluster left behind, using files as disks and a real etcd inside a
 * namespace.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { ArbiterDiskSet } from '../../drivers/arbiter/disk/disks.js';
import { deriveDiskKey } from '../../drivers/arbiter/disk/layout.js';
import { inspectDisk, initializeArbiterDisks, type ArbiterDiskSpec } from '../../drivers/arbiter/disk/preparation.js';
import { isProgramInPath } from '../../drivers/program.js';
import type { Cluster } from '../../src/base/cluster.js';
import { clearArbiter, type ClearArbiterResult } from '../../src/daemon/arbiter-clearing.js';
import { supportsDirectIo } from '../drivers/arbiter/direct-io.js';
import { sampleArbiterRecord } from '../drivers/arbiter/sample-record.js';
import { asRoot, Namespace } from '../drivers/linux/inside.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const KEY = deriveDiskKey(Buffer.alloc(32, 7));
const wanted: ArbiterDiskSpec = { cluster: 'shop', nodes: ['alpha', 'beta'], documentBytes: 65536, keys: [KEY] };
/** With this timing, the disks are watched for half a second. */
const shop = { name: 'shop', timing: { nodeTimeoutMs: 40 } } as Cluster;

let folder: string;
beforeEach(() => (folder = directoryForTest('clearing')));

describe.skipIf(!supportsDirectIo)('disks (needs a folder that takes direct I/O)', () => {
  const clear = (paths: string[], how = {}, cluster = shop): Promise<ClearArbiterResult> =>
    clearArbiter(cluster, { kind: 'disk', paths }, { force: false, dryRun: false, watching: () => undefined, ...how });
  const write = (disks: ArbiterDiskSet, writes: number): void => {
    const view = disks.ask({ ask: 'look' });
    const { document: clusterState } = sampleArbiterRecord(1);
    const block = {
      term: 3,
      role: 'none' as const,
      beat: 1,
      run: '0123456789abcdef',
      writes,
      version: clusterState.version,
    };
    const storageId = view.outcome === 'blocks' ? view.storageId : '';
    expect(disks.ask({ ask: 'put', storageId, block, document: clusterState, mend: false }).outcome).toBe('blocks');
  };
  const made = (name: string): { path: string; disks: ArbiterDiskSet } => {
    const path = join(folder, name);
    initializeArbiterDisks([path], wanted);
    const disks = new ArbiterDiskSet([path], { cluster: 'shop', node: 'alpha', keys: [KEY] });
    write(disks, 1);
    return { path, disks };
  };

  it('clearing blanks the arbiter disks, whichever node and key initialized them', async () => {
    const { path, disks } = made('disk');
    disks.close();
    const found = [{ place: path, nodes: ['alpha', 'beta'], writtenAt: null }];
    expect(await clear([path], { dryRun: true })).toEqual({ found, did: 'nothing' });
    expect(inspectDisk(path, wanted).is).toBe('ours');
    expect(await clear([path])).toEqual({ found, did: 'cleared' });
    expect(readFileSync(path).every((byte) => byte === 0)).toBe(true);
    expect(await clear([path, join(folder, 'none')])).toEqual({ found: [], did: 'nothing' });
    expect(initializeArbiterDisks([path], { ...wanted, keys: [deriveDiskKey(Buffer.alloc(32, 8))] })[0]?.did).toBe(
      'made',
    );
  });

  it('an arbiter disk that a node is still writing to is not cleared without --force', async () => {
    const { path, disks } = made('disk');
    const watched = clear([path]);
    const refused = expect(watched).rejects.toThrow(
      /alpha is writing to \S+disk, so its cluster is still running; stop batond/,
    );
    await sleep(50);
    write(disks, 2);
    disks.close();
    await refused;
    expect(inspectDisk(path, wanted).is).toBe('ours');
    expect((await clear([path], { force: true })).did).toBe('cleared');
  });

  it("another cluster's arbiter disk or a disk with foreign data is never cleared, even with --force", async () => {
    const { path, disks } = made('disk');
    disks.close();
    const bank = { ...shop, name: 'bank' };
    await expect(clear([path], { force: true }, bank)).rejects.toThrow(
      /was not changed, because it is the arbiter of another cluster \("shop"\)/,
    );
    const data = join(folder, 'data');
    writeFileSync(data, Buffer.alloc(1 << 20, 'x'));
    await expect(clear([path, data], { force: true })).rejects.toThrow(
      /data: the disk is not a baton arbiter disk, so it was not changed/,
    );
    expect(inspectDisk(path, wanted).is).toBe('ours');
  });
});

describe.skipIf(!asRoot || !['etcd', 'etcdctl'].every(isProgramInPath))(
  "Debian's etcd (needs root, etcd-server and etcd-client)",
  () => {
    it('the etcd arbiter key is deleted only if forced or if no node can still be writing to it', async () => {
      const ns = new Namespace('clearing', 'a');
      try {
        const module = new URL('../drivers/arbiter/inside.ts', import.meta.url);
        expect(await ns.call(module, 'clearing', folder)).toEqual({
          'nothing there': 'nothing',
          'written just now': expect.stringMatching(
            /voter belongs to the cluster with the nodes alpha, which may still be running: .* every 5 minutes\n.*--force\. Otherwise try again in 7 min\.$/,
          ) as string,
          'written just now, dry run': expect.stringMatching(/may still be running/) as string,
          'written just now, forced': 'cleared alpha',
          'written long ago, dry run': 'nothing alpha',
          'written long ago': 'cleared alpha',
          'by a baton that told no time': expect.stringMatching(
            /An older version of baton wrote it.*use --force\.$/,
          ) as string,
          'not of baton': expect.stringMatching(/was not written by baton/) as string,
          'not of baton, forced': 'cleared ',
          'after that': 'nothing',
          'no etcd': expect.stringMatching(
            /the arbiter is unreachable: .*connection refused \(ECONNREFUSED\); start etcd/,
          ) as string,
        });
      } finally {
        ns.remove();
      }
    }, 60_000);
  },
);
