/** Finds and runs the system tools that are needed to build the package. */

import { spawnSync, type SpawnSyncOptions } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { PackagingError } from './packaging-error.js';

export function hasTool(tool: string, path = process.env['PATH'] ?? ''): boolean {
  return [...path.split(delimiter), '/usr/sbin', '/sbin'].some((folder) => existsSync(join(folder, tool)));
}

/** Throws a `PackagingError` that lists all missing tools. `tools` maps each program to the Debian package that provides it. */
export function requireTools(tools: Readonly<Record<string, string>>, path = process.env['PATH'] ?? ''): void {
  const missing = Object.entries(tools).filter(([tool]) => !hasTool(tool, path));
  if (missing.length === 0) return;
  const hasDnf = hasTool('dnf', path);
  const names = missing.map(([tool, name]) => (hasDnf && tool === 'rpmbuild' ? 'rpm-build' : name));
  const packages = [...new Set(names)].join(' ');
  throw new PackagingError(
    `required tools are missing: ${missing.map(([tool]) => tool).join(', ')}. Run: ${hasDnf ? 'dnf' : 'apt-get'} install ${packages}`,
  );
}

/** Runs a tool and returns its stdout. If it fails, this throws a `PackagingError` with the tool's output. */
export function runTool(program: string, args: readonly string[], options: SpawnSyncOptions = {}): string {
  const { error, status, stdout, stderr } = spawnSync(program, args, {
    maxBuffer: 1 << 26,
    ...options,
    encoding: 'utf8',
  });
  if (status === 0) return stdout;
  throw new PackagingError(`${program} ${args.join(' ')} failed:\n${error?.message ?? (stdout + stderr).trim()}`);
}
