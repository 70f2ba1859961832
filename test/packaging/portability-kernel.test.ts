/** Compiles all C code for arm64 and for musl with warnings as errors, and runs a program under each keeper. */

import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { compilerFlags } from '../../drivers/namespaces/lab-program.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

const run = promisify(execFile);
const has = (program: string): boolean => spawnSync('sh', ['-c', `command -v ${program}`]).status === 0;
const sourcesIn = (folder: string): string[] =>
  readdirSync(folder).flatMap((name) => (name.endsWith('.c') ? [join(folder, name)] : []));

const { targets } = JSON.parse(readFileSync('binding.gyp', 'utf8')) as {
  targets: { target_name: string; type?: string; sources: string[] }[];
};
const PROGRAMS = [
  ...targets.map(({ target_name: name, type, sources }) => ({ name, sources, isAddon: type !== 'executable' })),
  ...['prober', 'line'].map((name) => ({ name, sources: sourcesIn(`drivers/namespaces/${name}`), isAddon: false })),
];
const PLATFORMS = [
  { platform: 'arm64', compiler: 'aarch64-linux-gnu-gcc', emulator: ['qemu-aarch64', '-L', '/usr/aarch64-linux-gnu'] },
  { platform: 'musl', compiler: 'musl-gcc', emulator: [] },
];

/** Links the headers that do not belong to the C library into `folder`, because musl-gcc does not search /usr/include. */
function linkHeaders(folder: string): void {
  const triplet = spawnSync('cc', ['-print-multiarch'], { encoding: 'utf8' }).stdout.trim();
  const prefix = dirname(dirname(realpathSync(process.execPath)));
  mkdirSync(folder);
  for (const name of ['linux', 'asm-generic']) symlinkSync(`/usr/include/${name}`, join(folder, name));
  symlinkSync(`/usr/include/${triplet}/asm`, join(folder, 'asm'));
  symlinkSync(join(prefix, 'include/node'), join(folder, 'node'));
  // A Node that uses shared libraries has their headers next to its own directory.
  for (const name of ['uv.h', 'uv', 'openssl']) symlinkSync(join(prefix, 'include', name), join(folder, name));
}

for (const { platform, compiler, emulator } of PLATFORMS) {
  describe.skipIf(!has(compiler))(`the C code on ${platform} (needs ${compiler})`, { timeout: 120_000 }, () => {
    let folder: string;
    beforeAll(() => {
      folder = createTempDirectory('cross');
      linkHeaders(join(folder, 'include'));
    });
    afterAll(() => removeDirectory(folder));

    test.each(PROGRAMS)('$name compiles and links without a warning', async ({ name, sources, isAddon }) => {
      const { cflags, ldflags } = compilerFlags();
      const flags = [...cflags, ...ldflags, '-Werror', '-idirafter', join(folder, 'include')];
      if (isAddon) flags.push('-shared', '-isystem', join(folder, 'include/node'));
      else flags.push('-pie');
      const { stderr } = await run(compiler, [...flags, '-o', join(folder, name), ...sources]);
      expect(stderr).toBe('');
    });

    test.skipIf(!emulator.slice(0, 1).every(has))('the keeper runs a command', async () => {
      const [program, ...args] = [...emulator, join(folder, 'baton-keeper'), folder];
      const keeper = run(program, args);
      onTestFinished(() => void keeper.child.kill('SIGKILL'));
      const socket = await vi.waitFor(
        () =>
          new Promise<ReturnType<typeof connect>>((resolve, reject) => {
            const attempt = connect(join(folder, 'socket'), () => resolve(attempt)).on('error', reject);
          }),
        { timeout: 30_000 },
      );
      const words = ['run', 'one', '0', '0', 'WORD=ran', '--', '/bin/sh', '-c', `echo $WORD > ${folder}/output`];
      const request = words.map((word) => `${word}\0`).join('');
      socket.resume().end(String(Buffer.byteLength(request)).padStart(8, '0') + request);
      // The keeper exits when its client has disconnected and the command has ended.
      await keeper;
      expect(readFileSync(join(folder, 'output'), 'utf8')).toBe('ran\n');
    });
  });
}
