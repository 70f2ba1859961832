/** The programs of the system that a package is built with. */
import { spawnSync, type SpawnSyncOptions } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { Refusal } from './refusal.js';

/** `tools`: program → the Debian package that has it. Throws a Refusal that names all that are missing. */
export function demandTools(tools: Readonly<Record<string, string>>, path = process.env['PATH'] ?? ''): void {
  const folders = [...path.split(delimiter), '/usr/sbin', '/sbin'];
  const missing = Object.entries(tools).filter(([tool]) => !folders.some((folder) => existsSync(join(folder, tool))));
  if (missing.length === 0) return;
  const packages = [...new Set(missing.map(([, name]) => name))].join(' ');
  throw new Refusal(`not on this system: ${missing.map(([tool]) => tool).join(', ')}; do: apt-get install ${packages}`);
}

/** Returns what it prints. Throws a Refusal with its own words if it fails. */
export function runTool(program: string, words: readonly string[], options: SpawnSyncOptions = {}): string {
  const { error, status, stdout, stderr } = spawnSync(program, words, {
    maxBuffer: 1 << 26,
    ...options,
    encoding: 'utf8',
  });
  if (status === 0) return stdout;
  throw new Refusal(`${program} ${words.join(' ')} failed:\n${error?.message ?? (stdout + stderr).trim()}`);
}
