#!/usr/bin/env node
/**
 * Prepares a fresh clone: system tools, npm packages, native addons and compiled TypeScript. The script imports no npm
 * package at the top, because it runs before any is installed. It does only what is missing or out of date.
 *
 *   node bin/setup.mjs                 everything that baton and its demo need
 *   node bin/setup.mjs --tests         the same for `npm test` and `npm run test:slow`, but without apt-get
 *   node bin/setup.mjs --kernel-tests  also the Debian packages that `npm run test:kernel` needs
 *   node bin/setup.mjs --release-tests also those that `npm run test:release` needs
 *   node bin/setup.mjs --build         only compile, even if the output is up to date
 *   node bin/setup.mjs --types         also the client's type declarations and JSON Schemas, which only packaging needs
 *   node bin/setup.mjs --install       only the native addons and V8's code cache; npm runs this on installation
 *   node bin/setup.mjs --prepare       everything that belongs in the npm package; npm runs this before it packs
 *
 * The last two never run apt-get either, because installing an npm package must not change the system.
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
import { installDebianPackages } from './apt.mjs';
import { bundle, precompile } from './bundle.mjs';
import { isNpmClone, recordCommit } from './commit.mjs';
import { writeDeclarations } from './declarations.mjs';
import { exitIfNodeIsTooOld } from './node-version.cjs';
import { writeSchemas } from './schemas.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const forReleaseTests = process.argv.includes('--release-tests');
const forKernelTests = forReleaseTests || process.argv.includes('--kernel-tests');
const forTests = forKernelTests || process.argv.includes('--tests');
const buildOnly = process.argv.includes('--build');
const addonsOnly = process.argv.includes('--install');
const forPackage = process.argv.includes('--prepare');

/** Each table maps a program to the Debian package that provides it. */
const TO_BUILD = { python3: 'python3', make: 'make', 'g++': 'g++' };
const TO_RUN = { ip: 'iproute2', nft: 'nftables', ping: 'iputils-ping' };
/** For `npm run test:kernel`. To add a tool, add one line: setup keeps the services of any package from starting. */
const TO_TEST = {
  ps: 'procps',
  sysctl: 'procps',
  etcd: 'etcd-server',
  etcdctl: 'etcd-client',
  strace: 'strace',
  tshark: 'tshark',
  git: 'git',
  arping: 'iputils-arping',
  fence_dummy: 'fence-agents',
  openssl: 'openssl',
  chromium: 'chromium',
  haproxy: 'haproxy',
  keepalived: 'keepalived',
  lldpd: 'lldpd',
  dnsmasq: 'dnsmasq-base',
  bird: 'bird2',
  vtysh: 'frr',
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
  'prometheus-alertmanager': 'prometheus-alertmanager',
  snmptrapd: 'snmptrapd',
  rsyslogd: 'rsyslog',
  rsync: 'rsync',
  conntrackd: 'conntrackd',
  patroni: 'patroni',
  '/usr/lib/python3/dist-packages/etcd': 'python3-etcd',
  '/usr/lib/python3/dist-packages/yaml': 'python3-yaml',
  sshd: 'openssh-server',
  sudo: 'sudo',
  ifup: 'ifupdown',
  'dbus-daemon': 'dbus',
  'aarch64-linux-gnu-gcc': 'gcc-aarch64-linux-gnu',
  '/usr/aarch64-linux-gnu/include': 'libc6-dev-arm64-cross',
  'qemu-aarch64': 'qemu-user',
  'qemu-system-x86_64': 'qemu-system-x86',
  socat: 'socat',
  nrpe: 'nagios-nrpe-server',
  '/usr/lib/nagios/plugins/check_nrpe': 'nagios-nrpe-plugin',
  spin: 'spin',
  'musl-gcc': 'musl-tools',
  rpmbuild: 'rpm',
  mmdebstrap: 'mmdebstrap',
  'dpkg-shlibdeps': 'dpkg-dev',
  curl: 'curl',
  patchelf: 'patchelf',
  groff: 'groff-base',
  hcloud: 'hcloud-cli',
  '/usr/bin/aws': 'awscli',
  mkdocs: 'mkdocs',
  '/usr/share/doc/mkdocs-material': 'mkdocs-material',
};
const TO_RELEASE = {
  lintian: 'lintian',
  'ansible-playbook': 'ansible-core',
  unbound: 'unbound',
  dig: 'bind9-dnsutils',
  'redis-server': 'redis-server',
  'fail2ban-server': 'fail2ban',
  nmap: 'nmap',
  openvpn: 'openvpn',
  kamailio: 'kamailio',
  rtpengine: 'rtpengine-daemon',
  sipp: 'sip-tester',
  vsftpd: 'vsftpd',
  'wireguard-go': 'wireguard-go',
  wg: 'wireguard-tools',
  freeradius: 'freeradius',
  radclient: 'freeradius-utils',
  'kea-dhcp4': 'kea-dhcp4-server',
  radvd: 'radvd',
  wrk: 'wrk',
  podman: 'podman',
  runc: 'runc',
  '/usr/lib/python3/dist-packages/dotenv': 'python3-dotenv',
  'qemu-system-aarch64': 'qemu-system-arm',
};

