/** Creates and deletes network namespaces, in tests and in plain Node programs. */

import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';

const NAMESPACES = '/run/netns';
const TEST_AND_PID = /^bt-(.+?)-(\d+)(?:-|$)/;

/** Creates a namespace. For a name that begins with `bt-TEST-PID`, it first deletes what killed runs of TEST left. */
export function addNamespace(name: string): void {
  const test = TEST_AND_PID.exec(name)?.[1];
  if (test !== undefined) deleteLeftovers(test);
  execFileSync('ip', ['netns', 'add', name], { stdio: 'pipe' });
}

/** Deletes a namespace if it exists. Its processes keep running. */
export function deleteNamespace(name: string): void {
  try {
    execFileSync('ip', ['netns', 'del', name], { stdio: 'pipe' });
  } catch (error) {
    if (existsSync(`${NAMESPACES}/${name}`)) throw error;
  }
}

function deleteLeftovers(test: string): void {
  for (const name of existsSync(NAMESPACES) ? readdirSync(NAMESPACES) : []) {
    const match = TEST_AND_PID.exec(name);
    if (match?.[1] === test && !existsSync(`/proc/${match[2]!}`)) deleteNamespace(name);
  }
}
