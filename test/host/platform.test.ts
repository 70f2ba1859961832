import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findOutdatedComponents, MINIMUM_VERSIONS } from '../../src/host/platform.js';

const UBUNTU_22 = {
  Linux: '5.15.0-91-generic',
  nftables: 'nftables v1.0.2 (Lester Gooch)\n',
  systemd: 'systemd 249 (249.11-0ubuntu3.12)\n+PAM +AUDIT\n',
  glibc: 'glibc 2.35\n',
};

test.each([
  ['Ubuntu 22.04', {}, []],
  ['the minimum versions', MINIMUM_VERSIONS, []],
  ['a kernel with a small minor version', { Linux: '6.1.0-18-amd64' }, []],
  ['a container with musl and without nft or systemd', { nftables: '', systemd: '', glibc: '' }, []],
  ['Linux 5.9', { Linux: '5.9.16' }, ['Linux 5.9.16']],
  [
    'RHEL 8',
    {
      Linux: '4.18.0-553.el8_10.x86_64',
      nftables: 'nftables v0.9.3 (Topsy)',
      systemd: 'systemd 239 (239-82.el8)',
      glibc: 'glibc 2.28',
    },
    ['Linux 4.18.0', 'nftables 0.9.3', 'systemd 239', 'glibc 2.28'],
  ],
])('the outdated components of %s', (_, reported, outdated) => {
  const found = findOutdatedComponents({ ...UBUNTU_22, ...reported });
  expect(found.map(({ text }) => /has (.*?),/.exec(text)![1])).toEqual(outdated);
});

test('the manual states the minimum versions', () => {
  const page = readFileSync('docs/deploying/platforms.md', 'utf8');
  for (const [name, version] of Object.entries(MINIMUM_VERSIONS)) expect(page).toContain(`${name} ${version}`);
});
