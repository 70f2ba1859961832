/** Tests the contents and metadata of the Debian package. `npm run test:deb` builds and installs it. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { debianChangelogText, debianVersion } from '../../packaging/control.js';
import { libraryLicense } from '../../packaging/copyright.js';
import { isRuntimeFile, runtimeLibraries, type NpmLockFile } from '../../packaging/libraries.js';
import { readScript } from '../../packaging/package.js';
import { requireTools } from '../../packaging/tools.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const libraries = runtimeLibraries(JSON.parse(readFileSync('package-lock.json', 'utf8')) as NpmLockFile);
const date = new Date('2026-03-04T05:06:07Z');

describe('bundled libraries', () => {
  test('the Debian package bundles all runtime dependencies and no development dependencies', () => {
    const wanted = JSON.parse(readFileSync('package.json', 'utf8')) as Record<string, object>;
    const names = libraries.map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining([...Object.keys(wanted['dependencies']!), 'raw-socket']));
    expect(names.filter((name) => name in wanted['devDependencies']!)).toEqual([]);
  });

  test.each([
    ['package.json', true],
    ['dist/doc/Document.js', true],
    ['build/Release/raw.node', true],
    ['build/Release/obj.target/raw.node', false],
    ['lib/index.d.ts', false],
    ['test/index.js', false],
    ['lib/errors/cli.js', true],
    ['node_modules/other/index.js', false],
  ])('whether the library file %s is included in the Debian package: %s', (path, goesIn) =>
    expect(isRuntimeFile(path)).toBe(goesIn),
  );

  test('every bundled library has license terms', () => {
    const unstated = libraries.filter(
      (it) => !/permission|common-licenses|redistribution/i.test(libraryLicense('.', it).terms),
    );
    expect(unstated).toEqual([]);
  });

  test('a library without license text is rejected', () => {
    const root = directoryForTest('terms');
    mkdirSync(join(root, 'bare'));
    writeFileSync(join(root, 'bare/README.md'), '# bare\n');
    expect(() => libraryLicense(root, { folder: 'bare', name: 'bare', version: '1', license: 'MIT' })).toThrow(
      'no license',
    );
  });
});

describe('Debian metadata', () => {
  test.each([
    ['1.2.0', '1.2.0+20260304050607-1'],
    ['1.2.0-rc.1', '1.2.0~rc.1+20260304050607-1'],
  ])('the npm version %s becomes the Debian version %s', (version, debian) =>
    expect(debianVersion(version, date)).toBe(debian),
  );

  test('the changelog ends with the trailer line that deb-changelog(5) requires', () => {
    const text = debianChangelogText({ version: '1-1', maintainer: 'A <a@example.org>', date });
    expect(text).toMatch(/\n -- A <a@example.org> {2}Wed, 04 Mar 2026 05:06:07 \+0000\n$/);
  });

  test.each([
    ['4.18.0-553.el8_10.x86_64', 'install', 1],
    ['5.4.0-216-generic', 'upgrade', 1],
    ['5.4.0-216-generic', 'abort-upgrade', 0],
    ['5.10.0-33-amd64', 'install', 0],
    ['6.1.0-18-amd64', 'upgrade', 0],
  ])('on Linux %s, "preinst %s" exits with %d', (release, action, code) => {
    const script = `uname() { echo ${release}; }\n${readScript('.', 'debian/preinst', { home: 'usr/lib/baton' })}`;
    const { status, stderr } = spawnSync('sh', ['-c', script, 'preinst', action], { encoding: 'utf8' });
    expect([status, stderr.includes('needs Linux 5.10')]).toEqual([code, code === 1]);
  });

  test('the error for a missing build tool names the Debian package that provides it', () => {
    expect(() => requireTools({ 'dpkg-deb': 'dpkg' }, '')).toThrow('dpkg-deb. Run: apt-get install dpkg');
  });
});
