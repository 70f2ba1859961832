/** Reads Apache's configuration as its OCF agent does, which derives its default status URL from the first `Listen` directive. */

import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { listDirectoryOrEmpty, readFileOrNull } from '../host-files.js';

/** The agent uses the first of these files that exists. */
const DEFAULT_FILES = ['/etc/apache2/httpd.conf', '/etc/apache2/apache2.conf', '/etc/httpd/conf/httpd.conf'];

/** Returns the argument of the first `Listen` directive, such as `10.77.0.100:80`, or null if none can be read. */
export function findFirstListen(configFile = DEFAULT_FILES.find((path) => existsSync(path))): string | null {
  if (configFile === undefined) return null;
  let serverRoot = dirname(configFile);
  const visited = new Set<string>();
  const search = (file: string): string | null => {
    if (visited.has(file)) return null;
    visited.add(file);
    for (const line of (readFileOrNull(file) ?? '').split('\n')) {
      const [word = '', argument = ''] = line.replaceAll('"', '').trim().split(/\s+/);
      const directive = word.toLowerCase();
      if (directive === 'listen') return argument;
      if (directive === 'serverroot') serverRoot = argument;
      if (directive !== 'include' && directive !== 'includeoptional') continue;
      for (const included of includedFiles(resolve(serverRoot, argument))) {
        const found = search(included);
        if (found !== null) return found;
      }
    }
    return null;
  };
  return search(configFile);
}

/** `path` is a file, a directory, or a pattern with `*` in its last part. */
function includedFiles(path: string): string[] {
  const isDirectory = existsSync(path) && statSync(path).isDirectory();
  const [folder, pattern] = isDirectory ? [path, '*'] : [dirname(path), basename(path)];
  if (!pattern.includes('*')) return [path];
  const parts = pattern.split('*').map((part) => RegExp.escape(part));
  const matcher = new RegExp(`^${parts.join('.*')}$`);
  return listDirectoryOrEmpty(folder)
    .filter((name) => matcher.test(name))
    .sort()
    .map((name) => join(folder, name));
}
