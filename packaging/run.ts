/**
 * `npm run package:deb` and `npm run package:rpm` build one package. `npm run package` builds both, and writes
 * their checksums. Each prints the paths of its files.
 */

import { spawnSync } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { packageRoot, packageVersion } from '../src/config/version.js';
import { describeNodeEndOfLife } from '../src/host/node-support.js';
import { requireArm64Tools } from './arm64.js';
import { writeChecksums } from './checksums.js';
import { debianVersion, type Release } from './control.js';
import { buildDebianPackage } from './deb.js';
import { selectArm64Node, selectNode } from './node-choice.js';
import type { BuildOptions } from './package.js';
import { PackagingError } from './packaging-error.js';
import { buildRpmPackage } from './rpm.js';
import { describeNode } from './target-node.js';
import { requireTools } from './tools.js';

const FORMATS = {
  deb: {
    title: 'Debian',
    tools: { 'dpkg-deb': 'dpkg', 'dpkg-shlibdeps': 'dpkg-dev' },
    validVersion: /^\d[\da-z.+~-]*-[\da-z.+~]+$/i,
    build: buildDebianPackage,
  },
  rpm: {
    title: 'RPM',
    tools: { rpmbuild: 'rpm' },
    validVersion: /^\d[\w.+~]*-[\w.+~]+$/,
    build: buildRpmPackage,
  },
} as const;

type FormatName = keyof typeof FORMATS;

/** A first argument `rpm` or `all` selects the formats. */
const selection = (['rpm', 'all'] as const).find((word) => word === process.argv[2]);
const names: FormatName[] = selection === 'all' ? ['deb', 'rpm'] : [selection ?? 'deb'];
const script = selection === 'all' ? 'package' : `package:${names[0]}`;
const VERSION_USAGE = names.map((name) => `[--${name}-version VERSION]`).join(' ');
const ARCH_USAGE = selection === undefined ? ' [--arch arm64]' : '';
const USAGE = `npm run ${script} -- [--node PATH|system]${ARCH_USAGE} [--out FOLDER] ${VERSION_USAGE} [--compression xz|gzip|none]`;

/** npm runs scripts in the project directory, and passes the caller's directory in INIT_CWD. */
const fromCaller = (path: string): string => resolve(process.env['INIT_CWD'] ?? '.', path);

function parseFlags(args: string[]): Record<string, string | undefined> {
  const flags = ['node', 'out', 'compression', ...names.map((name) => `${name}-version`)];
  if (selection === undefined) flags.push('arch');
  const options = Object.fromEntries(flags.map((flag) => [flag, { type: 'string' as const }]));
  try {
    return parseArgs({ args, options }).values;
  } catch (error) {
    throw new PackagingError(`${(error as Error).message}\nusage: ${USAGE}`);
  }
}

/** Returns the options for each format. It checks all arguments before anything is downloaded or built. */
function buildOptionsFromArgs(args: string[]): [FormatName, BuildOptions][] {
  const flags = parseFlags(args);
  const { node: named, out: outFlag = '.', compression = 'xz' } = flags;
  const tools = names.flatMap((name) => Object.entries(FORMATS[name].tools));
  requireTools({ ...Object.fromEntries(tools), strip: 'binutils', cc: 'gcc' });
  if (!['xz', 'gzip', 'none'].includes(compression)) {
    throw new PackagingError(`unknown compression "${compression}"\nusage: ${USAGE}`);
  }
  for (const name of names) checkVersion(name, flags[`${name}-version`]);
  const root = fileURLToPath(packageRoot());
  const ofCommit = releaseFromGit(root);
  const out = writableFolder(outFlag);
  const choice = named === undefined || named === 'system' ? named : fromCaller(named);
  const node = wantsCrossBuild(flags['arch']) ? selectArm64Node(choice) : selectNode(choice);
  return names.map((name) => {
    const release = { ...ofCommit, version: flags[`${name}-version`] ?? ofCommit.version };
    return [name, { root, release, node, out, compression }];
  });
}

/** Returns whether to build for arm64 on amd64. Throws `PackagingError` if that is wanted but impossible. */
function wantsCrossBuild(arch: string | undefined): boolean {
  const own = process.arch === 'x64' ? 'amd64' : process.arch;
  if (arch === undefined || arch === own) return false;
  if (arch !== 'arm64' || own !== 'amd64') {
    throw new PackagingError(`cannot build for "${arch}" on ${own}. The only cross build is for arm64 on amd64.`);
  }
  requireArm64Tools();
  return true;
}

function checkVersion(name: FormatName, version: string | undefined): void {
  const { validVersion, title } = FORMATS[name];
  if (version !== undefined && !validVersion.test(version)) {
    throw new PackagingError(`${version} is not a valid ${title} package version; expected a version such as 1.2.0-1`);
  }
}

/** Resolves the output directory and checks that it is writable. */
function writableFolder(path: string): string {
  const folder = fromCaller(path);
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
function releaseFromGit(root: string): Release {
  const { status, stdout } = spawnSync('git', ['log', '-1', '--format=%ct%n%an%n%ae'], { cwd: root, encoding: 'utf8' });
  const [seconds, author, address] = status === 0 ? stdout.trim().split('\n') : [];
  const { DEBFULLNAME: name = author, DEBEMAIL: email = address } = process.env;
  if (!name || !email) {
    throw new PackagingError('cannot determine the package maintainer from git. Set DEBFULLNAME and DEBEMAIL.');
  }
  const date = seconds === undefined ? new Date() : new Date(Number(seconds) * 1000);
  return { version: debianVersion(packageVersion(), date), maintainer: `${name} <${email}>`, date };
}

async function build(name: FormatName, options: BuildOptions): Promise<string> {
  console.error(describeNode(options.node));
  const endOfLife = describeNodeEndOfLife(options.node.version, new Date());
  if (endOfLife !== null) {
    console.error(`${script}: warning: ${endOfLife}. For production, name a supported version with --node PATH.`);
  }
  const file = await FORMATS[name].build(options);
  console.log(file);
  return file;
}

try {
  const files: string[] = [];
  for (const [name, options] of buildOptionsFromArgs(process.argv.slice(selection === undefined ? 2 : 3))) {
    files.push(await build(name, options));
  }
  if (selection === 'all') console.log(writeChecksums(files));
} catch (error) {
  if (!(error instanceof PackagingError)) throw error;
  console.error(`${script}: ${error.message}`);
  process.exitCode = 1;
}
