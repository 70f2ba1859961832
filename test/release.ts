/** The released baton, built once from this repository's history into `node_modules/.cache`, with the packages of today. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { packageRoot } from '../src/version.js';

/** The commit of 0.1.0. */
const RELEASE = '585105b';
const ROOT = fileURLToPath(packageRoot());
const HOME = join(ROOT, `node_modules/.cache/baton-${RELEASE}`);

/** Null: it can be built. */
export function releaseRefusal(): string | null {
  const { status } = spawnSync('git', ['cat-file', '-e', `${RELEASE}^{commit}`], { cwd: ROOT });
  return status === 0 ? null : `(needs commit ${RELEASE}: git fetch --unshallow)`;
}

/** Returns the path of its `baton`. */
export function buildRelease(): string {
  const program = join(HOME, 'bin/baton.js');
  if (existsSync(join(HOME, 'built'))) return program;
  rmSync(HOME, { recursive: true, force: true });
  mkdirSync(HOME, { recursive: true });
  const parts = ['bin', 'src', 'drivers', 'binding.gyp', 'package.json', 'tsconfig.json'];
  const input = execFileSync('git', ['archive', RELEASE, ...parts], { cwd: ROOT, maxBuffer: 1 << 26 });
  execFileSync('tar', ['-x'], { cwd: HOME, input });
  const sources = readdirSync(HOME, { recursive: true, encoding: 'utf8' }).filter((it) => /(?<!\.d)\.ts$/.test(it));
  const layout = { absWorkingDir: HOME, outdir: 'dist', outbase: '.' };
  buildSync({ ...layout, entryPoints: sources.map((it) => `./${it}`), format: 'esm', tsconfig: 'tsconfig.json' });
  cpSync(join(HOME, 'src/config/reference.yaml'), join(HOME, 'dist/src/config/reference.yaml'));
  const addon = readdirSync(join(HOME, 'drivers/linux')).filter((it) => it.endsWith('.c'));
  const headers = join(dirname(dirname(realpathSync(process.execPath))), 'include/node');
  mkdirSync(join(HOME, 'build/Release'), { recursive: true });
  const words = ['-shared', '-fPIC', `-I${headers}`, '-o', join(HOME, 'build/Release/socket.node'), ...addon];
  execFileSync('gcc', words, { cwd: join(HOME, 'drivers/linux') });
  writeFileSync(join(HOME, 'built'), '');
  return program;
}
