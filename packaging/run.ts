/** `npm run package:deb`: builds the Debian package, and prints its path. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { packageRoot, packageVersion } from '../src/version.js';
import { debianVersion, type Release } from './control.js';
import { buildPackage, type Order } from './package.js';
import { Refusal } from './refusal.js';
import { demandTools } from './tools.js';

const USAGE = 'npm run package:deb -- [--out FOLDER] [--deb-version VERSION] [--compression xz|gzip|none]';
const TOOLS = { 'dpkg-deb': 'dpkg', 'dpkg-shlibdeps': 'dpkg-dev', strip: 'binutils', cc: 'gcc' };

function flagsOf(args: string[]): { out: string; compression: string; 'deb-version'?: string } {
  const options = {
    out: { type: 'string', default: '.' },
    compression: { type: 'string', default: 'xz' },
    'deb-version': { type: 'string' },
  } as const;
  try {
    return parseArgs({ args, options }).values;
  } catch (error) {
    throw new Refusal(`${(error as Error).message}\nusage: ${USAGE}`);
  }
}

function orderOf(args: string[]): Order {
  const { out, compression, 'deb-version': version } = flagsOf(args);
  demandTools(TOOLS);
  if (!['xz', 'gzip', 'none'].includes(compression))
    throw new Refusal(`there is no compression ${compression}\nusage: ${USAGE}`);
  if (version !== undefined && !/^\d[\da-z.+~-]*-[\da-z.+~]+$/i.test(version))
    throw new Refusal(`${version} is no version of a Debian package, as 1.2.0-1 is`);
  const root = fileURLToPath(packageRoot());
  const release = { ...releaseOf(root), ...(version !== undefined && { version }) };
  return { root, release, out: writableFolder(out), compression };
}

/** npm runs a script in the project's folder, and tells where it was called. */
function writableFolder(path: string): string {
  const folder = resolve(process.env['INIT_CWD'] ?? '.', path);
  try {
    accessSync(folder, constants.W_OK);
    if (statSync(folder).isDirectory()) return folder;
  } catch {
    // It is told below.
  }
  throw new Refusal(`${folder} is no folder that this user may write; name another with --out`);
}

/** By the last commit. DEBFULLNAME and DEBEMAIL name another maintainer, as they do for Debian's own tools. */
function releaseOf(root: string): Release {
  const { status, stdout } = spawnSync('git', ['log', '-1', '--format=%ct%n%an%n%ae'], { cwd: root, encoding: 'utf8' });
  const [seconds, author, address] = status === 0 ? stdout.trim().split('\n') : [];
  const { DEBFULLNAME: name = author, DEBEMAIL: email = address } = process.env;
  if (!name || !email) throw new Refusal('no commit of git names a maintainer here; set DEBFULLNAME and DEBEMAIL');
  const date = seconds === undefined ? new Date() : new Date(Number(seconds) * 1000);
  return { version: debianVersion(packageVersion(), date), maintainer: `${name} <${email}>`, date };
}

try {
  console.log(await buildPackage(orderOf(process.argv.slice(2))));
} catch (error) {
  if (!(error instanceof Refusal)) throw error;
  console.error(`package:deb: ${error.message}`);
  process.exitCode = 1;
}
