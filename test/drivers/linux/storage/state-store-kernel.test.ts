import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { encodeNewSlotFile, SECTOR_BYTES } from '../../../../drivers/linux/storage/state-slots.js';
import {
  readDurableState,
  StateStore,
  type StateWriteCompletedInput,
} from '../../../../drivers/linux/storage/state-store.js';
import { isProgramInPath } from '../../../../drivers/program.js';
import { TEST_WRITE_ID } from '../../../../src/core/membership/peers/disk-test.js';
import { removeDirectory } from '../../../kit/directory.js';
import { directoryForSuite } from '../../../kit/scoped-directory.js';
import { asRoot, commandToCall } from '../inside.js';

const root = directoryForSuite('state');

let folder: string;
let file: string;
let made = 0;
let results: StateWriteCompletedInput[];
beforeEach(() => {
  folder = join(root, String(made++));
  mkdirSync(folder);
  file = join(folder, 'state.record');
  results = [];
});

const opened: StateStore[] = [];
const open = (directory = folder): StateStore => {
  const store = new StateStore(directory, (input) => results.push(input));
  opened.push(store);
  return store;
};
const closeAll = async (): Promise<void> => {
  for (const store of opened.splice(0)) await store.close();
};
afterEach(closeAll);

const encodeStateFile = (value: unknown): Buffer => encodeNewSlotFile(Buffer.from(JSON.stringify(value)), 1).bytes;
const waitForPersisted = (id: number) => vi.waitFor(() => expect(results.at(-1)?.id).toBe(id));
const record = { storageId: 'f'.repeat(32), term: 3, votedFor: null, document: { voters: { next: [] } } };

