/**
 * Compiles baton's C code for arm64 on an amd64 machine. Nothing of the result has to run here: the addon uses only
 * interfaces that are stable across versions of Node, and the server writes the code cache during the installation.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { compilerFlags, labProgramPath } from '../drivers/namespaces/lab-program.js';
import { PackagingError } from './packaging-error.js';
import type { TargetNode } from './target-node.js';
import { requireTools, runTool } from './tools.js';

const COMPILER = 'aarch64-linux-gnu-gcc';
export const ARM64_STRIP = 'aarch64-linux-gnu-strip';

interface GypTarget {
  target_name: string;
  type?: string;
  sources: string[];
  cflags?: string[];
  ldflags?: string[];
}

/** Throws a `PackagingError` that names what is missing. */
export function requireArm64Tools(): void {
  requireTools({ [COMPILER]: 'gcc-aarch64-linux-gnu libc6-dev-arm64-cross' });
  if (!existsSync('/usr/aarch64-linux-gnu/include/stdio.h')) {
    throw new PackagingError('the C library for arm64 is missing. Run: apt-get install libc6-dev-arm64-cross');
  }
}

/** Replaces the binaries below `home`, the staged copy of `root`. Throws `PackagingError`. */
export function compileForArm64(root: string, home: string, { prefix }: TargetNode): void {
  console.error('Compiling for arm64 ...');
  const { cflags, ldflags } = compilerFlags();
  const compile = (output: string, args: readonly string[]): void =>
    void runTool(COMPILER, [...cflags, ...ldflags, '-pthread', '-o', join(home, output), ...args], { cwd: root });
  const { targets } = JSON.parse(readFileSync(join(root, 'binding.gyp'), 'utf8')) as { targets: GypTarget[] };
  for (const target of targets) {
    const args = [...(target.cflags ?? []), ...(target.ldflags ?? []), ...target.sources];
    const output = `build/Release/${target.target_name}`;
    if (target.type === 'executable') compile(output, args);
    else compile(`${output}.node`, ['-shared', '-I', join(prefix, 'include/node'), ...args]);
  }
  for (const name of ['prober', 'line'] as const) {
    const folder = `drivers/namespaces/${name}`;
    const sources = readdirSync(join(root, folder)).filter((file) => file.endsWith('.c'));
    compile(relative(root, labProgramPath(name)), ['-pie', ...sources.sort().map((file) => join(folder, file))]);
  }
}