/** The tools that this run needs, why it needs them, and what happens without them. */
const NEEDS = [
  { tools: TO_BUILD, purpose: 'to build the native addons' },
  !addonsOnly && {
    tools: TO_RUN,
    purpose: 'to run baton on a real network or in network namespaces',
    without: forTests ? 'Tests on the real kernel will be skipped.' : 'The simulator still works.',
  },
  forKernelTests && {
    tools: TO_TEST,
    purpose: 'for the kernel test suite',
    without: 'The tests that need them will be skipped.',
  },
  forReleaseTests && { tools: TO_RELEASE, purpose: 'for the release tests' },
].filter(Boolean);

const from = (path) => join(root, path);

/** During packing, messages go to stderr, because the stdout of `npm pack` must be just the file name. */
const print = forPackage ? console.error : console.log;

function say(text) {
  print(`setup: ${text}`);
}

function exitWithError(text) {
  console.error(`setup: ${text}`);
  process.exit(1);
}

function hasTool(name) {
  // A package without programs is identified by an absolute path.
  if (name.startsWith('/')) return existsSync(name);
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

/** Runs a program without showing its output, and returns whether it succeeded. */
function runsSilently(program, args) {
  return spawnSync(program, args, { cwd: root, stdio: 'ignore' }).status === 0;
}

// ── system ──────────────────────────────────────────────────────────────────────────────────────────────────────────

function checkPlatform() {
  exitIfNodeIsTooOld();
  if (process.platform !== 'linux') exitWithError(`baton runs only on Linux, but this system is ${process.platform}.`);
}

function missingTools(tools) {
  return Object.keys(tools).filter((tool) => !hasTool(tool));
}

/** The Debian packages that provide the missing tools. */
function packagesFor(tools) {
  return [...new Set(missingTools(tools).map((tool) => tools[tool]))];
}

function checkSystem() {
  const unmet = () => NEEDS.filter(({ tools }) => missingTools(tools).length > 0);
  const mayInstall = !addonsOnly && !forPackage && (forKernelTests || !forTests);
  if (unmet().length > 0 && mayInstall && process.getuid() === 0 && hasTool('apt-get')) {
    say('The following Debian packages are missing and will now be installed with apt-get:');
    for (const { tools, purpose } of unmet()) say(`  ${packagesFor(tools).join(', ')} (${purpose})`);
    installDebianPackages(
      unmet().flatMap(({ tools }) => packagesFor(tools)),
      { run, say },
    );
  }
  for (const { tools, purpose, without } of unmet()) {
    const problem = `These programs are needed ${purpose}, but are missing: ${missingTools(tools).join(', ')}.`;
    const fix = `To install them, run as root: apt-get install ${packagesFor(tools).join(' ')}`;
    if (tools === TO_BUILD && (addonsOnly || !built())) exitWithError(`${problem} ${fix}`);
    say([problem, without, fix].filter(Boolean).join(' '));
  }
}

/** An ordinary user cannot overwrite the files that an earlier run as root created. */
function checkOwner() {
  const folders = ['.', 'build', 'dist', 'node_modules', 'node_modules/.cache', 'node_modules/.vite-temp'].map(from);
  const unwritable = folders.filter((folder) => {
    try {
      accessSync(folder, constants.W_OK);
      return false;
    } catch (error) {
      return error.code !== 'ENOENT';
    }
  });
  if (unwritable.length > 0) {
    exitWithError(
      `This user cannot write to ${unwritable.join(', ')}. To fix that, run: sudo chown -R ${process.getuid()} ${root}`,
    );
  }
}

/**
 * Rejects `npm install -g` of a git URL. In that case npm makes its temporary clone the global package and then deletes
 * it (npm/cli issues 6984 and 8440).
 */
function checkGlobalFromGit() {
  if (process.env.npm_config_global !== 'true' || !isNpmClone(root)) return;
  exitWithError('npm cannot install from git with -g. Run "npm pack" in a clone, then "npm install -g ./baton-*.tgz".');
}

// ── npm packages ────────────────────────────────────────────────────────────────────────────────────────────────────

/**
 * This environment variable is set for `npm ci`, whose last step runs this project's scripts and therefore this program
 * again.
 */
const NESTED_RUN_VARIABLE = 'BATON_SETUP_RUNS';

/** Compares npm's record of the installed packages with the packages that the lock file requires. */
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

/** Selects the headers installed with the running Node, if any. They save a download and are certain to match this Node. */
function nodedir() {
  const prefix = dirname(dirname(realpathSync(process.execPath)));
  if (!existsSync(join(prefix, 'include/node/node.h'))) return {};
  // A Node from conda-forge uses shared libuv and OpenSSL libraries, whose headers are next to its own directory.
  const hasOwnLibraries = prefix !== '/usr' && existsSync(join(prefix, 'include/uv.h'));
  const CPATH = [join(prefix, 'include'), process.env.CPATH].filter(Boolean).join(delimiter);
  return { npm_config_nodedir: prefix, ...(hasOwnLibraries && { CPATH }) };
}

/** Returns the path of npm-cli.js for the npm that started this script, or else for the npm in PATH. */
function npmCli() {
  if (process.env.npm_execpath?.endsWith('npm-cli.js')) return process.env.npm_execpath;
  const npm = (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'npm'))
    .find(existsSync);
  if (!npm) exitWithError('npm was not found in PATH. Install it together with Node.');
  return realpathSync(npm);
}

