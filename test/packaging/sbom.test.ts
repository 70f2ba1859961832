import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { libraryLicense } from '../../packaging/copyright.js';
import { nodeLicenses } from '../../packaging/embedded-node.js';
import { runtimeLibraries, type NpmLockFile } from '../../packaging/libraries.js';
import { sbomText } from '../../packaging/sbom.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const RELEASE = { version: '1.0.0-1', maintainer: '', date: new Date(0) };
const cpesIn = (text: string) =>
  (JSON.parse(text) as { components: { cpe?: string }[] }).components.map((it) => it.cpe);

test('the bill of materials lists each bundled library once, with its package URL and license', () => {
  const libraries = runtimeLibraries(JSON.parse(readFileSync('package-lock.json', 'utf8')) as NpmLockFile);
  const bundled = libraries.map((it) => libraryLicense('.', it));
  const text = sbomText(RELEASE, [...bundled, ...bundled]);
  const { components } = JSON.parse(text) as { components: object[] };
  expect(components).toHaveLength(new Set(bundled.map(({ title }) => title)).size);
  const { version } = libraries.find(({ name }) => name === '@oclif/core')!;
  expect(components).toContainEqual(
    expect.objectContaining({ purl: `pkg:npm/%40oclif/core@${version}`, licenses: [{ expression: 'MIT' }] }),
  );
});

test('Node.js and OpenSSL from conda have a CPE name, and an npm library of the same name has none', () => {
  const bundled = ['pkg:conda/nodejs@24.1.0', 'pkg:conda/openssl@3.5.2', 'pkg:npm/openssl@2.0.0'].map((purl) => {
    const [name = '', version = ''] = purl.split('/')[1]!.split('@');
    return { name, version, purl, license: 'MIT', title: name, terms: '' };
  });
  expect(cpesIn(sbomText(RELEASE, bundled))).toEqual([
    'cpe:2.3:a:nodejs:node.js:24.1.0:*:*:*:*:*:*:*',
    'cpe:2.3:a:openssl:openssl:3.5.2:*:*:*:*:*:*:*',
    undefined,
  ]);
});

test.each([
  { isShared: false, openSsl: ['cpe:2.3:a:openssl:openssl:3.0.15:*:*:*:*:*:*:*'] },
  { isShared: true, openSsl: [] },
])('another Node.js lists its OpenSSL unless it is shared ($isShared)', ({ isShared, openSsl }) => {
  const prefix = directoryForTest('sbom');
  const executable = join(prefix, 'node');
  writeFileSync(join(prefix, 'LICENSE'), 'MIT');
  writeFileSync(executable, `#!/bin/sh\necho '["3.0.15+quic",${isShared}]'\n`, { mode: 0o755 });
  const node = { executable, prefix, version: '20.19.0', isEmbedded: true, isFromDistribution: false };
  expect(cpesIn(sbomText(RELEASE, nodeLicenses(node)))).toEqual([
    'cpe:2.3:a:nodejs:node.js:20.19.0:*:*:*:*:*:*:*',
    ...openSsl,
  ]);
});
