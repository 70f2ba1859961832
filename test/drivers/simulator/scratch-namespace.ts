/** Creates a network namespace for one test file and process, and removes the namespaces that killed runs left behind. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

/** Returns the namespace name for this process, such as `bt-facts-4711`. */
export function scratchNamespaceName(kind: string): string {
  return `bt-${kind}-${process.pid}`;
}

export function removeScratchNamespace(kind: string): void {
  spawnSync('ip', ['netns', 'delete', scratchNamespaceName(kind)]);
}

/** Recreates this process's namespace, and removes namespaces of the same kind whose process has exited. */
export function createScratchNamespace(kind: string): void {
  const shown = execFileSync('ip', ['netns', 'list'], { encoding: 'utf8' });
  for (const [name, pid] of shown.matchAll(new RegExp(`^bt-${kind}-(\\d+)`, 'gm')))
    if (!existsSync(`/proc/${pid!}`)) spawnSync('ip', ['netns', 'delete', name]);
  removeScratchNamespace(kind);
  execFileSync('ip', ['netns', 'add', scratchNamespaceName(kind)]);
}