describe('the durable state record', () => {
  it('the state record is read back as it was written, and only its owner can read the file', async () => {
    open().store(1, record);
    await waitForPersisted(1);
    expect(results).toEqual([{ kind: 'persisted', id: 1 }]);
    expect(readDurableState(folder)).toEqual({ durable: record, damaged: false });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readdirSync(folder)).toEqual(['state.record']);
  });

  it('only one disk test in 30 changes the file, but each notices that the directory is gone', async () => {
    const store = open();
    const write = async (id: number): Promise<void> => {
      results = [];
      store.store(id, record);
      await waitForPersisted(id);
    };
    await write(1);
    const before = readFileSync(file);
    for (let test = 1; test <= 30; test++) {
      await write(TEST_WRITE_ID);
      expect(readFileSync(file).equals(before)).toBe(test < 30);
    }
    removeDirectory(folder);
    await write(TEST_WRITE_ID);
    expect(results[0]!.failed?.code).toBe('ENOENT');
  });

  it('a state record that was never written is reported as absent, not as damaged', () => {
    expect(readDurableState(folder)).toEqual({ durable: null, damaged: false });
  });

  it('P2: the state record is reported as damaged if its file is empty, truncated, malformed, altered in any byte, or unreadable', () => {
    const bytes = encodeStateFile(record);
    for (const wrong of [
      '',
      '{}',
      bytes.subarray(0, -1),
      bytes.subarray(0, bytes.length / 2),
      Buffer.alloc(bytes.length),
      Buffer.concat([bytes, bytes]),
      JSON.stringify(record),
    ]) {
      writeFileSync(file, wrong);
      expect(readDurableState(folder)).toMatchObject({ durable: null, damaged: true });
    }
    for (let at = 0; at < bytes.length; at += at < SECTOR_BYTES ? 7 : 331) {
      const altered = Buffer.from(bytes);
      altered[at]! ^= 1;
      writeFileSync(file, altered);
      expect(readDurableState(folder), `byte ${at}`).toMatchObject({ durable: null, damaged: true });
    }
    rmSync(file);
    mkdirSync(file);
    expect(readDurableState(folder)).toMatchObject({
      durable: null,
      damaged: true,
      damage: expect.stringContaining('EISDIR') as string,
    });
  });

  it('the state record preserves any JSON value', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        writeFileSync(file, encodeStateFile(value));
        expect(JSON.stringify(readDurableState(folder).durable)).toBe(JSON.stringify(value));
      }),
      { numRuns: 200 },
    );
  });

  it('the state store writes the value as it was at the time of the request, even if the object changes afterward', async () => {
    const state = { term: 1 };
    const store = open();
    store.store(1, state);
    state.term = 2;
    await waitForPersisted(1);
    expect(readDurableState(folder).durable).toEqual({ term: 1 });
  });

  it('the state store writes records in order, and writes only the newest of several queued records', async () => {
    const store = open();
    await store.prepare();
    for (let id = 1; id <= 50; id++) store.store(id, { term: id });
    await waitForPersisted(50);
    expect(results.map(({ id }) => id)).toEqual([1, 50]);
    expect(readDurableState(folder).durable).toEqual({ term: 50 });
    store.store(51, { term: 51 });
    await waitForPersisted(51);
    expect(readDurableState(folder).durable).toEqual({ term: 51 });
  });

  it('the state record stays intact if a process died while writing its replacement file', async () => {
    const store = open();
    store.store(1, record);
    await waitForPersisted(1);
    writeFileSync(`${file}.new`, encodeStateFile({ ...record, term: 4 }).subarray(0, 40));
    expect(readDurableState(folder).durable).toEqual(record);
    store.store(2, { ...record, term: 5 });
    await waitForPersisted(2);
    expect(readDurableState(folder).durable).toEqual({ ...record, term: 5 });
  });

  it('the state store reports why a write failed, and the next write can succeed', async () => {
    const store = open(join(folder, 'sub'));
    store.store(1, record);
    await waitForPersisted(1);
    expect(results[0]).toMatchObject({
      id: 1,
      failed: { code: 'ENOENT', text: expect.stringContaining('sub') as string },
    });
    mkdirSync(join(folder, 'sub'));
    store.store(2, record);
    await waitForPersisted(2);
    expect(results[1]).toEqual({ kind: 'persisted', id: 2 });
  });

  it('the state store never writes through a symbolic link', async () => {
    writeFileSync(join(root, 'precious'), 'untouched');
    symlinkSync(join(root, 'precious'), `${file}.new`);
    const store = open();
    store.store(1, record);
    await waitForPersisted(1);
    expect(readDurableState(folder).durable).toEqual(record);
    expect(readFileSync(join(root, 'precious'), 'utf8')).toBe('untouched');
    rmSync(file);
    writeFileSync(join(root, 'precious'), encodeStateFile(record));
    symlinkSync(join(root, 'precious'), file);
    store.store(2, { ...record, term: 8 });
    await waitForPersisted(2);
    expect(readFileSync(join(root, 'precious'))).toEqual(encodeStateFile(record));
    expect(readDurableState(folder).durable).toEqual({ ...record, term: 8 });
  });

  it('the state store keeps using the same file across daemon restarts', async () => {
    open().store(1, { term: 0 });
    await waitForPersisted(1);
    const { ino } = statSync(file);
    for (let term = 1; term <= 5; term++) {
      await closeAll();
      const store = open();
      store.store(2 * term, { term });
      await waitForPersisted(2 * term);
      store.store(2 * term + 1, { term, more: true });
      await waitForPersisted(2 * term + 1);
      expect(readDurableState(folder).durable).toEqual({ term, more: true });
    }
    expect(statSync(file).ino).toBe(ino);
  });

  it('the state store moves to a larger file when a record outgrows the current one, and does not shrink back', async () => {
    const store = open();
    store.store(1, record);
    await waitForPersisted(1);
    const { size } = statSync(file);
    store.store(2, { ...record, ballast: 'x'.repeat(50_000) });
    await waitForPersisted(2);
    expect(statSync(file).size).toBeGreaterThan(2 * 50_000);
    store.store(3, record);
    await waitForPersisted(3);
    expect(readDurableState(folder).durable).toEqual(record);
    expect(statSync(file).size).toBeGreaterThan(size);
  });

  it('the state store creates a new file if its file was deleted or replaced', async () => {
    const store = open();
    store.store(1, record);
    await waitForPersisted(1);
    rmSync(file);
    store.store(2, { ...record, term: 7 });
    await waitForPersisted(2);
    expect(readDurableState(folder).durable).toEqual({ ...record, term: 7 });
    rmSync(file);
    writeFileSync(file, 'not ours');
    store.store(3, { ...record, term: 8 });
    await waitForPersisted(3);
    expect(readDurableState(folder).durable).toEqual({ ...record, term: 8 });
  });

  it('P2: a damaged state file is replaced by the next write', async () => {
    writeFileSync(file, 'not a record');
    open().store(1, record);
    await waitForPersisted(1);
    expect(readDurableState(folder)).toEqual({ durable: record, damaged: false });
  });
});

