import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { libraryLicense } from '../../packaging/copyright.js';
import { runtimeLibraries, type NpmLockFile } from '../../packaging/libraries.js';
import { sbomText } from '../../packaging/sbom.js';

test('the bill of materials lists each bundled library once, with its package URL and license', () => {
  const libraries = runtimeLibraries(JSON.parse(readFileSync('package-lock.json', 'utf8')) as NpmLockFile);
  const bundled = libraries.map((it) => libraryLicense('.', it));
  const text = sbomText({ version: '1.0.0-1', maintainer: '', date: new Date(0) }, [...bundled, ...bundled]);
  const { components } = JSON.parse(text) as { components: object[] };
  expect(components).toHaveLength(new Set(bundled.map(({ title }) => title)).size);
  const { version } = libraries.find(({ name }) => name === '@oclif/core')!;
  expect(components).toContainEqual(
    expect.objectContaining({ purl: `pkg:npm/%40oclif/core@${version}`, licenses: [{ expression: 'MIT' }] }),
  );
});
