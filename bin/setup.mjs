#!/usr/bin/env node
/**
 * Makes a fresh clone ready: system tools, npm packages, native addons, compiled TypeScript. Plain Node without
 * packages, for it runs before there are any. Does only what is missing or stale, and says what it does.
 *
 *   node bin/setup.mjs            everything that baton needs
 *   node bin/setup.mjs --demo     also the arbiter of `baton demo`, which as root runs on the kernel
 *   node bin/setup.mjs --tests    also the tools that only tests use
 *   node bin/setup.mjs --build    compile alone, whether stale or not
 *   node bin/setup.mjs --types    also the client's declarations, which only packages need
 *   node bin/setup.mjs --install  the native addons and V8's code alone: what npm runs where the package is installed
 *   node bin/setup.mjs --prepare  all that belongs into the package: what npm runs before it packs
 *
 * The last two leave the system as it is: who installs a package does not expect it to install others by apt-get.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  accessSync,
  constants,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
} from 'node:fs';
import { rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { bundle, precompile } from './bundle.mjs';
import { declare } from './declarations.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const forTests = process.argv.includes('--tests');
const forDemo = process.argv.includes('--demo') && process.getuid?.() === 0;
const buildOnly = process.argv.includes('--build');
const addonsOnly = process.argv.includes('--install');
const forPackage = process.argv.includes('--prepare');
/** Vitest and Vite ask for more than baton does. */
const NODE_MIN = forTests ? '20.19 or 22.12' : '20';

/** Tool → Debian package. */
const TO_BUILD = { python3: 'python3', make: 'make', 'g++': 'g++' };
const TO_RUN = { ip: 'iproute2', nft: 'nftables', ping: 'iputils-ping' };
const TO_DEMO = { etcd: 'etcd-server', etcdctl: 'etcd-client' };
/** For `npm test` alone: without them some tests are skipped, with the reason. */
const TO_TEST = {
  ps: 'procps',
  sysctl: 'procps',
  ...TO_DEMO,
  strace: 'strace',
  tshark: 'tshark',
  git: 'git',
  arping: 'iputils-arping',
  fence_dummy: 'fence-agents',
  openssl: 'openssl',
  chromium: 'chromium',
  haproxy: 'haproxy',
  keepalived: 'keepalived',
  nginx: 'nginx-light',
  'systemd-run': 'systemd',
  'ocf-tester': 'resource-agents',
  modprobe: 'kmod',
  fuser: 'psmisc',
  'mkfs.ext4': 'e2fsprogs',
  pg_ctlcluster: 'postgresql',
  'ganesha.nfsd': 'nfs-ganesha-vfs',
  'nfs-cat': 'libnfs-utils',
  rpcbind: 'rpcbind',
  promtool: 'prometheus',
  snmptrapd: 'snmptrapd',
  rsyslogd: 'rsyslog',
  rsync: 'rsync',
  sshd: 'openssh-server',
};

/** Tool → the units that Debian starts when it installs it. */
const SERVICES = {
  etcd: ['etcd'],
  haproxy: ['haproxy'],
  keepalived: ['keepalived'],
  nginx: ['nginx'],
  pg_ctlcluster: ['postgresql'],
  'ganesha.nfsd': ['nfs-ganesha'],
  rpcbind: ['rpcbind.socket', 'rpcbind'],
  promtool: ['prometheus'],
  snmptrapd: ['snmptrapd.socket', 'snmptrapd'],
  sshd: ['ssh.socket', 'ssh'],
};

const from = (path) => join(root, path);

/** What `npm pack` prints is the name of the file. */
const tell = forPackage ? console.error : console.log;

function say(text) {
  tell(`setup: ${text}`);
}

function stop(text) {
  console.error(`setup: ${text}`);
  process.exit(1);
}

