/** `npm run package:deb`: builds the Debian package, and prints its path. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { packageRoot, packageVersion } from '../src/config/version.js';
import { debianVersion, type DebianRelease } from './control.js';
import { buildDebianPackage, type DebianBuildOptions } from './package.js';
import { PackagingError } from './packaging-error.js';
import { requireTools } from './tools.js';

const USAGE = 'npm run package:deb -- [--out FOLDER] [--deb-version VERSION] [--compression xz|gzip|none]';
const TOOLS = { 'dpkg-deb': 'dpkg', 'dpkg-shlibdeps': 'dpkg-dev', strip: 'binutils', cc: 'gcc' };

function parseFlags(args: string[]): { out: string; compression: string; 'deb-version'?: string } {
  const options = {
    out: { type: 'string', default: '.' },
    compression: { type: 'string', default: 'xz' },
    'deb-version': { type: 'string' },
  } as const;
  try {
    return parseArgs({ args, options }).values;
  } catch (error) {
    throw new PackagingError(`${(error as Error).message}\nusage: ${USAGE}`);
  }
}

function buildOptionsFromArgs(args: string[]): DebianBuildOptions {
  const { out, compression, 'deb-version': version } = parseFlags(args);
  requireTools(TOOLS);
  if (!['xz', 'gzip', 'none'].includes(compression))
    throw new PackagingError(`unknown compression "${compression}"\nusage: ${USAGE}`);
  if (version !== undefined && !/^\d[\da-z.+~-]*-[\da-z.+~]+$/i.test(version))
    throw new PackagingError(`${version} is not a valid Debian package version; expected a version such as 1.2.0-1`);
  const root = fileURLToPath(packageRoot());
  const release = { ...releaseFromGit(root), ...(version !== undefined && { version }) };
  return { root, release, out: writableFolder(out), compression };
}

/**
 * Resolves the output directory and checks that it is writable. npm runs scripts in the project directory, and passes
 * the caller's directory in INIT_CWD.
 */
function writableFolder(path: string): string {
  const folder = resolve(process.env['INIT_CWD'] ?? '.', path);
  try {
    accessSync(folder, constants.W_OK);
    if (statSync(folder).isDirectory()) return folder;
  } catch {
    // The error is reported below.
  }
  throw new PackagingError(`${folder} is not a writable directory. Choose another one with --out.`);
}

/**
 * Derives the release from the last commit. As with Debian's own tools, DEBFULLNAME and DEBEMAIL override the
 * maintainer.
 */
function releaseFromGit(root: string): DebianRelease {
  const { status, stdout } = spawnSync('git', ['log', '-1', '--format=%ct%n%an%n%ae'], { cwd: root, encoding: 'utf8' });
  const [seconds, author, address] = status === 0 ? stdout.trim().split('\n') : [];
  const { DEBFULLNAME: name = author, DEBEMAIL: email = address } = process.env;
  if (!name || !email)
    throw new PackagingError('cannot determine the package maintainer from git. Set DEBFULLNAME and DEBEMAIL.');
  const date = seconds === undefined ? new Date() : new Date(Number(seconds) * 1000);
  return { version: debianVersion(packageVersion(), date), maintainer: `${name} <${email}>`, date };
}

try {
  console.log(await buildDebianPackage(buildOptionsFromArgs(process.argv.slice(2))));
} catch (error) {
  if (!(error instanceof PackagingError)) throw error;
  console.error(`package:deb: ${error.message}`);
  process.exitCode = 1;
}
