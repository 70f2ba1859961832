import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { debianControlText } from '../../packaging/control.js';
import { withoutPrefix } from '../../packaging/embedded-node.js';
import { selectArm64Node, selectNode, whyNotEmbeddable } from '../../packaging/node-choice.js';
import type { TargetNode } from '../../packaging/target-node.js';
import { MINIMUM_VERSIONS } from '../../src/host/platform.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const now = new Date('2026-12-01');
const embedded = (version: string, isFromDistribution = false): TargetNode => ({
  executable: '/opt/node/bin/node',
  prefix: '/opt/node',
  version,
  isEmbedded: true,
  isFromDistribution,
});
const system = (version: string): TargetNode => ({ ...embedded(version, true), isEmbedded: false });

describe("the choice of the package's Node", () => {
  test.each([
    { files: ['LICENSE', 'include/node/node.h'], obstacle: null },
    { files: ['include/node/node.h'], obstacle: 'its license file is missing' },
    { files: ['LICENSE'], obstacle: 'its headers are missing' },
  ])('the obstacle to embedding a Node with $files is: $obstacle', ({ files, obstacle }) => {
    const prefix = directoryForTest('node');
    for (const path of files.map((file) => join(prefix, file))) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, '');
    }
    expect(whyNotEmbeddable({ ...embedded('26.1.0'), prefix, executable: '/bin/true' })).toBe(obstacle);
  });

  test("a distribution's Node is never embedded", () =>
    expect(whyNotEmbeddable(embedded('26.1.0', true))).toContain('other files of this distribution'));

  test.each([
    [undefined, 'the arm64 package contains Node.js'],
    ['system', 'the arm64 package contains Node.js'],
    ['/etc', '/etc/bin/node does not exist'],
    ['/etc/passwd', 'is not a program for arm64'],
  ])('a cross build refuses --node %s', (path, message) => expect(() => selectArm64Node(path)).toThrow(message));

  test.each(['/nonexistent', '/bin/true', '/etc'])('--node %s is refused', (path) =>
    expect(() => selectNode(path)).toThrow('is not a Node.js that runs on this machine'),
  );
});

test("the Debian metadata names the version of Node, and depends on the system's only if none is embedded", () => {
  const control = (node: TargetNode): string =>
    debianControlText({ version: '1-1', maintainer: 'A <a@example.org>', date: now }, node, 'amd64', 'libc6', 1);
  expect(control(embedded('26.1.0'))).toMatch(/^Node-Version: 26\.1\.0$/m);
  expect(control(embedded('26.1.0'))).not.toContain('nodejs');
  expect(control(system('26.1.0'))).toMatch(/^Depends: libc6 \(>= [\d.]+\), nodejs \(>= 26\),/m);
});

test.each([
  ['2.28', '2.31'],
  ['2.34', '2.34'],
])(
  'a Debian package whose binaries need glibc %s depends on %s, and refuses an old nftables or systemd',
  (needs, depends) => {
    const release = { version: '1-1', maintainer: 'A <a@example.org>', date: now };
    expect(
      debianControlText(release, embedded('26.1.0'), 'amd64', `libc6 (>= ${needs}), libgcc-s1 (>= 3.0)`, 1),
    ).toContain(
      `Depends: libc6 (>= ${depends}), libgcc-s1 (>= 3.0), iproute2, iputils-ping, nftables (>= ${MINIMUM_VERSIONS.nftables})\nBreaks: systemd (<< 247)\n`,
    );
  },
);

test("an embedded library no longer reads files from the builder's directory", () => {
  const library = Buffer.from('\0/tmp/env/ssl\0/tmp/env/lib/ossl-modules\0/tmp/envy\0');
  expect(withoutPrefix(library, '/tmp/env').toString()).toBe('\0/etc/////ssl\0/etc/////lib/ossl-modules\0/tmp/envy\0');
});
