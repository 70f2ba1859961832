/** Builds the two slow inputs of a test on Debian servers: the root file system and baton's Debian package. */

import { createHash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DEBIAN_DEPENDS } from '../../packaging/control.js';
import { runTool } from '../../packaging/tools.js';
import { packageRoot } from '../../src/config/version.js';

const BUILDER = fileURLToPath(new URL('dist/packaging/run.js', packageRoot()));
/** `DebianTestSite` needs these on every server, in addition to apt and baton's dependencies. */
const ON_A_SERVER = ['systemd-sysv', 'dbus', 'openssh-server', 'sudo', 'bsdutils'];
/** Some tests copy Node to a server, or install a package without its dependencies. */
const FOR_NODE = ['libatomic1'];
const CACHE = join(homedir(), '.cache/baton/debian');
const BOOTSTRAP = '[ -d "$0" ] || { rm -rf --one-file-system "$0.new"; mmdebstrap "$@" "$0.new"; mv "$0.new" "$0"; }';

/** Returns a directory that holds this Debian release with these additional packages. It is cached for later runs. */
export function debianRoot(suite: string, packages: readonly string[], options: readonly string[] = []): string {
  const include = `--include=${[...ON_A_SERVER, ...FOR_NODE, ...DEBIAN_DEPENDS, ...packages].join()}`;
  return bootstrap(suite, ['--variant=apt', '--format=directory', include, ...options]);
}

/** Returns a directory with the files of these packages and their dependencies, which are not configured. */
export function debianFiles(suite: string, packages: readonly string[]): string {
  return bootstrap(suite, ['--variant=extract', '--format=directory', `--include=${packages.join()}`]);
}

/** Returns a directory that holds only apt and the essential packages, as Debian's container images do. */
export function minimalDebianRoot(suite: string): string {
  return bootstrap(suite, ['--variant=apt', '--format=directory', '--dpkgopt=path-exclude=/usr/share/doc/*']);
}

function bootstrap(suite: string, options: readonly string[]): string {
  const args = [...options, suite];
  const root = join(CACHE, `${suite}-${createHash('sha256').update(args.join()).digest('hex').slice(0, 12)}`);
  mkdirSync(CACHE, { recursive: true });
  // The lock makes a concurrent test wait, and the mount namespace takes the mounts of an interrupted run with it.
  runTool('flock', [`${root}.lock`, 'unshare', '--mount', 'sh', '-ec', BOOTSTRAP, root, ...args]);
  return root;
}

/** Returns the path of the package. `node` is the Node to embed instead of the default. */
export function buildDeb(version: string, out: string, node?: string): string {
  return build(['--deb-version', version], out, node);
}

export function buildArm64Deb(version: string, out: string, node: string): string {
  return build(['--arch', 'arm64', '--deb-version', version], out, node);
}

export function buildRpm(version: string, out: string, node?: string): string {
  return build(['rpm', '--rpm-version', version], out, node);
}

function build(args: readonly string[], out: string, node?: string): string {
  const options = ['--compression', 'gzip', '--out', out, ...(node === undefined ? [] : ['--node', node])];
  // At its usual level, compression takes most of the build's time.
  const env = { ...process.env, DPKG_DEB_COMPRESSOR_LEVEL: '1' };
  return runTool(process.execPath, [BUILDER, ...args, ...options], { env }).trim();
}
