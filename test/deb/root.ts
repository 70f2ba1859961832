/** Builds the two slow inputs of a test on Debian servers: the root file system and baton's Debian package. */
import { existsSync, renameSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { DEBIAN_DEPENDS } from '../../packaging/control.js';
import { runTool } from '../../packaging/tools.js';

const BUILDER = fileURLToPath(new URL('../../packaging/run.js', import.meta.url));
/** `DebianTestSite` needs these on every server, in addition to apt and baton's dependencies. */
const ON_A_SERVER = ['systemd-sysv', 'dbus', 'openssh-server', 'sudo', 'bsdutils'];

/** Installs Debian 12 with these additional packages in the directory `base`. An existing directory is reused unchanged. */
export function makeDebianRoot(base: string, packages: readonly string[], options: readonly string[] = []): void {
  if (existsSync(base)) return;
  const include = `--include=${[...ON_A_SERVER, ...DEBIAN_DEPENDS, ...packages].join()}`;
  runTool('mmdebstrap', ['--variant=apt', '--format=directory', include, ...options, 'bookworm', `${base}.new`]);
  renameSync(`${base}.new`, base);
}

/** Returns the path of the package. `node` is the Node to embed instead of the default. */
export function buildDeb(version: string, out: string, node?: string): string {
  return build(['--deb-version', version], out, node);
}

export function buildRpm(version: string, out: string, node?: string): string {
  return build(['rpm', '--rpm-version', version], out, node);
}

function build(args: readonly string[], out: string, node?: string): string {
  const options = ['--compression', 'gzip', '--out', out, ...(node === undefined ? [] : ['--node', node])];
  return runTool(process.execPath, [BUILDER, ...args, ...options]).trim();
}
