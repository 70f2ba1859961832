/**
 * Installs the last commit as users would: globally from the tarball that `npm pack` builds in a fresh clone, and
 * directly from git into a folder.
 */

import { execFile, spawn } from 'node:child_process';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, expect, test, type TestContext } from 'vitest';
import { asRoot, Namespace } from '../drivers/linux/inside.js';
import { createTempDirectory } from '../kit/directory.js';
import { directoryForSuite } from '../kit/scoped-directory.js';

const folder = directoryForSuite('install');
const clone = join(folder, 'clone');
/** The timeout allows for npm's downloads and for compiling two native packages. */
const TIMEOUT_MS = 600_000;
/** The limit for the installed size with dependencies: the current `du` result plus a quarter. */
const SIZE_MAX_MB = 88;

const run = promisify(execFile);

/** Runs npm, and skips the test if no registry is reachable. */
async function npm(context: TestContext, cwd: string, ...args: string[]): Promise<void> {
  await mkdir(cwd, { recursive: true });
  const settings = { loglevel: 'warn', prefer_offline: 'true', fetch_retries: '1', prefix: join(folder, 'global') };
  const env = { ...process.env, NODE_ENV: '' };
  for (const [name, value] of Object.entries(settings)) Object.assign(env, { [`npm_config_${name}`]: value });
  try {
    await run('npm', args, {
      cwd,
      env: { ...env, NODE_EXTRA_CA_CERTS: process.env['BATON_DOWNLOAD_CA_CERTS'] },
      maxBuffer: 1 << 26,
    });
  } catch (error) {
    const { stderr, message } = error as Error & { stderr?: string };
    const unreachable = /\b(?:ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|E?TIMEDOUT|ENETUNREACH|ENOTCACHED)\b/.exec(
      stderr ?? '',
    );
    if (unreachable) context.skip(`npm reaches no registry: ${unreachable[0]}`);
    throw new Error(`npm ${args.join(' ')}: ${message}`);
  }
}

async function worksAtOnce(baton: string, home: string): Promise<void> {
  const env = { ...process.env, NODE_ENV: '' };
  const commit = (await run('git', ['rev-parse', 'HEAD'], { cwd: clone })).stdout.slice(0, 12);
  expect((await run(baton, ['--version'], { env })).stdout).toContain(` commit-${commit}\n`);
  expect((await run(baton, ['check', join(home, 'docs/samples/cured.yaml')], { env })).stdout).toMatch(/^valid /);
  expect((await run(baton, ['demo', '--simulator'], { env })).stdout).toMatch(/\npassed demo on simulator/);
  if (asRoot) await servesInside(baton, env);
}

/** Checks that the daemon runs on an interface in a network namespace. */
async function servesInside(baton: string, env: NodeJS.ProcessEnv): Promise<void> {
  const namespace = new Namespace('install', 'alpha');
  try {
    namespace.ip('link add eth0 type veth peer name eth1');
    for (const nic of ['eth0', 'eth1']) namespace.ip(`link set ${nic} up`);
    await serves(baton, namespace, env);
  } finally {
    namespace.remove();
  }
}

async function serves(baton: string, namespace: Namespace, env: NodeJS.ProcessEnv): Promise<void> {
  const at = createTempDirectory('alpha', folder);
  const places = { BATON_CONFIG: join(at, 'cluster.yaml'), BATON_RUN_DIR: join(at, 'run'), BATON_STATE_DIR: at };
  const inside = ['netns', 'exec', namespace.name, baton];
  const options = { env: { ...env, ...places } };
  const nodes = '{ alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }';
  writeFileSync(places.BATON_CONFIG, `{ cluster: lone, key: ${at}/key, nets: { public: {} }, nodes: ${nodes} }\n`);
  await run('ip', [...inside, 'keygen'], options);
  const daemon = spawn('ip', [...inside, 'daemon', '--node', 'alpha'], { ...options, stdio: 'ignore' });
  const ended = new Promise((resolve) => daemon.on('close', resolve));
  try {
    while (!existsSync(join(places.BATON_RUN_DIR, 'control.sock')) && daemon.exitCode === null) await sleep(100);
    expect((await run('ip', [...inside, 'status'], options)).stdout).toMatch(/^alpha +online +eth0 up/m);
  } finally {
    daemon.kill('SIGTERM');
    await ended;
  }
}

async function isLean(home: string, packages: string): Promise<void> {
  expect(readdirSync(join(home, 'dist')).sort()).toEqual([
    'bundles',
    'commit.json',
    'drivers',
    'schemas',
    'shared',
    'src',
  ]);
  expect(readdirSync(join(home, 'dist/src/client'))).toEqual(expect.arrayContaining(['index.js', 'index.d.ts']));
  expect(readdirSync(join(home, 'docs'))).toEqual(expect.arrayContaining(['batond.service', 'baton-gate.service']));
  for (const place of [packages, join(home, 'node_modules')]) expect(existsSync(join(place, 'typescript'))).toBe(false);
  expect(Number.parseInt((await run('du', ['-sm', packages])).stdout, 10)).toBeLessThan(SIZE_MAX_MB);
}

beforeAll(async () => {
  await run('git', ['clone', '--quiet', fileURLToPath(new URL('../..', import.meta.url)), clone]);
});

const WITHIN = { timeout: TIMEOUT_MS };

test('the tarball from npm pack in a fresh clone installs globally and works', WITHIN, async (context) => {
  await npm(context, clone, 'pack', '--pack-destination', folder);
  const file = readdirSync(folder).find((name) => name.endsWith('.tgz'))!;
  await npm(context, folder, 'install', '--global', join(folder, file));
  const packages = join(folder, 'global/lib/node_modules');
  await isLean(join(packages, 'baton'), packages);
  await worksAtOnce(join(folder, 'global/bin/baton'), join(packages, 'baton'));
});

test(
  'npm install from git into a folder gives a working baton command',
  { ...WITHIN, tags: 'release' },
  async (context) => {
    const packages = join(folder, 'project/node_modules');
    await npm(context, join(folder, 'project'), 'install', `git+file://${clone}`);
    await isLean(join(packages, 'baton'), packages);
    await worksAtOnce(join(packages, '.bin/baton'), join(packages, 'baton'));
  },
);

test(
  'npm install -g from git, which npm cannot do, fails with instructions to use npm pack',
  { ...WITHIN, tags: 'release' },
  async (context) => {
    await expect(npm(context, folder, 'install', '--global', `git+file://${clone}`)).rejects.toThrow(/Run "npm pack/);
  },
);
