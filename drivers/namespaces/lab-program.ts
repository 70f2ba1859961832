/** Compiles the lab's C programs when they are first needed. Each has its sources in the folder of the same name. */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
// eslint-disable-next-line no-restricted-imports -- The compiler writes the file, and several labs may run it at once.
import { mkdir, rename } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/config/version.js';
import { runUnchecked } from './shell.js';

type LabProgram = 'prober' | 'line';

const fromRoot = (path: string): string => fileURLToPath(new URL(path, packageRoot()));

function sourcesOf(name: LabProgram): string[] {
  const folder = fromRoot(`drivers/namespaces/${name}/`);
  return readdirSync(folder).map((file) => folder + file);
}

/** Returns the flags with which all of baton's C code is compiled and linked. */
export function compilerFlags(): { cflags: string[]; ldflags: string[] } {
  const text = readFileSync(fromRoot('binding.gyp'), 'utf8');
  return (JSON.parse(text) as { target_defaults: ReturnType<typeof compilerFlags> }).target_defaults;
}

/** Returns the path of the executable for the current sources. */
export function labProgramPath(name: LabProgram): string {
  const hash = createHash('sha256');
  for (const path of sourcesOf(name).sort()) hash.update(readFileSync(path));
  return fromRoot(`build/${name}-${hash.digest('hex').slice(0, 12)}`);
}

/** Compiles the program unless it is up to date, and returns its path. Throws an Error that says what is missing. */
export async function compileLabProgram(name: LabProgram): Promise<string> {
  const program = labProgramPath(name);
  if (existsSync(program)) return program;
  await mkdir(fromRoot('build'), { recursive: true });
  const unfinished = `${program}.${process.pid}`;
  const sources = sourcesOf(name).filter((path) => path.endsWith('.c'));
  const { cflags, ldflags } = compilerFlags();
  const { code, stderr } = await runUnchecked('cc', [...cflags, ...ldflags, '-pie', '-o', unfinished, ...sources]);
  if (code === 127) throw new Error('running on the kernel needs a C compiler. Run: apt-get install gcc libc6-dev');
  if (code !== 0) throw new Error(`the test program "${name}" could not be compiled:\n${stderr}`);
  await rename(unfinished, program);
  return program;
}
