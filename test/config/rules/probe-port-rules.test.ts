import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { configErrorsWith, twoNodeConfigWith, type TextReplacement } from '../two-nodes.js';

const keys = (text: string): TextReplacement => ['web: { ', `web: { ${text}, `];
const SECOND_PACKAGE: TextReplacement = [
  'packages:\n',
  'packages:\n  db: { probePort: 62000, nodes: [alpha, beta], resources: [{ address: 10.77.0.101, net: public }] }\n',
];

test.each([1024, 65_535])('probePort accepts %i', (port) => {
  expect(parseCluster(twoNodeConfigWith([keys(`probePort: ${port}`)])).packages[0]).toMatchObject({ probePort: port });
});

test.each<[string, TextReplacement[]]>([
  ['1024', [keys('probePort: 1023')]],
  ['65535', [keys('probePort: 65536')]],
  ['is already the probe port of package', [keys('probePort: 62000'), SECOND_PACKAGE]],
  ['baton already uses port 7789', [keys('probePort: 7789')]],
  ['baton already uses port 7780', [keys('probePort: 7780'), ['packages:\n', 'console: {}\npackages:\n']]],
  [
    'needs a virtual IP',
    [keys('probePort: 62000, exclusive: false'), ['address: 10.77.0.100, net: public', 'systemd: nginx']],
  ],
])('a probe port is refused: %s', (text, changes) => {
  expect(configErrorsWith(changes)).toEqual([expect.stringContaining(text)]);
});
