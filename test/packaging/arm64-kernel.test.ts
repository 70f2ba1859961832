/**
 * Inspects the arm64 package that an amd64 machine builds. test/vm/arm64-kernel.test.ts runs it.
 *
 * In CI, test/packaging/portability-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { hasTool, runTool } from '../../packaging/tools.js';
import { listFilesRecursively } from '../../packaging/tree.js';
import { buildArm64Deb } from '../deb/root.js';
import { directoryForTest } from '../kit/scoped-directory.js';
import { expectHardened } from './hardening.js';

const ELF = { magic: '\x7fELF', machineAt: 18, aarch64: 183 };

test.skipIf(!hasTool('aarch64-linux-gnu-gcc'))(
  'the arm64 package has only hardened arm64 binaries and no code cache (needs aarch64-linux-gnu-gcc)',
  { timeout: 600_000 },
  () => {
    const folder = directoryForTest('arm64-deb');
    const deb = buildArm64Deb('1.0-1', folder);
    expect(basename(deb)).toBe('baton_1.0-1_arm64.deb');
    expect(runTool('dpkg-deb', ['--field', deb, 'Depends'])).toMatch(/^libc6 \(>= 2\.\d+\), nodejs \(>= 20\),/);

    const tree = join(folder, 'tree');
    runTool('dpkg-deb', ['--extract', deb, tree]);
    const files = listFilesRecursively(tree).map((path) => join(tree, path));
    expect(files.filter((path) => path.endsWith('.v8'))).toEqual([]);
    const binaries = files.filter((path) => readFileSync(path).toString('latin1', 0, 4) === ELF.magic);
    expect(binaries.map((path) => basename(path))).toEqual(expect.arrayContaining(['socket.node', 'baton-keeper']));
    expect(binaries.filter((path) => readFileSync(path).readUInt16LE(ELF.machineAt) !== ELF.aarch64)).toEqual([]);
    for (const path of binaries.filter((it) => /socket\.node$|baton-keeper$/.test(it))) expectHardened(path);
  },
);
