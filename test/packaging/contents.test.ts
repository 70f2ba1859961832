/** What goes into the Debian package, and what it says of itself. `npm run test:deb` builds and installs it. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { changelogText, debianVersion } from '../../packaging/control.js';
import { partOf } from '../../packaging/copyright.js';
import { isLoaded, librariesOf, type Lock } from '../../packaging/libraries.js';
import { demandTools } from '../../packaging/tools.js';

const libraries = librariesOf(JSON.parse(readFileSync('package-lock.json', 'utf8')) as Lock);
const date = new Date('2026-03-04T05:06:07Z');

describe('libraries', () => {
  test('all that baton depends on is there, and no tool of development', () => {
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
  ])('%s goes in: %s', (path, goesIn) => expect(isLoaded(path)).toBe(goesIn));

  test('each states its terms', () => {
    const unstated = libraries.filter(
      (it) => !/permission|common-licenses|redistribution/i.test(partOf('.', it).terms),
    );
    expect(unstated).toEqual([]);
  });

  test('one that states none is refused', () => {
    const root = mkdtempSync(join(tmpdir(), 'baton-terms-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, 'bare'));
    writeFileSync(join(root, 'bare/README.md'), '# bare\n');
    expect(() => partOf(root, { folder: 'bare', name: 'bare', version: '1', license: 'MIT' })).toThrow('no licence');
  });
});

describe('for dpkg', () => {
  test.each([
    ['1.2.0', '1.2.0+20260304050607-1'],
    ['1.2.0-rc.1', '1.2.0~rc.1+20260304050607-1'],
  ])('the version %s is %s', (version, debian) => expect(debianVersion(version, date)).toBe(debian));

  test('the changelog ends as deb-changelog(5) wants it', () => {
    const text = changelogText({ version: '1-1', maintainer: 'A <a@example.org>', date });
    expect(text).toMatch(/\n -- A <a@example.org> {2}Wed, 04 Mar 2026 05:06:07 \+0000\n$/);
  });

  test('a missing tool is named with its package', () => {
    expect(() => demandTools({ 'dpkg-deb': 'dpkg' }, '')).toThrow('dpkg-deb; do: apt-get install dpkg');
  });
});
