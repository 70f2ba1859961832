import { expect, test } from 'vitest';
import { computeConfigChange } from '../../../src/config/change.js';
import { parseCluster } from '../../../src/config/parse.js';
import { newPrivilegedSettings } from '../../../src/config/privileged-settings.js';
import {
  configErrorsWith,
  configWarningsWith,
  TWO_NODE_CONFIG,
  twoNodeConfigWith,
  type TextReplacement,
} from '../two-nodes.js';

const keys = (text: string): TextReplacement => ['web: { ', `web: { ${text}, `];
const PROGRAM: TextReplacement = ['resources: [', 'resources: [{ systemd: nginx }, '];
const addPackage = (text: string): TextReplacement => [
  'packages:\n',
  `packages:\n  db: { ${text}nodes: [alpha, beta], resources: [{ address: 10.77.0.101, net: public }] }\n`,
];
const NO_RELAY: TextReplacement = ['heartbeat: public', 'heartbeat: public, relay: false'];
const ALL_KEYS = keys('drain: 30s, onDrain: /bin/true, resetConnections: false');

test('drain, onDrain and resetConnections are parsed, and the default does not change the digest', () => {
  const [web] = parseCluster(twoNodeConfigWith([ALL_KEYS])).packages;
  expect(web).toMatchObject({ drainMs: 30_000, onDrain: ['/bin/true'], resetConnections: false });
  expect(parseCluster(twoNodeConfigWith([keys('resetConnections: true')]))).toEqual(parseCluster(TWO_NODE_CONFIG));
});

test.each<[string, TextReplacement[]]>([
  ['the shortest time', [keys('drain: 1s')]],
  ['the longest time', [keys('drain: 1h')]],
  ['programs that are not exclusive', [keys('drain: 30s, exclusive: false'), PROGRAM]],
])('drain is accepted with %s', (_, changes) => {
  expect(configWarningsWith(changes)).toEqual([]);
});

test.each<[string, TextReplacement[]]>([
  ['expected a duration from 1s to 1h', [keys('drain: 999ms')]],
  ['expected a duration from 1s to 1h', [keys('drain: 61m')]],
  ['expected a duration from 1s to 1h', [keys('drain: true')]],
  ['expected an absolute path', [keys('drain: 30s, onDrain: reload')]],
  ['onDrain runs only when a drain begins', [keys('onDrain: /bin/true')]],
  ['is exclusive, so it cannot be drained', [keys('drain: 30s, exclusive: true'), PROGRAM]],
  ['has none', [keys('drain: 30s, exclusive: false'), ['address: 10.77.0.100, net: public', 'systemd: nginx']]],
])('a drain setting is refused: %s (%#)', (text, changes) => {
  expect(configErrorsWith(changes)).toContainEqual(expect.stringContaining(text));
});

test.each<[string, TextReplacement[]]>([
  ['this cluster has fence: none', [['packages:', 'fence: none\npackages:']]],
  ['network public has relay: false, so a planned move ends the open connections', [NO_RELAY]],
  ['has its own MAC address', [['net: public }', 'net: public, mac: "02:00:5e:00:01:01" }']]],
  ['starts them one by one', [keys('exclusive: false, answers: in-order'), PROGRAM]],
  ['package db depends on package web', [addPackage('dependsOn: web, ')]],
  ['package web depends on package db', [addPackage(''), keys('dependsOn: db')]],
])('a drain that cannot work gets a warning: %s', (text, changes) => {
  const warnings = configWarningsWith([keys('drain: 30s'), ...changes]);
  expect(warnings).toContainEqual(expect.stringMatching(`^packages.web.drain: drain has no effect, because .*${text}`));
});

test('relay: false is accepted without a drain, and adding it restarts nothing', () => {
  expect(configWarningsWith([NO_RELAY])).toEqual([]);
  const [before, after] = [TWO_NODE_CONFIG, twoNodeConfigWith([NO_RELAY])].map((text) => parseCluster(text));
  expect(computeConfigChange(before!, after!)).toMatchObject({ restarts: false, halts: [], cold: [], barred: [] });
});

test('adding the drain keys restarts nothing, and only onDrain is a privileged setting', () => {
  const [before, after] = [TWO_NODE_CONFIG, twoNodeConfigWith([ALL_KEYS])].map((text) => parseCluster(text));
  expect(computeConfigChange(before!, after!)).toMatchObject({ restarts: false, halts: [], cold: [], barred: [] });
  const added = newPrivilegedSettings(after!, [before!], 'alpha');
  expect(new Set(added.map(({ label }) => label))).toEqual(new Set(['the onDrain command of package web']));
  expect(added.flatMap(({ commands = [] }) => commands)).toEqual([['/bin/true']]);
});
