import { expect, test } from 'vitest';
import { computeConfigChange } from '../../../src/config/change.js';
import { parseCluster } from '../../../src/config/parse.js';
import { newPrivilegedSettings } from '../../../src/config/privileged-settings.js';
import { textWithoutSecrets } from '../../../src/config/redaction/redacted-config.js';
import { configErrorsWith, TWO_NODE_CONFIG, twoNodeConfigWith, type TextReplacement } from '../two-nodes.js';

const hooks = (text: string): TextReplacement => ['web: { ', `web: { hooks: [${text}], `];
const clusterWith = (text: string) => parseCluster(twoNodeConfigWith([hooks(text)]));
const PLAIN = parseCluster(TWO_NODE_CONFIG);

test('a hook gets its defaults, and an empty list does not change the digest', () => {
  expect(clusterWith('{ on: active, command: /bin/true }').packages[0]!.hooks).toEqual([
    { on: ['active'], command: ['/bin/true'], timeoutMs: 60_000 },
  ]);
  expect(clusterWith('')).toEqual(PLAIN);
});

test.each([
  ['active, standby, fault or stop', 'on: master, command: /bin/true'],
  ['at least one state', 'on: [], command: /bin/true'],
  ['an absolute path', 'on: stop, command: notify.sh'],
  ['a duration from 1s to 1h', 'on: stop, command: /bin/true, timeout: 0s'],
  ['gamma is not a node of package web', 'on: stop, command: /bin/true, nodes: [gamma]'],
  ['such as [INSTANCE, VI_1]', 'on: stop, command: /bin/true, keepalivedArguments: [VI_1]'],
])('a hook is refused: %s', (text, hook) => {
  expect(configErrorsWith([hooks(`{ ${hook} }`)])).toContainEqual(expect.stringContaining(text));
});

test('adding or removing a hook restarts nothing', () => {
  const hooked = clusterWith('{ on: active, command: /bin/true }');
  for (const change of [computeConfigChange(PLAIN, hooked), computeConfigChange(hooked, PLAIN)]) {
    expect(change).toMatchObject({ restarts: false, halts: [], cold: [], barred: [] });
  }
});

test('a hook is a privileged setting, and extending it to a node makes it new there', () => {
  const [onBeta, onBoth] = ['beta', 'alpha, beta'].map((nodes) =>
    clusterWith(`{ on: active, command: /bin/true, user: nobody, nodes: [${nodes}] }`),
  );
  expect(newPrivilegedSettings(onBeta!, [PLAIN], 'alpha').flatMap(({ commands = [] }) => commands)).toEqual([]);
  expect(newPrivilegedSettings(onBoth!, [onBeta!], 'alpha')).toMatchObject([
    { label: 'a hook of package web', commands: [['/bin/true']], user: 'nobody' },
  ]);
  expect(newPrivilegedSettings(onBoth!, [onBeta!], 'beta')).toEqual([]);
});

test('the masked file keeps everything but the arguments, because baton plan parses it', () => {
  const hook =
    '{ on: [active, stop], command: [/bin/x, Hunter2], nodes: [alpha, beta], keepalivedArguments: [GROUP, G] }';
  const [masked] = parseCluster(textWithoutSecrets(twoNodeConfigWith([hooks(hook)]))).packages[0]!.hooks!;
  expect({ ...masked, command: ['/bin/x', 'Hunter2'] }).toEqual(clusterWith(hook).packages[0]!.hooks![0]);
  expect(masked!.command).not.toContain('Hunter2');
});
