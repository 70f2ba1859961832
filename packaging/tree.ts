/** The files of a package while it is put together. Their modes depend neither on the umask nor on where they came from. */
import { chmodSync, copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';

export const PROGRAM_MODE = 0o755;
const PLAIN_MODE = 0o644;

export class Tree {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /** `path`, here and below: as on the target, without the leading slash. */
  at(path: string): string {
    return join(this.folder, path);
  }

  write(path: string, content: string | Buffer, mode = PLAIN_MODE): void {
    writeFileSync(this.#prepared(path), content);
    chmodSync(this.at(path), mode);
  }

  copy(source: string, path: string, mode = PLAIN_MODE): void {
    copyFileSync(source, this.#prepared(path));
    chmodSync(this.at(path), mode);
  }

  /** As `path.gz`, at the level that Debian's policy asks for. */
  compress(path: string, content: string | Buffer): void {
    this.write(`${path}.gz`, gzipSync(content, { level: 9 }));
  }

  link(target: string, path: string): void {
    symlinkSync(target, this.#prepared(path));
  }

  read(path: string): Buffer {
    return readFileSync(this.at(path));
  }

  #prepared(path: string): string {
    mkdirSync(dirname(this.at(path)), { recursive: true });
    for (let above = dirname(path); above !== '.'; above = dirname(above)) chmodSync(this.at(above), PROGRAM_MODE);
    chmodSync(this.folder, PROGRAM_MODE);
    return this.at(path);
  }
}

/** Paths from that folder, sorted. */
export function filesBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();
}
