/**
 * Tests arbiter disks backed by files: the exact byte layout, rejected disks, two-disk setups, torn blocks, locks, and
 * a disk that hangs.
 */

import {
  closeSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ArbiterDiskSet } from '../../../drivers/arbiter/disk/disks.js';
import {
  decodeHeader,
  decodeRecord,
  sha256Digest,
  digestForOldKeyRecord,
  deriveDiskKey,
  clusterStateOffset,
  encodeHeader,
  encodeRecord,
  recordOffset,
  type DiskHeader,
} from '../../../drivers/arbiter/disk/layout.js';
import {
  inspectDisk,
  initializeArbiterDisks,
  type ArbiterDiskSpec,
} from '../../../drivers/arbiter/disk/preparation.js';
import type {
  ArbiterAnswer,
  ArbiterDiskBlock,
  DiskRequest,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import type { ClusterState } from '../../../src/core/membership/replication/cluster-state.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { supportsDirectIo } from './direct-io.js';

const KEY = deriveDiskKey(Buffer.alloc(32, 7));
const OTHER = deriveDiskKey(Buffer.alloc(32, 8));
const THIRD = deriveDiskKey(Buffer.alloc(32, 9));
const ID = '00112233445566778899aabbccddeeff';
const RUN = '0123456789abcdef';
const HEADER: DiskHeader = {
  cluster: 'shop',
  storageId: ID,
  disk: 0,
  disks: 1,
  nodes: ['alpha', 'beta'],
  documentBytes: 65536,
};
const WANTED: ArbiterDiskSpec = { cluster: 'shop', nodes: ['alpha', 'beta'], documentBytes: 65536, keys: [KEY] };

const document = (revision: number): ClusterState => ({
  version: { term: 1, revision },
  voters: { next: [{ name: 'alpha', storageId: ID }] },
  placements: {},
  orders: { clusterHalted: false, haltedNodes: [], removedNodes: [], packages: {} },
  digest: 'd',
});

function put(
  storageId: string,
  writes: number,
  part: Partial<ArbiterDiskBlock> = {},
): Extract<DiskRequest, { ask: 'put' }> {
  const stored = document(writes);
  const block: ArbiterDiskBlock = {
    term: 3,
    role: 'candidate',
    beat: 2,
    run: RUN,
    writes,
    version: stored.version,
    ...part,
  };
  return { ask: 'put', storageId, block, document: stored, mend: false };
}

describe('the layout of an arbiter disk', () => {
  it('the disk header has its magic, version, length, HMAC and JSON at the documented offsets', () => {
    const bytes = encodeHeader(HEADER, KEY);
    expect(bytes.length).toBe(16384);
    expect(bytes.toString('latin1', 0, 8)).toBe('BATONARB');
    expect(bytes.subarray(8, 16).toString('hex')).toBe('0000000100000083');
    expect(bytes.subarray(16, 48).toString('hex')).toBe(HEADER_MAC);
    expect(JSON.parse(bytes.toString('utf8', 48, 48 + 0x83))).toEqual(HEADER);
    expect(decodeHeader(bytes, 'shop', [KEY])).toEqual({ is: 'ours', header: HEADER, old: false });
  });

  it("a node's disk record has its fields at the documented offsets, all within the first 512 bytes", () => {
    const block: ArbiterDiskBlock = {
      term: 3,
      role: 'coordinator',
      beat: 5,
      run: RUN,
      writes: 9,
      version: { term: 2, revision: 7 },
    };
    const record = { node: 'beta', block, place: 1, length: 77, digest: sha256Digest(Buffer.from('document')) };
    const bytes = encodeRecord(ID, record, KEY);
    expect(bytes.length).toBe(4096);
    expect(bytes.subarray(512).every((byte) => byte === 0)).toBe(true);
    expect(bytes.toString('latin1', 0, 8)).toBe('BATONBLK');
    expect(bytes.subarray(8, 40).toString('hex')).toBe(RECORD_MAC);
    expect(bytes.subarray(40, 112).toString('hex')).toBe(
      `${ID}000000000000000302010400000000000000000000000005000000000000000900000000000000020000000000000007` +
        '0000004d00000000',
    );
    expect(bytes.subarray(144, 156).toString('hex')).toBe(`${RUN}62657461`);
    expect(decodeRecord(bytes, { storageId: ID, node: 'beta' }, [KEY])).toEqual(record);
  });

  it('an arbiter disk header is classified as foreign if it has a different key, cluster or version or non-baton data, and as blank if it is all zeros', () => {
    const is = (bytes: Buffer, cluster = 'shop', keys = [KEY]): string => decodeHeader(bytes, cluster, keys).is;
    const bytes = encodeHeader(HEADER, KEY);
    expect(is(bytes, 'bank')).toBe('foreign');
    expect(is(bytes, 'shop', [OTHER])).toBe('foreign');
    expect(decodeHeader(bytes, 'shop', [OTHER, KEY])).toMatchObject({ is: 'ours', old: true });
    expect(is(Buffer.alloc(16384, 0x42))).toBe('foreign');
    expect(is(Buffer.alloc(16384))).toBe('blank');
    bytes.writeUInt32BE(2, 8);
    expect(is(bytes)).toBe('foreign');
  });

  it('a disk record is reported as damaged if any bit is flipped or if the node, voter ID or key differs', () => {
    const record = {
      node: 'beta',
      block: put(ID, 1).block,
      place: 0,
      length: 1,
      digest: sha256Digest(Buffer.from('x')),
    };
    const bytes = encodeRecord(ID, record, KEY);
    const is = (of: Buffer, node = 'beta', storageId = ID, keys = [KEY]): unknown =>
      decodeRecord(of, { storageId, node }, keys);
    for (let at = 0; at < 512; at++) {
      const torn = Buffer.from(bytes);
      torn.writeUInt8(torn.readUInt8(at) ^ 1, at);
      expect(is(torn), `byte ${at}`).toBe('damaged');
    }
    expect(is(bytes, 'alpha')).toBe('damaged');
    expect(is(bytes, 'beta', 'f'.repeat(32))).toBe('damaged');
    expect(is(bytes, 'beta', ID, [OTHER])).toBe('damaged');
    expect(is(Buffer.alloc(4096))).toBe('blank');
  });

  it('a disk record signed with a retired key is accepted only if it exactly matches its saved digest', () => {
    const record = {
      node: 'beta',
      block: put(ID, 1).block,
      place: 0,
      length: 1,
      digest: sha256Digest(Buffer.from('x')),
    };
    const bytes = encodeRecord(ID, record, KEY);
    const digest = digestForOldKeyRecord(bytes, { storageId: ID, node: 'beta' }, [OTHER, KEY]);
    const is = (of: Buffer, node = 'beta', storageId = ID): unknown =>
      decodeRecord(of, { storageId, node, digest }, [OTHER]);
    expect(is(bytes)).toEqual(record);
    for (let at = 0; at < 512; at++) {
      const torn = Buffer.from(bytes);
      torn.writeUInt8(torn.readUInt8(at) ^ 1, at);
      expect(is(torn), `byte ${at}`).toBe('damaged');
    }
    expect(is(encodeRecord(ID, { ...record, block: put(ID, 2).block }, KEY))).toBe('damaged');
    expect(is(bytes, 'alpha')).toBe('damaged');
    expect(is(bytes, 'beta', 'f'.repeat(32))).toBe('damaged');
    expect(digestForOldKeyRecord(bytes, { storageId: ID, node: 'beta' }, [KEY, OTHER])).toBe(null);
    expect(digestForOldKeyRecord(bytes, { storageId: ID, node: 'beta' }, [OTHER])).toBe(null);
  });
});

describe.skipIf(!supportsDirectIo)(
  'arbiter disks backed by files (needs direct I/O in the temporary directory)',
  () => {
    let folder: string;
    let paths: string[];
    const open: ArbiterDiskSet[] = [];
    beforeEach(() => {
      folder = createTempDirectory('disk');
      paths = ['one', 'two'].map((name) => join(folder, name));
    });
    afterEach(() => {
      for (const disks of open.splice(0)) disks.close();
      removeDirectory(folder);
    });
    const reach = (
      node: string,
      at: readonly string[] = paths.slice(0, 1),
      keys = [KEY],
      cluster = 'shop',
    ): ArbiterDiskSet => {
      const disks = new ArbiterDiskSet(at, { cluster, node, keys });
      open.push(disks);
      return disks;
    };
    const look = (disks: ArbiterDiskSet): ArbiterAnswer => disks.ask({ ask: 'look' });
    /** Overwrites three bytes to simulate disk corruption. */
    const corrupt = (path: string, at: number): void => {
      const file = openSync(path, 'r+');
      writeSync(file, Buffer.from([0xff, 0x00, 0xff]), 0, 3, at);
      closeSync(file);
    };

    it("an arbiter disk is initialized once, and returns each node's block and the newest cluster state", () => {
      const [made] = initializeArbiterDisks(paths.slice(0, 1), WANTED);
      expect(made).toMatchObject({ did: 'made', bytes: 512 * 1024 + 4 * 65536 });
      const id = made!.storageId;
      const [alpha, beta] = [reach('alpha'), reach('beta')];
      expect(look(alpha)).toEqual({ outcome: 'blocks', storageId: id, blocks: {}, document: null });
      expect(alpha.ask(put(id, 1))).toMatchObject({ blocks: { alpha: { writes: 1 } }, document: document(1) });
      expect(beta.ask(put(id, 2))).toMatchObject({ blocks: { alpha: { writes: 1 }, beta: { writes: 2 } } });
      expect(look(alpha)).toMatchObject({ document: document(2) });
      for (let writes = 3; writes < 8; writes++) alpha.ask(put(id, writes));
      expect(look(beta)).toMatchObject({ blocks: { alpha: { writes: 7 } }, document: document(7) });
      expect(initializeArbiterDisks(paths.slice(0, 1), WANTED)).toMatchObject([{ did: 'kept', storageId: id }]);
    });

    it('initialization overwrites existing data only when forced, and a forced initialization creates a new voter ID', () => {
      writeFileSync(paths[0]!, Buffer.alloc(1 << 20));
      corrupt(paths[0]!, 300_000);
      expect(() => initializeArbiterDisks(paths.slice(0, 1), WANTED)).toThrow(
        /the disk contains data; nothing was written to it/,
      );
      const before = readFileSync(paths[0]!);
      expect(look(reach('alpha'))).toMatchObject({ outcome: 'unknown', why: 'unprepared' });
      expect(readFileSync(paths[0]!).equals(before)).toBe(true);
      const [first] = initializeArbiterDisks(paths.slice(0, 1), WANTED, { force: true });
      const [second] = initializeArbiterDisks(paths.slice(0, 1), WANTED, { force: true });
      expect(first!.storageId).not.toBe(second!.storageId);
      expect(look(reach('alpha'))).toMatchObject({ storageId: second!.storageId, blocks: {} });
    });

    it('a disk that belongs to another cluster or uses another key is rejected and left unmodified', () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), { ...WANTED, cluster: 'bank' })[0]!;
      const before = readFileSync(paths[0]!);
      expect(reach('alpha').ask(put(id, 1))).toMatchObject({
        outcome: 'unknown',
        why: 'foreign',
        text: expect.stringContaining(
          `${paths[0]}: the disk is the arbiter of a different cluster, "bank"; `,
        ) as string,
      });
      expect(reach('alpha', undefined, [OTHER], 'bank').ask(put(id, 1))).toMatchObject({ why: 'foreign' });
      expect(() => initializeArbiterDisks(paths.slice(0, 1), WANTED)).toThrow(/bank.*nothing was written/);
      expect(readFileSync(paths[0]!).equals(before)).toBe(true);
    });

    it('initializing a disk again adds slots for new nodes and keeps the blocks of existing nodes', () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      reach('alpha').ask(put(id, 1));
      const gamma = reach('gamma');
      expect(gamma.ask(put(id, 1))).toMatchObject({
        why: 'unprepared',
        text: expect.stringMatching(/no slot for node gamma/) as string,
      });
      const more = { ...WANTED, nodes: ['gamma', 'alpha', 'beta'] };
      expect(initializeArbiterDisks(paths.slice(0, 1), more)).toMatchObject([{ did: 'extended', storageId: id }]);
      expect(gamma.ask(put(id, 1))).toMatchObject({ blocks: { alpha: { writes: 1 }, gamma: { writes: 1 } } });
    });

    it("a node's block on the arbiter disk, as `baton arbiter init` last read it, stays valid while that node is offline during key rotations", () => {
      const { storageId: id } = initializeArbiterDisks(paths, WANTED)[0]!;
      reach('beta', paths).ask(put(id, 1));
      const rotate = (keys: Buffer[], nodes: string[]): unknown =>
        initializeArbiterDisks(paths, { ...WANTED, keys, nodes });
      expect(rotate([OTHER, KEY], ['alpha', 'beta'])).toMatchObject([{ did: 'extended' }, { did: 'extended' }]);
      expect(rotate([OTHER, KEY], ['alpha', 'beta'])).toMatchObject([{ did: 'kept' }, { did: 'kept' }]);
      expect(look(reach('alpha', paths, [OTHER]))).toMatchObject({
        blocks: { beta: { writes: 1 } },
        document: document(1),
      });
      // The node keeps its slot even after it is removed from the configuration file.
      rotate([THIRD, OTHER], ['alpha']);
      const alpha = reach('alpha', paths, [THIRD]);
      expect(alpha.ask(put(id, 2))).toMatchObject({ blocks: { alpha: { writes: 2 }, beta: { writes: 1 } } });
      corrupt(paths[0]!, recordOffset(1) + 100);
      expect(look(alpha)).toMatchObject({ blocks: { beta: null } });
    });

    it('the block of a node that dies during a key rotation can be read with either the old or the new key', () => {
      const one = paths.slice(0, 1);
      const { storageId: id } = initializeArbiterDisks(one, WANTED)[0]!;
      const beta = reach('beta', one, [KEY, OTHER]);
      beta.ask(put(id, 1));
      expect(look(reach('alpha', one, [KEY]))).toMatchObject({ blocks: { beta: { writes: 1 } } });
      initializeArbiterDisks(one, { ...WANTED, keys: [OTHER, KEY] });
      beta.ask(put(id, 2));
      expect(look(reach('alpha', one, [OTHER]))).toMatchObject({ blocks: { beta: { writes: 2 } } });
    });

    it('a torn block is reported as damaged, and its node may rewrite it only if that node has lost no state', () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      const alpha = reach('alpha');
      alpha.ask(put(id, 1));
      corrupt(paths[0]!, recordOffset(0) + 100);
      expect(look(reach('beta'))).toMatchObject({ blocks: { alpha: null }, document: null });
      expect(alpha.ask(put(id, 2))).toMatchObject({ blocks: { alpha: null } });
      expect(alpha.ask({ ...put(id, 2), mend: true })).toMatchObject({ blocks: { alpha: { writes: 2 } } });
    });

    it('a two-disk arbiter needs both disks of the same pair, and a write counts only when it is on both', () => {
      const { storageId: id } = initializeArbiterDisks(paths, WANTED)[0]!;
      const alpha = reach('alpha', paths);
      expect(alpha.ask(put(id, 1))).toMatchObject({ blocks: { alpha: { writes: 1 } } });
      expect(look(reach('beta'))).toMatchObject({ outcome: 'unknown', why: 'unprepared' });
      expect(look(reach('beta', [paths[0]!, paths[0]!]))).toMatchObject({ outcome: 'unknown' });
      expect(look(reach('beta', [paths[1]!, paths[0]!]))).toMatchObject({ blocks: { alpha: { writes: 1 } } });
      corrupt(paths[1]!, recordOffset(0) + 100);
      expect(look(reach('beta', paths))).toMatchObject({ blocks: { alpha: null } });
      rmSync(paths[1]!);
      expect(look(alpha)).toMatchObject({ outcome: 'unknown', text: `${paths[1]}: no such file or device` });
      expect(() => initializeArbiterDisks(paths, WANTED)).toThrow(/not initialized as one arbiter/);
    });

    it('if one of two disks cannot be written, initialization leaves the other unchanged even when forced', () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      const before = readFileSync(paths[0]!);
      const beside = [paths[0]!, join(folder, 'no-such-folder', 'two')];
      expect(() => initializeArbiterDisks(beside, WANTED, { force: true })).toThrow(/no such file or device/);
      expect(readFileSync(paths[0]!).equals(before)).toBe(true);
      expect(initializeArbiterDisks(paths.slice(0, 1), WANTED)).toMatchObject([{ did: 'kept', storageId: id }]);
    });

    it("a damaged cluster state is read from another node's block, and its own node rewrites it", () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      const same = (writes: number): DiskRequest => ({
        ...put(id, writes, { version: document(1).version }),
        document: document(1),
      });
      const [alpha, beta] = [reach('alpha'), reach('beta')];
      for (const disks of [alpha, beta]) disks.ask(same(1));
      corrupt(paths[0]!, clusterStateOffset(HEADER, 0, 0) + 10);
      expect(look(reach('alpha'))).toMatchObject({ document: document(1) });
      alpha.ask(same(2));
      corrupt(paths[0]!, clusterStateOffset(HEADER, 1, 0) + 10);
      expect(look(reach('beta'))).toMatchObject({ document: document(1) });
    });

    it('initialization rejects two paths that refer to the same disk', () => {
      initializeArbiterDisks(paths.slice(0, 1), WANTED);
      symlinkSync(paths[0]!, paths[1]!);
      expect(() => initializeArbiterDisks(paths, WANTED, { force: true })).toThrow(/two names for the same disk/);
    });

    it('a replaced disk file is treated as a different arbiter, and a truncated one is rejected', () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      const alpha = reach('alpha');
      alpha.ask(put(id, 1));
      rmSync(paths[0]!);
      const { storageId: other } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      expect(alpha.ask(put(id, 2))).toEqual({ outcome: 'blocks', storageId: other, blocks: {}, document: null });
      truncateSync(paths[0]!, 600_000);
      expect(look(alpha)).toMatchObject({
        outcome: 'unknown',
        text: expect.stringMatching(/is truncated/) as string,
      });
    });

    it('a node writes nothing to the disk while its earlier process may still write', () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      const earlier = reach('alpha');
      earlier.ask(put(id, 1));
      const later = reach('alpha');
      expect(later.ask(put(id, 2))).toMatchObject({
        outcome: 'unknown',
        text: expect.stringMatching(/earlier batond process/) as string,
      });
      expect(look(later)).toMatchObject({ blocks: { alpha: { writes: 1 } } });
      earlier.close();
      expect(later.ask(put(id, 2))).toMatchObject({ blocks: { alpha: { writes: 2 } } });
    });

    it("a cluster state that exceeds the reserved space is rejected, and the node's block stays unchanged", () => {
      const { storageId: id } = initializeArbiterDisks(paths.slice(0, 1), WANTED)[0]!;
      const alpha = reach('alpha');
      alpha.ask(put(id, 1));
      const long = put(id, 2);
      long.document = { ...long.document, digest: 'x'.repeat(70_000) };
      expect(alpha.ask(long)).toMatchObject({
        outcome: 'unknown',
        text: expect.stringMatching(/reserves only 65536/) as string,
      });
      expect(look(alpha)).toMatchObject({ blocks: { alpha: { writes: 1 } }, document: document(1) });
    });

    it('a dry run of initialization changes nothing, and a missing device is not created', () => {
      expect(initializeArbiterDisks(paths, WANTED, { dryRun: true })).toMatchObject([{ did: 'made' }, { did: 'made' }]);
      expect(inspectDisk(paths[0]!, WANTED)).toEqual({ is: 'absent' });
      expect(() => initializeArbiterDisks(['/dev/baton-no-such-disk'], WANTED)).toThrow(/the device does not exist/);
    });
  },
);

/** These HMACs were computed independently from the documented layout, with Python's hmac and hashlib. */
const HEADER_MAC = '251b76388bc4f48f57be90f017b9992287b9f172a5e7cc39132bb69c0fe44568';
const RECORD_MAC = '65555c37058099d77fcb29810410b3c8c8628177578478a98b86f151279c8cdd';
