/**
 * The staging directory in which the package's files are assembled. Their modes do not depend on the umask or on the
 * source files.
 */

import { chmodSync, copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';

export const EXECUTABLE_MODE = 0o755;
export const PLAIN_MODE = 0o644;

export class PackageTree {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /**
   * Returns a file's location in the staging directory. In all methods, `path` is the path on the target system without
   * the leading slash.
   */
  resolve(path: string): string {
    return join(this.folder, path);
  }

  write(path: string, content: string | Buffer, mode = PLAIN_MODE): void {
    writeFileSync(this.#prepared(path), content);
    chmodSync(this.resolve(path), mode);
  }

  copy(source: string, path: string, mode = PLAIN_MODE): void {
    copyFileSync(source, this.#prepared(path));
    chmodSync(this.resolve(path), mode);
  }

  /** Writes the content as `path.gz`, at the compression level that Debian policy requires. */
  compress(path: string, content: string | Buffer): void {
    this.write(`${path}.gz`, gzipSync(content, { level: 9 }));
  }

  link(target: string, path: string): void {
    symlinkSync(target, this.#prepared(path));
  }

  read(path: string): Buffer {
    return readFileSync(this.resolve(path));
  }

  #prepared(path: string): string {
    mkdirSync(dirname(this.resolve(path)), { recursive: true });
    for (let above = dirname(path); above !== '.'; above = dirname(above)) {
      chmodSync(this.resolve(above), EXECUTABLE_MODE);
    }
    chmodSync(this.folder, EXECUTABLE_MODE);
    return this.resolve(path);
  }
}

/** Returns the sorted relative paths of all files under the directory. Unlike a recursive `readdirSync`, it follows no symbolic link. */
export function listFilesRecursively(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) => {
      if (!entry.isDirectory()) return entry.isFile() ? entry.name : [];
      return listFilesRecursively(join(folder, entry.name)).map((path) => join(entry.name, path));
    })
    .sort();
}