/**
 * Returns whether npm's cache directory is writable. npm fails without one, and the home directory may be read-only or
 * missing.
 */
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
  // npm installs no dependencies before it packs. Whenever else it runs `prepare`, it has just installed the requested
  // ones.
  if (forPackage && !['pack', 'publish'].includes(process.env.npm_command)) return false;
  if (!packagesAreStale()) return false;
  say('Installing the npm dependencies into node_modules (npm ci) ...');
  const cache = hasCache() ? null : mkdtempSync(join(tmpdir(), 'baton-npm-'));
  const env = { ...nodedir(), ...(cache && { npm_config_cache: cache }), [NESTED_RUN_VARIABLE]: '1' };
  const done = run(process.execPath, [npmCli(), 'ci', '--include=dev', '--no-audit', '--no-fund'], env);
  if (cache) rmSync(cache, { recursive: true, force: true });
  if (!done) exitWithError('npm ci failed. Its output is shown above.');
  return true;
}

// ── what is up to date ──────────────────────────────────────────────────────────────────────────────────────────────

/**
 * Returns a digest of the files' names and contents. Modification times are unreliable for files that were unpacked, or
 * copied with their original times.
 */
function digestOf(paths) {
  const hash = createHash('sha256');
  for (const path of [...paths].sort()) {
    hash
      .update(`${relative(root, path)}\0`)
      .update(readFileSync(path))
      .update('\0');
  }
  return hash.digest('hex');
}

/**
 * Returns whether a build output is up to date. `stamp` is a file next to the output that holds the digest of its
 * inputs.
 */
function stampMatches(stamp, digest) {
  return existsSync(from(stamp)) && readFileSync(from(stamp), 'utf8').startsWith(digest);
}

// ── native addons ───────────────────────────────────────────────────────────────────────────────────────────────────

const SOCKET = 'build/Release/socket.node';
const SOCKET_SOURCES = ['drivers/linux/native', 'drivers/keeper']
  .flatMap((folder) => [...filesBelow(from(folder))])
  .filter((path) => /\.[ch]$/.test(path))
  .concat(from('binding.gyp'));
const KEEPER = 'build/Release/baton-keeper';
const SOCKET_STAMP = 'build/Release/.made-of';

function loads(module) {
  return runsSilently(process.execPath, ['-e', `require(${JSON.stringify(module)})`]);
}

/**
 * Returns whether the addons are up to date and can be loaded. The npm package includes prebuilt ones, which load if
 * the CPU and C library match the build host.
 */
function addonsAreBuilt() {
  // Without arguments, the keeper (the process supervisor) prints its usage and exits with code 2.
  const keeperRuns = spawnSync(from(KEEPER), { stdio: 'ignore' }).status === 2;
  return stampMatches(SOCKET_STAMP, digestOf(SOCKET_SOURCES)) && keeperRuns && loads(`./${SOCKET}`);
}

