import { expect, test } from 'vitest';
import { parseCluster, parseClusterFile } from '../../src/config/parse.js';
import { withoutSecrets } from '../../src/daemon/secrets.js';
import { textWithoutSecrets } from '../../src/daemon/shown-file.js';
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
