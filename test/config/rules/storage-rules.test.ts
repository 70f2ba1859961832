import { expect, test } from 'vitest';
import { parseCluster, parseClusterFile } from '../../src/config/parse.js';
import { withoutSecrets } from '../../src/daemon/secrets.js';
import { textWithoutSecrets } from '../../src/daemon/shown-file.js';
import { programsOf } from '../../src/package/programs.js';
import { agent, storageFile } from './storage-file.js';

const DISK = agent('Filesystem', 'directory: /srv');
const fence = (more: string): string => `fenceAgents: [{ command: [/pdu], ${more} }]`;

test.each([
  [DISK, '', 'quorum: none', 'both start db'],
  [DISK, '', fence(''), 'expected cuts: power, storage or ports'],
  [DISK, '', fence('cuts: storage, action: reboot'), 'expected action: off'],
  [DISK, '', 'fenceAgents: [{ agent: fence_heuristics_ping, cuts: power }]', 'only looks'],
  [DISK, 'onLeaseLoss: reboot', '', 'reboot needs a watchdog'],
  [DISK, '', 'watchdog: {}', 'armed only for packages'],
  ['{ script: /s }', 'exclusive: false, onLeaseLoss: kill', '', 'is for exclusive packages'],
  ['{ script: /s, mountPoint: /srv, warm: true }', '', '', 'storage cannot be warm'],
  [`${DISK}, { script: /s, warm: true }`, '', '', 'put it first'],
  ['{ route: "default via 10.0.0.1; reboot" }', 'exclusive: false', '', 'the words for ip(8)'],
  ['{ route: via 10.0.0.1 table 100 }', 'exclusive: false', '', 'the words for ip(8)'],
  ['{ ocf: { agent: "ocf:..:x" } }', 'exclusive: false', '', 'an OCF agent such as'],
])('refused: %s %s %s', (resources, keys, top, text) => {
  expect(() => parseCluster(storageFile(resources, keys, top))).toThrow(text);
});

test.each([
  [DISK, '', fence('cuts: power'), /^$/],
  [DISK, 'onLeaseLoss: reboot', 'watchdog: {}', /^$/],
  [DISK, '', fence('cuts: ports'), /nothing cuts alpha, beta .* baton node fenced/],
  [DISK, '', fence('cuts: storage, nodes: alpha'), /nothing cuts beta /],
  [DISK, 'exclusive: false', '', /two nodes may use at once/],
  [`${DISK}, { script: /s }`, '', fence('cuts: power'), /^s has no monitor/],
])('warnings: %s %s %s', (resources, keys, top, expected) => {
  const { warnings } = parseClusterFile(storageFile(resources, keys, top), 'c.yaml');
  expect(warnings.flatMap(({ at, text }) => (at.startsWith('packages') ? text : [])).join()).toMatch(expected);
});

test('secrets of agents are neither in recordings nor in the file that is shown', () => {
  const text = storageFile(
    agent('Filesystem', 'directory: /srv, monitor_password: sesame, options: "ro,password=sesame"'),
  );
  const shown = JSON.stringify(withoutSecrets(parseCluster(text))) + textWithoutSecrets(text);
  expect(shown).toContain('/srv');
  expect(shown).not.toContain('sesame');
});

test.each([
  ['/dev/sdb1', true],
  ['-L db', true],
  ['tmpfs', false],
])('two packages that mount %s: refused is %s', (device, isRefused) => {
  const disk = agent('Filesystem', `device: ${device}, directory: /srv`);
  const text = storageFile(disk).replace('packages: {', `packages: { mail: { nodes: [beta], resources: [${disk}] },`);
  if (isRefused) expect(() => parseCluster(text)).toThrow(`the disk ${device} belongs to mail already`);
  else expect(parseCluster(text).packages).toHaveLength(2);
});

test.each([
  ['password: one', 'password: two', true],
  ['options: "ro,password=one"', 'options: "ro,password=two"', true],
  ['url: "https://me:one@host/a"', 'url: "https://me:two@host/a"', true],
  ['options: "ro,password=one"', 'options: "rw,password=one"', false],
  ['url: "https://me:one@host/a"', 'url: "https://me:one@host/b"', false],
  ['secondary_private_ip: 10.0.0.1', 'secondary_private_ip: 10.0.0.2', false],
])('an agent with %s and with %s: the same program is %s', (before, after, isSame) => {
  const [one, other] = [before, after].map(
    (parameters) =>
      programsOf(parseCluster(storageFile(agent('x', parameters), 'exclusive: true')).packages[0]!)[0]!.id,
  );
  expect(one === other).toBe(isSame);
});
