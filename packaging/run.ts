/** `npm run package:deb` and `npm run package:rpm`: builds a package, and prints its path. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { packageRoot, packageVersion } from '../src/config/version.js';
import { describeNodeEndOfLife } from '../src/host/node-support.js';
import { debianVersion, type Release } from './control.js';
import { buildDebianPackage } from './deb.js';
import type { BuildOptions } from './package.js';
import { PackagingError } from './packaging-error.js';
import { buildRpmPackage } from './rpm.js';
import { describeNode, selectNode } from './target-node.js';
import { requireTools } from './tools.js';

const FORMATS = {
  deb: {
    title: 'Debian',
    tools: { 'dpkg-deb': 'dpkg', 'dpkg-shlibdeps': 'dpkg-dev' },
    validVersion: /^\d[\da-z.+~-]*-[\da-z.+~]+$/i,
    ownerQuery: ['dpkg', '--search'],
    build: buildDebianPackage,
  },
  rpm: {
    title: 'RPM',
    tools: { rpmbuild: 'rpm' },
    validVersion: /^\d[\w.+~]*-[\w.+~]+$/,
    ownerQuery: ['rpm', '-qf'],
    build: buildRpmPackage,
  },
} as const;

/** A first argument `rpm` selects that format. */
const name = process.argv[2] === 'rpm' ? 'rpm' : 'deb';
const format = FORMATS[name];
const USAGE = `npm run package:${name} -- [--node PATH|system] [--out FOLDER] [--${name}-version VERSION] [--compression xz|gzip|none]`;

/** npm runs scripts in the project directory, and passes the caller's directory in INIT_CWD. */
const fromCaller = (path: string): string => resolve(process.env['INIT_CWD'] ?? '.', path);

function parseFlags(args: string[]): Record<string, string | undefined> {
  const flags = ['node', 'out', 'compression', `${name}-version`];
  const options = Object.fromEntries(flags.map((flag) => [flag, { type: 'string' as const }]));
  try {
    return parseArgs({ args, options }).values;
  } catch (error) {
    throw new PackagingError(`${(error as Error).message}\nusage: ${USAGE}`);
  }
}

function buildOptionsFromArgs(args: string[]): BuildOptions {
  const { node: choice, out = '.', compression = 'xz', [`${name}-version`]: version } = parseFlags(args);
  requireTools({ ...format.tools, strip: 'binutils', cc: 'gcc' });
  if (!['xz', 'gzip', 'none'].includes(compression))
    throw new PackagingError(`unknown compression "${compression}"\nusage: ${USAGE}`);
  if (version !== undefined && !format.validVersion.test(version))
    throw new PackagingError(
      `${version} is not a valid ${format.title} package version; expected a version such as 1.2.0-1`,
    );
  const root = fileURLToPath(packageRoot());
  const release = { ...releaseFromGit(root), ...(version !== undefined && { version }) };
  const [tool, query] = format.ownerQuery;
  const node = selectNode(
    choice === undefined || choice === 'system' ? choice : fromCaller(choice),
    (path) => spawnSync(tool, [query, path]).status === 0,
  );
  return { root, release, node, out: writableFolder(out), compression };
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
  if (!name || !email)
    throw new PackagingError('cannot determine the package maintainer from git. Set DEBFULLNAME and DEBEMAIL.');
  const date = seconds === undefined ? new Date() : new Date(Number(seconds) * 1000);
  return { version: debianVersion(packageVersion(), date), maintainer: `${name} <${email}>`, date };
}

try {
  const options = buildOptionsFromArgs(process.argv.slice(name === 'rpm' ? 3 : 2));
  console.error(describeNode(options.node));
  const endOfLife = describeNodeEndOfLife(options.node.version, new Date());
  if (endOfLife !== null)
    console.error(
      `package:${name}: warning: ${endOfLife}. For production, name a supported version: npm run package:${name} -- --node PATH`,
    );
  console.log(await format.build(options));
} catch (error) {
  if (!(error instanceof PackagingError)) throw error;
  console.error(`package:${name}: ${error.message}`);
  process.exitCode = 1;
}
