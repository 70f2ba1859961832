/** Inspects the Node.js that a cross build embeds. It cannot run on the build machine, so only its files are read. */

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isOlderVersion } from '../src/host/platform.js';
import { PackagingError } from './packaging-error.js';
import type { TargetNode } from './target-node.js';
import { runTool } from './tools.js';

/** Maps each library that a release from nodejs.org may load to its Debian package. */
const PACKAGE_OF_LIBRARY: Readonly<Record<string, string>> = {
  'ld-linux-aarch64.so.1': 'libc6',
  'libc.so.6': 'libc6',
  'libdl.so.2': 'libc6',
  'libm.so.6': 'libc6',
  'libpthread.so.0': 'libc6',
  'librt.so.1': 'libc6',
  'libatomic.so.1': 'libatomic1',
  'libgcc_s.so.1': 'libgcc-s1',
  'libstdc++.so.6': 'libstdc++6',
};

const ADVICE = 'Unpack the linux-arm64 release from nodejs.org, and name its directory with --node PATH.';

/** Returns the value of a macro in one of Node's headers, without quotes. Throws `PackagingError`. */
function readMacro(prefix: string, header: string, name: string): string {
  const path = join(prefix, 'include/node', header);
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  const value = new RegExp(`^# *define ${name} "?([\\d.]+)`, 'm').exec(text)?.[1];
  if (value === undefined) throw new PackagingError(`${path} is missing, or does not define ${name}. ${ADVICE}`);
  return value;
}

function neededLibraries(binaries: readonly string[]): string[] {
  return runTool('readelf', ['--dynamic', ...binaries]).match(/(?<=\(NEEDED\).*\[)[^\]]+/g) ?? [];
}

/** `path` is the binary, or the directory that contains bin/node. Throws `PackagingError`. */
export function inspectArm64Node(path: string | undefined): TargetNode {
  if (path === undefined || path === 'system') {
    throw new PackagingError(`the arm64 package contains Node.js. ${ADVICE}`);
  }
  const program = statSync(path, { throwIfNoEntry: false })?.isDirectory() ? join(path, 'bin/node') : path;
  if (!existsSync(program)) throw new PackagingError(`${program} does not exist. ${ADVICE}`);
  const executable = realpathSync(program);
  if (!runTool('sh', ['-c', 'readelf --file-header "$0" || true', executable]).includes('AArch64')) {
    throw new PackagingError(`${program} is not a program for arm64. ${ADVICE}`);
  }
  const foreign = neededLibraries([executable]).filter((library) => PACKAGE_OF_LIBRARY[library] === undefined);
  if (foreign.length > 0) {
    throw new PackagingError(`${program} needs ${foreign.join(', ')}, which a cross build cannot embed. ${ADVICE}`);
  }
  const prefix = dirname(dirname(executable));
  const numbers = ['MAJOR', 'MINOR', 'PATCH'].map((it) => readMacro(prefix, 'node_version.h', `NODE_${it}_VERSION`));
  return {
    executable,
    version: numbers.join('.'),
    prefix,
    isEmbedded: true,
    isFromDistribution: false,
    isCrossBuild: true,
  };
}

export function arm64OpenSslVersion({ prefix }: TargetNode): string {
  return readMacro(prefix, 'openssl/archs/linux-aarch64/asm/include/openssl/opensslv.h', 'OPENSSL_VERSION_STR');
}

/** Returns the binaries' dependencies, which dpkg-shlibdeps cannot find without arm64 packages. */
export function arm64Libraries(binaries: readonly string[]): string {
  const versions = runTool('readelf', ['--version-info', ...binaries]).match(/(?<=GLIBC_)\d[\d.]*/g) ?? [];
  const glibc = versions.reduce((newest, it) => (isOlderVersion(newest, it) ? it : newest), '0');
  const packages = new Set(neededLibraries(binaries).map((library) => PACKAGE_OF_LIBRARY[library]!));
  packages.delete('libc6');
  return [`libc6 (>= ${glibc})`, ...[...packages].sort()].join(', ');
}
