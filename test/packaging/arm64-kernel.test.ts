/**
 * Inspects the arm64 package that an amd64 machine builds. test/vm/arm64-kernel.test.ts runs it.
 *
 * In CI, test/packaging/portability-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { hasTool, runTool } from '../../packaging/tools.js';
import { listFilesRecursively } from '../../packaging/tree.js';
import { buildArm64Deb } from '../deb/root.js';
import { directoryForTest } from '../kit/scoped-directory.js';
import { expectHardened } from './hardening.js';

const ELF = { magic: '\x7fELF', machineAt: 18, aarch64: 183 };

/** Lays out a stand-in for a release from nodejs.org: this Node's headers, and an empty arm64 program with its libraries. */
function writeArm64Node(prefix: string): string {
  mkdirSync(join(prefix, 'bin'), { recursive: true });
  symlinkSync(join(dirname(dirname(process.execPath)), 'include'), join(prefix, 'include'));
  writeFileSync(join(prefix, 'LICENSE'), 'The license of the stand-in.');
  writeFileSync(join(prefix, 'main.c'), 'int main(void) { return 0; }');
  runTool('aarch64-linux-gnu-gcc', ['-o', 'bin/node', 'main.c', '-Wl,--no-as-needed', '-latomic'], { cwd: prefix });
  return prefix;
}

test.skipIf(!hasTool('aarch64-linux-gnu-gcc'))(
  'the arm64 package contains Node, has only arm64 binaries, and has no code cache (needs aarch64-linux-gnu-gcc)',
  { timeout: 600_000 },
  () => {
    const folder = directoryForTest('arm64-deb');
    const deb = buildArm64Deb('1.0-1', folder, writeArm64Node(join(folder, 'node')));
    expect(basename(deb)).toBe('baton_1.0-1_arm64.deb');
    expect(runTool('dpkg-deb', ['--field', deb, 'Depends'])).toMatch(/^libc6 \(>= 2\.\d+\), libatomic1, iproute2,/);
    expect(runTool('dpkg-deb', ['--field', deb, 'Node-Version']).trim()).toBe(process.versions.node);

    const tree = join(folder, 'tree');
    runTool('dpkg-deb', ['--extract', deb, tree]);
    const files = listFilesRecursively(tree).map((path) => join(tree, path));
    expect(files.filter((path) => path.endsWith('.v8'))).toEqual([]);
    expect(readFileSync(join(tree, 'usr/share/doc/baton/copyright'), 'utf8')).toContain('license of the stand-in');
    const binaries = files.filter((path) => readFileSync(path).toString('latin1', 0, 4) === ELF.magic);
    expect(binaries.map((path) => basename(path))).toEqual(
      expect.arrayContaining(['node', 'socket.node', 'baton-keeper']),
    );
    expect(binaries.filter((path) => readFileSync(path).readUInt16LE(ELF.machineAt) !== ELF.aarch64)).toEqual([]);
    for (const path of binaries.filter((it) => /socket\.node$|baton-keeper$/.test(it))) expectHardened(path);
  },
);
