import { expect, test } from 'vitest';
import { labelOnInterface } from '../../../src/base/configured/address-label.js';
import { parseCluster } from '../../../src/config/parse.js';
import { configErrorsWith, TWO_NODE_CONFIG, type TextReplacement } from '../two-nodes.js';

const keys = (text: string): TextReplacement => ['net: public }', `net: public, ${text} }`];

test.each([
  ['eth0:1', 'eth0', 'eth0:1'],
  ['eth0:1', 'eth1', 'eth1:1'],
  ['eth1:a:b', 'ens3', 'ens3:a:b'],
  ['eth0', 'eth1', 'eth1'],
  ['web', 'eth1', 'web'],
  ['lb:web', 'eth1', 'lb:web'],
])('the label %s on %s is %s', (label, nic, expected) => {
  expect(labelOnInterface(parseCluster(TWO_NODE_CONFIG), label, nic)).toBe(expected);
});

test('a label of 15 characters is accepted', () => {
  expect(configErrorsWith([keys("label: 'eth0:1234567890'")])).toEqual([]);
});

test.each<[string, TextReplacement[]]>([
  ['at most 15 ASCII characters', [keys("label: 'eth0:12345678901'")]],
  ['at most 15 ASCII characters', [keys("label: 'eth0 1'")]],
  ['at most 15 ASCII characters', [keys("label: ''")]],
  ['only on IPv4 addresses', [keys('label: web'), ['10.77.0.100', "'fd77::100/64'"]]],
  ['cannot have a label', [keys("label: web, mac: '02:00:5e:00:01:64'")]],
  ['of alpha, this label becomes enp129s0f1:public', [keys("label: 'eth0:public'"), ['[eth1]', '[enp129s0f1]']]],
  ['label applies only to an address', [['resources: [', 'resources: [{ systemd: nginx, label: web }, ']]],
])('a label is rejected with "%s" (case %#)', (text, changes) => {
  expect(configErrorsWith(changes)).toEqual([expect.stringContaining(text)]);
});
