import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { replaceFile, replaceFileSync, type ReplaceOptions } from '../../src/config/replace-file.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

const isRoot = process.getuid!() === 0;
let folder: string;
const at = (name: string): string => join(folder, name);
const read = (name: string): string => fs.readFileSync(at(name), 'utf8');

function attributes(name: string): { mode: number; uid: number; gid: number } {
  const { mode, uid, gid } = fs.lstatSync(at(name));
  return { mode: mode & 0o7777, uid, gid };
}

beforeEach(() => {
  folder = createTempDirectory('replace');
  fs.writeFileSync(at('file'), 'old');
  fs.chmodSync(at('file'), 0o660);
  if (isRoot) fs.chownSync(at('file'), 4241, 4242);
});
afterEach(() => {
  vi.restoreAllMocks();
  removeDirectory(folder);
});

describe.each([
  ['replaceFile', replaceFile, ''],
  ['replaceFileSync', replaceFileSync, 'Sync'],
] as const)('%s', (functionName, implementation, suffix) => {
  const replace = async (name: string, options?: ReplaceOptions) => implementation(at(name), 'new', options);

  /** Runs the function in a process that `wrapper` restricts. */
  function replaceUnder(...wrapper: string[]): void {
    const script = `import('./dist/src/config/replace-file.js').then((it) => it.${functionName}(process.argv[1], 'new'))`;
    execFileSync('env', [...wrapper, process.execPath, '-e', script, at('file')], { stdio: 'pipe' });
  }

  test('follows a chain of links, keeps the attributes, and does not write to the old file', async () => {
    fs.linkSync(at('file'), at('held'));
    fs.symlinkSync('file', at('relative'));
    fs.symlinkSync(at('relative'), at('absolute'));
    await replace('absolute');
    expect([read('file'), read('held')]).toEqual(['new', 'old']);
    expect(attributes('file')).toEqual(attributes('held'));
    expect(fs.readlinkSync(at('absolute'))).toBe(at('relative'));
  });

  test('creates the target of a dangling relative link in a linked directory', async () => {
    fs.mkdirSync(at('a/b'), { recursive: true });
    fs.symlinkSync('a/b', at('etc'));
    fs.symlinkSync('../target', at('etc/link'));
    await replace('etc/link', { mode: 0o664 });
    expect([read('a/target'), attributes('a/target').mode]).toEqual(['new', 0o664]);
  });

  test('refuses a loop of links, a pipe and a missing directory', async () => {
    fs.symlinkSync('loop', at('loop'));
    execFileSync('mkfifo', [at('pipe')]);
    await expect(replace('loop')).rejects.toThrow('ELOOP');
    await expect(replace('pipe')).rejects.toThrow('is not a regular file');
    await expect(replace('none/file')).rejects.toThrow('ENOENT');
  });

  test('with ignoreExisting, writes through no link and makes a private file', async () => {
    for (const name of ['own', 'own.new']) fs.symlinkSync('file', at(name));
    await replace('own', { ignoreExisting: true });
    expect([read('file'), read('own'), attributes('own').mode]).toEqual(['old', 'new', 0o600]);
  });

  test('drops the bits of the mode that are not kept', async () => {
    await replace('file', { keptBits: 0o700 });
    expect(attributes('file').mode).toBe(0o600);
  });

  test('syncs the file and its directory unless the file is volatile', async () => {
    const fsync = vi.spyOn(fs, `fsync${suffix}`);
    await replace('file', { volatile: true });
    expect(fsync).not.toHaveBeenCalled();
    await replace('file');
    expect(fsync).toHaveBeenCalledTimes(2);
  });

  test('leaves only the old file if the write fails halfway', () => {
    expect(() => replaceUnder('prlimit', '--fsize=2')).toThrow('EFBIG');
    expect([fs.readdirSync(folder), read('file')]).toEqual([['file'], 'old']);
  });

  describe.skipIf(!isRoot)('with a file that is a mount point (needs root)', () => {
    const mounted = (more = ':'): string[] => {
      const script = `mount --bind ${folder} ${folder}; mount --bind ${at('file')} ${at('file')}; ${more}; exec "$@"`;
      return ['unshare', '--mount', 'sh', '-ec', script, '-'];
    };

    test.each([
      ['longer', 'much longer', false],
      ['shorter', 'o', false],
      ['in a read-only directory', 'old', true],
    ])('overwrites one that is %s', (_, old, isReadOnly) => {
      fs.writeFileSync(at('file'), old);
      replaceUnder(...mounted(isReadOnly ? `mount -o remount,bind,ro ${folder}` : undefined));
      expect([fs.readdirSync(folder), read('file'), attributes('file').mode]).toEqual([['file'], 'new', 0o660]);
    });

    test('keeps the old content if the file cannot grow', () => {
      fs.writeFileSync(at('file'), 'o');
      const wrapper = mounted(`mount -o remount,bind,ro ${folder}`);
      expect(() => replaceUnder(...wrapper, 'prlimit', '--fsize=2')).toThrow('EFBIG');
      expect(read('file')).toBe('o');
    });

    test('fails if the file is read-only', () => {
      expect(() => replaceUnder(...mounted(`mount -o remount,bind,ro ${at('file')}`))).toThrow('EROFS');
      expect([fs.readdirSync(folder), read('file')]).toEqual([['file'], 'old']);
    });
  });

  test('needs no capability but CAP_CHOWN, which batond.service grants', () => {
    const before = attributes('file');
    replaceUnder(...(isRoot ? ['setpriv', '--bounding-set=-all,+chown', '--inh-caps=-all'] : []));
    expect([read('file'), attributes('file')]).toEqual(['new', before]);
  });
});

test('the temporary file is private until it has the right group', () => {
  const { gid } = attributes('file');
  let seen: unknown;
  vi.spyOn(fs, 'fchmodSync').mockImplementation(() => void (seen = attributes('file.new')));
  replaceFileSync(at('file'), 'secret');
  expect(seen).toMatchObject({ mode: 0o600, gid });
});