function hasTool(name) {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/sbin'];
  return folders.some((folder) => {
    try {
      accessSync(join(folder, name), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/** Runs a program in the project's folder. Its output is shown if it fails. Returns whether it succeeded. */
function run(program, args, env = {}) {
  const options = { cwd: root, encoding: 'utf8', maxBuffer: 1 << 28, env: { ...process.env, ...env } };
  const result = spawnSync(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  if (result.error) console.error(`setup: ${program}: ${result.error.message}`);
  if (result.status !== 0) process.stderr.write(result.stdout + result.stderr);
  return result.status === 0;
}

/** Runs without showing anything. */
function works(program, args) {
  return spawnSync(program, args, { cwd: root, stdio: 'ignore' }).status === 0;
}

// ── system ──────────────────────────────────────────────────────────────────────────────────────────────────────────

function checkNode() {
  const [major, minor] = process.versions.node.split('.').map(Number);
  const fits = forTests ? (major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major > 22 : major >= 20;
  if (!fits) {
    const who = forTests ? 'the tests need' : 'baton needs';
    stop(`this is Node ${process.versions.node}; ${who} Node ${NODE_MIN} or newer (https://nodejs.org)`);
  }
  if (process.platform !== 'linux') stop(`this is ${process.platform}; baton works on Linux only`);
}

function missingOf(tools) {
  return Object.keys(tools).filter((tool) => !hasTool(tool));
}

function installSystemPackages(packages) {
  const env = { DEBIAN_FRONTEND: 'noninteractive' };
  // A new machine is often busy with its own updates.
  const words = ['install', '-qy', '--no-install-recommends', '-o', 'DPkg::Lock::Timeout=300'];
  const install = (names) => run('apt-get', [...words, ...names], env);
  say(`installing ${packages.join(', ')} (apt-get update, apt-get install) ...`);
  // One broken source leaves the others, and what was known before.
  run('apt-get', ['update', '-q'], env);
  // One that is not to be had must not keep the others away.
  if (!install(packages)) for (const name of packages) install([name]);
}

/** Debian starts what it installs, now and at every boot; the lab has one of its own. */
function endService(name) {
  if (!existsSync('/run/systemd/system') || !works('systemctl', ['is-enabled', name])) return;
  say(`${name} was installed for the lab alone: it is stopped, and not started at boot`);
  run('systemctl', ['disable', '--now', name]);
}

function checkSystem() {
  const all = { ...TO_BUILD, ...(!addonsOnly && TO_RUN), ...(forDemo && TO_DEMO), ...(forTests && TO_TEST) };
  const missing = missingOf(all);
  if (missing.length === 0) return;
  const packages = [...new Set(missing.map((tool) => all[tool]))];
  say(`not on this system: ${missing.join(', ')}`);
  if (process.getuid() === 0 && hasTool('apt-get') && !addonsOnly && !forPackage) {
    installSystemPackages(packages);
    for (const service of missing.flatMap((tool) => SERVICES[tool] ?? [])) endService(service);
  } else say(`to install it: sudo apt-get install ${packages.join(' ')}`);
  const still = missingOf(all);
  const needed = still.filter((tool) => tool in TO_BUILD);
  if (needed.length > 0 && (addonsOnly || !built())) stop(`cannot build without ${needed.join(', ')}`);
  const wanted = still.filter((tool) => tool in TO_RUN || (forDemo && tool in TO_DEMO));
  if (wanted.length > 0)
    say(`going on without ${wanted.join(', ')}: the namespaces lab needs it, the simulator does not`);
  const optional = still.filter((tool) => forTests && tool in TO_TEST);
  if (optional.length > 0) say(`going on without ${optional.join(', ')}: the tests that need it are skipped`);
}

/** What root made here an ordinary user cannot go on with. */
function checkOwner() {
  const folders = ['.', 'build', 'dist', 'node_modules', 'node_modules/.cache', 'node_modules/.vite-temp'].map(from);
  const closed = folders.filter((folder) => {
    try {
      accessSync(folder, constants.W_OK);
      return false;
    } catch (error) {
      return error.code !== 'ENOENT';
    }
  });
  if (closed.length > 0)
    stop(`this user may not write ${closed.join(', ')}; to mend it: sudo chown -R ${process.getuid()} ${root}`);
}

/**
 * Asked for `npm install -g` of a git URL, npm makes its temporary clone itself the global package, and then removes it
 * (npm/cli issues 6984 and 8440).
 */
function checkGlobalFromGit() {
  if (process.env.npm_config_global !== 'true' || !/\/_cacache\/tmp\/git-clone/.test(root)) return;
  stop('npm cannot install from git with -g; do: npm pack <the same URL>, then npm install -g ./baton-*.tgz');
}

// ── npm packages ────────────────────────────────────────────────────────────────────────────────────────────────────

/** Set for `npm ci`, which runs the scripts of this project, and so this very program, as its last step. */
const WITHIN = 'BATON_SETUP_RUNS';

/** npm keeps beside the packages what it installed; compare with what the lock file asks for. */
function packagesAreStale() {
  if (!existsSync(from('node_modules/.package-lock.json'))) return true;
  const wanted = JSON.parse(readFileSync(from('package-lock.json'), 'utf8')).packages;
  const present = JSON.parse(readFileSync(from('node_modules/.package-lock.json'), 'utf8')).packages;
  return Object.entries(wanted).some(([path, entry]) => {
    if (path === '') return false;
    const have = present[path];
    if (!have) return !entry.optional;
    return have.version !== entry.version || !existsSync(from(path));
  });
}

/** Headers beside the running Node save a download, and are surely those of this Node. */
function nodedir() {
  const prefix = dirname(dirname(realpathSync(process.execPath)));
  return existsSync(join(prefix, 'include/node/node.h')) ? { npm_config_nodedir: prefix } : {};
}

/** npm-cli.js of the npm that started us, else of the one in PATH. */
function npmCli() {
  if (process.env.npm_execpath?.endsWith('npm-cli.js')) return process.env.npm_execpath;
  const npm = (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'npm'))
    .find(existsSync);
  if (!npm) stop('npm is not in PATH; it comes with Node');
  return realpathSync(npm);
}

/** npm ends where it cannot keep what it fetches; a home may be read-only, or none. */
function hasCache() {
  try {
    const folder = process.env.npm_config_cache ?? join(homedir(), '.npm');
    mkdirSync(folder, { recursive: true });
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function installPackages() {
  // Before it packs npm installs nothing; otherwise it has just installed what it was told to.
  if (forPackage && !['pack', 'publish'].includes(process.env.npm_command)) return false;
  if (!packagesAreStale()) return false;
  say('installing npm packages (npm ci) ...');
  const cache = hasCache() ? null : mkdtempSync(join(tmpdir(), 'baton-npm-'));
  const env = { ...nodedir(), ...(cache && { npm_config_cache: cache }), [WITHIN]: '1' };
  const done = run(process.execPath, [npmCli(), 'ci', '--include=dev', '--no-audit', '--no-fund'], env);
  if (cache) rmSync(cache, { recursive: true, force: true });
  if (!done) stop('npm ci failed; see above');
  return true;
}

// ── what is up to date ──────────────────────────────────────────────────────────────────────────────────────────────

/** Of names and contents. Times tell nothing of files that were unpacked, or copied with the times that they had. */
function digestOf(paths) {
  const hash = createHash('sha256');
  for (const path of [...paths].sort())
    hash
      .update(`${relative(root, path)}\0`)
      .update(readFileSync(path))
      .update('\0');
  return hash.digest('hex');
}

/** `stamp`: beside what was made, the digest of what it was made of. */
function isMadeOf(stamp, digest) {
  return existsSync(from(stamp)) && readFileSync(from(stamp), 'utf8').startsWith(digest);
}

// ── native addons ───────────────────────────────────────────────────────────────────────────────────────────────────

const SOCKET = 'build/Release/socket.node';
const SOCKET_SOURCES = ['socket', 'courier', 'crypto', 'later', 'syscalls', 'disk', 'line', 'spawn', 'spin']
  .map((name) => `drivers/linux/${name}.c`)
  .concat('drivers/linux/native.h')
  .concat(['keeper.c', 'run.c', 'tree.c', 'news.c', 'keeper.h'].map((name) => `drivers/keeper/${name}`))
  .concat('binding.gyp');
const KEEPER = 'build/Release/baton-keeper';
const SOCKET_STAMP = 'build/Release/.made-of';

function loads(module) {
  return works(process.execPath, ['-e', `require(${JSON.stringify(module)})`]);
}

/** The package brings them along; they load where processor and C library are like those where it was packed. */
function addonsAreBuilt() {
  // Without arguments the keeper says how it is used.
  const keeperRuns = spawnSync(from(KEEPER), { stdio: 'ignore' }).status === 2;
  return isMadeOf(SOCKET_STAMP, digestOf(SOCKET_SOURCES.map(from))) && keeperRuns && loads(`./${SOCKET}`);
}

function buildAddons() {
  if (!existsSync(from(SOCKET_SOURCES[0])) || addonsAreBuilt()) return false;
  say('building the native socket (node-gyp) ...');
  const gyp = join(dirname(dirname(npmCli())), 'node_modules/node-gyp/bin/node-gyp.js');
  if (!run(process.execPath, [gyp, 'rebuild', '--silent'], nodedir()))
    stop('the native socket does not build; see above');
  writeFileSync(from(SOCKET_STAMP), `${digestOf(SOCKET_SOURCES.map(from))}\n`);
  return true;
}

// ── TypeScript ──────────────────────────────────────────────────────────────────────────────────────────────────────

const SOURCES = ['src', 'drivers', 'packaging', 'test'];
/** Of a terminal: each gets the widest that fits it. */
const HELP_WIDTHS = [80, 100, 120, 160];
const STAMP = 'dist/.made-of';
const MANIFEST = 'oclif.manifest.json';

function* filesBelow(folder) {
  for (const entry of existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : []) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* filesBelow(path);
    else yield path;
  }
}

const isSource = (path) => path.endsWith('.ts') && !path.endsWith('.d.ts');
const isAsset = (path) => /\.(?:yaml|html|css|svg)$/.test(path);
const outputOf = (path) => join(root, 'dist', relative(root, path)).replace(/\.ts$/, '.js');

function built() {
  return existsSync(from(STAMP)) && existsSync(from(SOCKET));
}

/** A module whose source is gone must not be found by an import, nor a command by oclif. */
function removeStaleOutputs() {
  const kept = new Set(SOURCES.flatMap((folder) => [...filesBelow(from(folder))]).map(outputOf));
  const stale = SOURCES.flatMap((folder) => [...filesBelow(from(join('dist', folder)))]).filter(
    (path) => !kept.has(path.replace(/\.map$/, '').replace(/\.d\.ts$/, '.js')),
  );
  for (const path of stale) rmSync(path);
  return stale.length;
}

function copyAssets() {
  for (const folder of ['src', 'drivers']) {
    for (const path of filesBelow(from(folder))) {
      if (!isAsset(path)) continue;
      mkdirSync(dirname(outputOf(path)), { recursive: true });
      copyFileSync(path, outputOf(path));
    }
  }
}

/** oclif looks up a command here. Without it each call loads all of them. */
async function listCommands() {
  rmSync(from(MANIFEST), { force: true });
  const { Plugin } = await import(from('node_modules/@oclif/core/lib/index.js'));
  const plugin = new Plugin({ root, errorOnManifestCreate: true, respectNoCacheDefault: true });
  await plugin.load();
  writeFileSync(from(MANIFEST), JSON.stringify(plugin.manifest));
  await drawHelp();
}

/** What `baton --help` says, for `src/cli/at-once.ts`. */
async function drawHelp() {
  const { Config, Help } = await import(from('node_modules/@oclif/core/lib/index.js'));
  const config = await Config.load({ root, userPlugins: false });
  const drawn = {};
  for (const maxWidth of HELP_WIDTHS) {
    const lines = [];
    const help = new (class extends Help {
      log(line = '') {
        lines.push(stripVTControlCharacters(line));
      }
    })(config, { maxWidth });
    await help.showHelp([]);
    drawn[maxWidth] = lines.join('\n');
  }
  writeFileSync(from('dist/help.json'), JSON.stringify(drawn));
}

/** Types are checked by `npm run lint`: that takes a hundred times as long, and who installs baton need not wait for it. */
async function compile() {
  const inputs = SOURCES.flatMap((folder) => [...filesBelow(from(folder))]).filter(
    (path) => isSource(path) || isAsset(path),
  );
  if (!inputs.some(isSource)) return false;
  inputs.push(...['tsconfig.json', 'package-lock.json', 'bin/setup.mjs', 'bin/bundle.mjs', 'bin/load.cjs'].map(from));
  const complete = existsSync(from(MANIFEST)) && inputs.every((path) => !isSource(path) || existsSync(outputOf(path)));
  // What V8 has compiled is of use to its own version only.
  const digest = `${digestOf(inputs)} ${process.versions.v8}`;
  if (removeStaleOutputs() === 0 && complete && isMadeOf(STAMP, digest) && !buildOnly) return false;
  const compiler = from('node_modules/esbuild/lib/main.js');
  if (!existsSync(compiler)) {
    const why = 'not compiled, for the development packages are not installed; do: npm run setup';
    if (!forPackage) stop(why);
    say(why);
    return false;
  }
  say('compiling TypeScript ...');
  const { default: esbuild } = await import(compiler);
  try {
    esbuild.buildSync({
      absWorkingDir: root,
      entryPoints: inputs.filter(isSource),
      outdir: 'dist',
      outbase: '.',
      platform: 'node',
      format: 'esm',
      sourcemap: true,
      tsconfig: 'tsconfig.json',
    });
    await bundle(
      esbuild,
      root,
      inputs.filter(isSource).map((path) => relative(root, path)),
    );
  } catch {
    stop('this does not compile; see above');
  }
  copyAssets();
  await listCommands();
  writeFileSync(from(STAMP), `${digest}\n`);
  return true;
}

// ── all of it ───────────────────────────────────────────────────────────────────────────────────────────────────────

const begun = Date.now();
checkNode();
checkGlobalFromGit();
if (process.env[WITHIN]) process.exit();
// The package may have been made by another Node.
if (addonsOnly) precompile();
if (addonsOnly && addonsAreBuilt()) process.exit();
if (forTests) checkOwner();
if (!buildOnly) checkSystem();
const installed = !buildOnly && !addonsOnly && installPackages();
const linked = buildAddons();
const compiled = !addonsOnly && (await compile());
const withTypes = (forPackage || process.argv.includes('--types')) && existsSync(from('node_modules/typescript'));
if (withTypes) await declare(root, from('dist'));
if (installed || linked || compiled) say(`ready after ${((Date.now() - begun) / 1000).toFixed(1)} s`);