describe.skipIf(!asRoot)('the durable state record on a dedicated file system (needs root)', () => {
  it('on a full disk, the state store reports ENOSPC and keeps the previous record', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'baton-state', folder]);
    try {
      const store = open();
      store.store(1, record);
      await waitForPersisted(1);
      store.store(2, { ...record, ballast: 'x'.repeat(100_000) });
      await waitForPersisted(2);
      expect(results[1]?.failed?.code).toBe('ENOSPC');
      expect(readDurableState(folder).durable).toEqual(record);
      expect(() => writeFileSync(join(folder, 'filler'), Buffer.alloc(1 << 16))).toThrow('ENOSPC');
      store.store(3, { ...record, term: 9 });
      await waitForPersisted(3);
      // The slots are already allocated, so a record of the same size needs no free space.
      expect(results[2]).toEqual({ kind: 'persisted', id: 3 });
      expect(readDurableState(folder).durable).toEqual({ ...record, term: 9 });
      expect(readdirSync(folder).sort()).toEqual(['filler', 'state.record']);
      await closeAll();
    } finally {
      execFileSync('umount', [folder]);
    }
  });

  it('the state store reports EROFS on a read-only file system', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'ro', 'baton-state', folder]);
    try {
      open().store(1, record);
      await waitForPersisted(1);
      expect(results[0]?.failed?.code).toBe('EROFS');
      await closeAll();
    } finally {
      execFileSync('umount', [folder]);
    }
  });

  it('after the file system is remounted read-only, writes report EROFS and the state record can still be read', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'baton-state', folder]);
    try {
      open().store(1, record);
      await waitForPersisted(1);
      await closeAll();
      execFileSync('mount', ['-o', 'remount,ro', folder]);
      expect(readDurableState(folder)).toEqual({ durable: record, damaged: false });
      open().store(2, { ...record, term: 9 });
      await waitForPersisted(2);
      expect(results[1]?.failed?.code).toBe('EROFS');
      expect(readDurableState(folder).durable).toEqual(record);
      await closeAll();
    } finally {
      execFileSync('umount', [folder]);
    }
  });

  /**
   * Returns the system calls of a separate process that stores two records. `inject` kills the process at one of the
   * calls.
   */
  const traced = (inject?: string): string[] => {
    const log = join(folder, '..', `strace-${made}`);
    const call = commandToCall(new URL('../inside/state-store.ts', import.meta.url), 'storeTwo', folder);
    const trace = [
      '-e',
      'trace=openat,write,pwrite64,fsync,fdatasync,rename',
      ...(inject ? ['-e', `inject=${inject}`] : []),
    ];
    // The thread pool is limited to one thread, because strace counts calls per thread.
    const env = { ...process.env, UV_THREADPOOL_SIZE: '1' };
    spawnSync('strace', ['-f', '-qq', '-y', '-o', log, ...trace, ...call], { env });
    const lines = readFileSync(log, 'utf8').split('\n');
    return lines.filter((line) => line.includes(folder)).flatMap((line) => /^\d+ +(\w+)\(/.exec(line)?.slice(1) ?? []);
  };

  it.skipIf(!isProgramInPath('strace'))(
    'the state store creates its file by write, fsync, rename and directory fsync, and afterward overwrites it in place',
    () => {
      const first = ['openat', 'openat', 'pwrite64', 'fsync', 'rename', 'openat', 'fsync', 'openat'];
      expect(traced()).toEqual([...first, 'pwrite64']);
      expect(readDurableState(folder).durable).toEqual({ term: 2 });
      // A restarted daemon first rewrites the existing record, and then writes the new ones.
      expect(traced()).toEqual(['openat', 'pwrite64', 'pwrite64', 'pwrite64']);
      expect(readDurableState(folder).durable).toEqual({ term: 2 });
      const opened = readFileSync(join(folder, '..', `strace-${made}`), 'utf8').split('\n');
      expect(opened.find((line) => line.includes('state.record'))).toMatch(/O_RDWR\|O_DSYNC\|O_NOFOLLOW/);
    },
    60_000,
  );

  it.each([
    ['fsync:signal=KILL:when=2', 1],
    ['pwrite64:signal=KILL:when=2', 2],
    ['rename:signal=KILL:when=1', 1],
  ])(
    'either the old or the new state record is intact after the process is killed at %s',
    (inject, latest) => {
      traced(inject);
      const found = readDurableState(folder);
      expect(found.damaged).toBe(false);
      expect([null, 1, latest]).toContain((found.durable as { term: number } | null)?.term ?? null);
      if (latest > 1) expect(found.durable).not.toBeNull();
    },
    60_000,
  );
});
