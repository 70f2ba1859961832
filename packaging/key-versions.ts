/**
 * Knows which version of baton introduced each configuration key. A key that key-versions.json does not list belongs to
 * the version in package.json. Regenerating the configuration reference adds it to the file, so that it keeps that
 * version after the next release.
 */

import { readFileSync } from 'node:fs';
import { packageRoot, packageVersion } from '../src/config/version.js';

/** Maps the path of a key to a version. */
export type KeyVersions = Readonly<Record<string, string>>;

export const FIRST_VERSION = '0.1.0';

export function readKeyVersions(): KeyVersions {
  const text = readFileSync(new URL('packaging/key-versions.json', packageRoot()), 'utf8');
  return (JSON.parse(text) as { keys: KeyVersions }).keys;
}

/** A key of a pre-release, such as `1.0.0-rc.1`, belongs to the release that follows. */
export function versionOfKey(path: string, recorded: KeyVersions, current: string = packageVersion()): string {
  return recorded[path] ?? current.replace(/-.*/, '');
}

/** Returns the text of key-versions.json. */
export function keyVersionsText(keys: readonly { path: string; since: string }[]): string {
  const entries = keys.map(({ path, since }): [string, string] => [path, since]);
  return `${JSON.stringify({ format: 1, keys: Object.fromEntries(entries) }, null, 2)}\n`;
}