function buildAddons() {
  if (!existsSync(from('drivers/linux/native/socket.c')) || addonsAreBuilt()) return false;
  say('Building the native addons (node-gyp) ...');
  // Debian installs node-gyp next to npm instead of inside it.
  const places = ['node_modules', '..'].map((it) => join(dirname(dirname(npmCli())), it, 'node-gyp/bin/node-gyp.js'));
  const gyp = places.find(existsSync) ?? places[0];
  if (!run(process.execPath, [gyp, 'rebuild', '--silent'], nodedir())) {
    exitWithError('The native addons failed to build. The compiler output is shown above.');
  }
  writeFileSync(from(SOCKET_STAMP), `${digestOf(SOCKET_SOURCES)}\n`);
  return true;
}

// ── TypeScript ──────────────────────────────────────────────────────────────────────────────────────────────────────

const SOURCES = ['src', 'drivers', 'packaging', 'test'];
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

/** Deletes compiled files whose source is gone, so that neither an import nor oclif can find them. */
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

/** Writes the manifest in which oclif looks up commands. Without it, each invocation loads all commands. */
async function listCommands() {
  rmSync(from(MANIFEST), { force: true });
  const { Plugin } = await import(from('node_modules/@oclif/core/lib/index.js'));
  const plugin = new Plugin({ root, errorOnManifestCreate: true, respectNoCacheDefault: true });
  await plugin.load();
  writeFileSync(from(MANIFEST), JSON.stringify(plugin.manifest));
}

/**
 * Compiles without type checking, which `npm run lint` does. Type checking takes a hundred times as long, and an
 * installation should not wait for it.
 */
async function compile() {
  const inputs = SOURCES.flatMap((folder) => [...filesBelow(from(folder))]).filter(
    (path) => isSource(path) || isAsset(path),
  );
  if (!inputs.some(isSource)) return false;
  inputs.push(...['tsconfig.json', 'package-lock.json', 'bin/setup.mjs', 'bin/bundle.mjs', 'bin/load.cjs'].map(from));
  const complete = existsSync(from(MANIFEST)) && inputs.every((path) => !isSource(path) || existsSync(outputOf(path)));
  // The digest includes the V8 version and the architecture, because a code cache works only where it was created.
  const digest = `${digestOf(inputs)} ${process.versions.v8} ${process.arch}`;
  if (removeStaleOutputs() === 0 && complete && stampMatches(STAMP, digest) && !buildOnly) return false;
  const compiler = from('node_modules/esbuild/lib/main.js');
  if (!existsSync(compiler)) {
    const why = 'TypeScript was not compiled, because the development dependencies are missing. Run: npm run setup';
    if (!forPackage) exitWithError(why);
    say(why);
    return false;
  }
  say('Compiling TypeScript ...');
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
    exitWithError('Compilation failed. The errors are shown above.');
  }
  copyAssets();
  // npm 12 would expand a pattern in `files` into one rule for each source map, and take minutes to apply them.
  writeFileSync(from('dist/.npmignore'), '*.map\n');
  await listCommands();
  writeFileSync(from(STAMP), `${digest}\n`);
  return true;
}

// ── main ────────────────────────────────────────────────────────────────────────────────────────────────────────────

const startedAt = Date.now();
checkPlatform();
checkGlobalFromGit();
if (process.env[NESTED_RUN_VARIABLE]) process.exit();
// The npm package may have been built with another Node version, so the code cache is rebuilt.
if (addonsOnly) precompile();
if (addonsOnly && addonsAreBuilt()) process.exit();
if (forTests) checkOwner();
if (!buildOnly) checkSystem();
const installed = !buildOnly && !addonsOnly && installPackages();
const linked = buildAddons();
const compiled = !addonsOnly && (await compile());
// An installed npm package has no sources, and keeps the commit that it was packed with.
if (!addonsOnly && existsSync(from('tsconfig.json'))) recordCommit(root, linked || compiled);
const withTypes = (forPackage || process.argv.includes('--types')) && existsSync(from('node_modules/typescript'));
if (withTypes) await writeDeclarations(root, from('dist'));
if (withTypes) await writeSchemas(root, from('dist'));
if (installed || linked || compiled) say(`Finished in ${((Date.now() - startedAt) / 1000).toFixed(1)} s.`);
