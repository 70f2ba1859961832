import { expect, test } from 'vitest';
import { programsInStartOrder } from '../../../src/base/configured/package-programs.js';
import { parseCluster, parseClusterFile } from '../../../src/config/parse.js';
import { textWithoutSecrets } from '../../../src/config/redaction/redacted-config.js';
import { withoutSecrets } from '../../../src/config/redaction/secrets.js';
import { ocfAgentResource, storageConfigText } from '../storage-file.js';

const DISK = ocfAgentResource('Filesystem', 'directory: /srv');
const fence = (more: string): string => `fenceAgents: [{ command: [/pdu], ${more} }]`;
const onVolume = (device: string): string =>
  `${ocfAgentResource('LVM-activate', 'vgname: db')}, ${ocfAgentResource('Filesystem', `device: ${device}`)}`;

test.each([
  [DISK, '', 'quorum: none', 'both nodes would start the exclusive package db'],
  [DISK, '', fence(''), 'add cuts: power, cuts: storage or cuts: ports'],
  [DISK, '', fence('cuts: storage, action: reboot'), 'set action: off'],
  [DISK, '', 'fenceAgents: [{ agent: fence_heuristics_ping, cuts: power }]', 'does not fence the node'],
  [DISK, 'onLeaseLoss: reboot', '', 'reboot needs a watchdog'],
  [DISK, '', 'watchdog: {}', 'used only by packages'],
  ['{ script: /s }', 'exclusive: false, onLeaseLoss: kill', '', 'applies only to exclusive packages'],
  ['{ script: /s, mountPoint: /srv, warm: true }', '', '', 'a storage resource cannot have warm: true'],
  [`${DISK}, { script: /s, warm: true }`, '', '', 'move it to the top'],
  ['{ route: "default via 10.0.0.1; reboot" }', 'exclusive: false', '', 'arguments for ip(8)'],
  ['{ route: via 10.0.0.1 table 100 }', 'exclusive: false', '', 'arguments for ip(8)'],
  [ocfAgentResource('exportfs', 'options: rw,sync'), '', '', 'put a value with a comma in quotes'],
  ['{ ocf: { agent: "ocf:..:x" } }', 'exclusive: false', '', 'an OCF agent such as'],
])('an unsafe or invalid storage configuration is rejected: %s %s %s', (resources, keys, top, text) => {
  expect(() => parseCluster(storageConfigText(resources, keys, top))).toThrow(text);
});

test.each([
  [DISK, '', fence('cuts: power'), /^$/],
  [DISK, 'onLeaseLoss: reboot', 'watchdog: {}', /^$/],
  [DISK, '', fence('cuts: ports'), /no fence agent cuts the power or storage of alpha, beta, .* baton node fenced/],
  [DISK, '', fence('cuts: storage, nodes: alpha'), /no fence agent cuts the power or storage of beta, /],
  [onVolume('/dev/db/data'), '', fence('cuts: power'), /^$/],
  [onVolume('/dev/mapper/secret'), '', fence('cuts: power'), /^$/],
  [onVolume('/dev/vg0/data'), '', fence('cuts: power'), /volume group vg0, but package db activates only db/],
  [DISK, 'exclusive: false', '', /two nodes may use the storage at once/],
  [`${DISK}, { script: /s }`, '', fence('cuts: power'), /^program s has no monitor/],
])(
  'validation warns about a shared storage configuration only if it is risky (case: %s %s %s)',
  (resources, keys, top, expected) => {
    const { warnings } = parseClusterFile(storageConfigText(resources, keys, top), 'c.yaml');
    expect(warnings.flatMap(({ at, text }) => (at.startsWith('packages') ? text : [])).join()).toMatch(expected);
  },
);

test('resource agent secrets are redacted from recordings and from the displayed configuration', () => {
  const text = storageConfigText(
    ocfAgentResource('Filesystem', 'directory: /srv, monitor_password: sesame, options: "ro,password=sesame"'),
  );
  const shown = JSON.stringify(withoutSecrets(parseCluster(text))) + textWithoutSecrets(text);
  expect(shown).toContain('/srv');
  expect(shown).not.toContain('sesame');
});

test.each([
  ['/dev/sdb1', true],
  ['-L db', true],
  ['tmpfs', false],
])('two packages may not mount the same disk (device %s, rejected: %s)', (device, isRefused) => {
  const disk = ocfAgentResource('Filesystem', `device: ${device}, directory: /srv`);
  const text = storageConfigText(disk).replace(
    'packages: {',
    `packages: { mail: { nodes: [beta], resources: [${disk}] },`,
  );
  if (isRefused) expect(() => parseCluster(text)).toThrow(`the disk ${device} already belongs to package mail`);
  else expect(parseCluster(text).packages).toHaveLength(2);
});

test.each([
  ['password: one', 'password: two', true],
  ['options: "ro,password=one"', 'options: "ro,password=two"', true],
  ['url: "https://me:one@host/a"', 'url: "https://me:two@host/a"', true],
  ['options: "ro,password=one"', 'options: "rw,password=one"', false],
  ['url: "https://me:one@host/a"', 'url: "https://me:one@host/b"', false],
  ['secondary_private_ip: 10.0.0.1', 'secondary_private_ip: 10.0.0.2', false],
])(
  'a resource keeps its ID if only a secret in its agent parameters changes (from %s to %s, same ID: %s)',
  (before, after, isSame) => {
    const [one, other] = [before, after].map(
      (parameters) =>
        programsInStartOrder(
          parseCluster(storageConfigText(ocfAgentResource('x', parameters), 'exclusive: true')).packages[0]!,
        )[0]!.id,
    );
    expect(one === other).toBe(isSame);
  },
);

test('R1: a package with programs must declare whether it is exclusive, unless its storage implies that', () => {
  const isExclusive = (resources: string, keys: string) =>
    parseCluster(storageConfigText(resources, keys)).packages[0]!.exclusive;
  expect(() => isExclusive('{ script: /s }', '')).toThrow('needs the exclusive key');
  expect(isExclusive('{ script: /s }', 'exclusive: false')).toBe(false);
  expect(isExclusive(DISK, '')).toBe(true);
});
