/** Reads the file of `NAME=value` lines that holds a provider's credentials. No error message quotes its content. */

import { readFileSync, statSync } from 'node:fs';

const OPEN_TO_OTHERS = 0o077;

/** Throws if the file cannot be read, is malformed, or is accessible to a user other than root. */
export function readEnvironmentFile(path: string): Record<string, string> {
  const stats = statSync(path);
  if (!stats.isFile()) throw new Error(`${path} is not a regular file`);
  if (stats.uid !== 0 || (stats.mode & OPEN_TO_OTHERS) !== 0) {
    throw new Error(`${path} holds credentials, so root must own it and its mode must be 600`);
  }
  const variables: Record<string, string> = {};
  for (const [i, line] of readFileSync(path, 'utf8').split('\n').entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const match = /^(?:export\s+)?([A-Za-z_]\w*)=(["']?)(.*)\2$/.exec(line.trim());
    if (match === null) throw new Error(`line ${i + 1} of ${path} does not have the form NAME=value`);
    variables[match[1]!] = match[3]!;
  }
  return variables;
}
