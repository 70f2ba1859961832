import { describe, expect, test } from 'vitest';
import { debianControlText } from '../../packaging/control.js';
import { withoutPrefix } from '../../packaging/embedded-node.js';
import { defaultNode, isFitForRelease, selectNode, type TargetNode } from '../../packaging/target-node.js';
import { MINIMUM_VERSIONS } from '../../src/host/platform.js';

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
    ['the distribution has none', embedded('20.1.0'), null, true],
    ["the distribution's is supported", embedded('24.1.0'), system('22.1.0'), false],
    ["the distribution's is past its end of life", embedded('24.1.0'), system('20.1.0'), true],
    ["only the distribution's is available", embedded('20.1.0', true), system('20.1.0'), false],
  ])('whether Node is embedded by default if %s', (_, running, ofSystem, isEmbedded) =>
    expect(defaultNode(running, ofSystem, now).isEmbedded).toBe(isEmbedded),
  );

  test.each([
    ['a supported Node', embedded('24.1.0'), true],
    ['a Node past its end of life', embedded('20.1.0'), false],
    ["a distribution's Node", embedded('24.1.0', true), false],
  ])('whether a release may embed %s', (_, node, isFit) => expect(isFitForRelease(node, now)).toBe(isFit));

  test.each(['/nonexistent', '/bin/true', '/etc'])('--node %s is refused', (path) =>
    expect(() => selectNode(path, () => false)).toThrow('is not a Node.js that runs on this machine'),
  );
});

test("the Debian metadata names the version of Node, and depends on the system's only if none is embedded", () => {
  const control = (node: TargetNode): string =>
    debianControlText({ version: '1-1', maintainer: 'A <a@example.org>', date: now }, node, 'amd64', 'libc6', 1);
  expect(control(embedded('24.1.0'))).toMatch(/^Node-Version: 24\.1\.0$/m);
  expect(control(embedded('24.1.0'))).not.toContain('nodejs');
  expect(control(system('22.1.0'))).toMatch(/^Depends: libc6 \(>= [\d.]+\), nodejs \(>= 22\),/m);
});

test.each([
  ['2.28', '2.31'],
  ['2.34', '2.34'],
])(
  'a Debian package whose binaries need glibc %s depends on %s, and refuses an old nftables or systemd',
  (needs, depends) => {
    const release = { version: '1-1', maintainer: 'A <a@example.org>', date: now };
    expect(
      debianControlText(release, embedded('24.1.0'), 'amd64', `libc6 (>= ${needs}), libgcc-s1 (>= 3.0)`, 1),
    ).toContain(
      `Depends: libc6 (>= ${depends}), libgcc-s1 (>= 3.0), iproute2, iputils-ping, nftables (>= ${MINIMUM_VERSIONS.nftables})\nBreaks: systemd (<< 247)\n`,
    );
  },
);

test("an embedded library no longer reads files from the builder's directory", () => {
  const library = Buffer.from('\0/tmp/env/ssl\0/tmp/env/lib/ossl-modules\0/tmp/envy\0');
  expect(withoutPrefix(library, '/tmp/env').toString()).toBe('\0/etc/////ssl\0/etc/////lib/ossl-modules\0/tmp/envy\0');
});
