/** Tests how baton reads keepalived's configuration, so that neither direction of a cutover runs a notify script. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { copiesWithoutNotifyScripts } from '../../src/cli/cutover/quiet-start.js';
import { parseCluster } from '../../src/config/parse.js';
import { matcherOfKeepalivedConfig } from '../../src/daemon/hooks/keepalived-handover.js';
import { directoryForTest } from '../kit/scoped-directory.js';

function copiesOf(files: Record<string, string>): Record<string, string> | null {
  const folder = directoryForTest('quiet');
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const copies = copiesWithoutNotifyScripts(join(folder, 'main'), '/copy');
  return copies && Object.fromEntries(copies);
}

test('the copies lack the scripts of a start, and keep everything else in its place', () => {
  const main = 'a {\n notify_master "/up ${X}"\n notify_stop /stop\n @one include *.inc\n}\n';
  expect(copiesOf({ main, 'b.inc': '@one notify /all\nnotify_fifo /f\n', 'a.inc': 'x\n', '.c.inc': 'y' })).toEqual({
    '/copy/keepalived.conf':
      'a {\n\n notify_stop /stop\n @one include /copy/included-1.conf\n @one include /copy/included-2.conf\n}\n',
    '/copy/included-1.conf': 'x\n',
    '/copy/included-2.conf': '\nnotify_fifo /f\n',
  });
});

test.each([
  ['has no notify script', '# notify /all\n'],
  ['closes a block beside a script', 'a {\n notify /all }\n'],
  ['includes a pattern with a parameter', 'notify /all\ninclude $DIR/*\n'],
  ['includes a missing file', 'notify /all\ninclude gone\n'],
  ['includes itself', 'notify /all\ninclude main\n'],
])('a file that %s is not copied', (_, main) => {
  expect(copiesOf({ main })).toBeNull();
});

test.each([
  ['vrrp_instance VI_1 {', true],
  ['vrrp_instance other {\n virtual_ipaddress { 10.77.0.100/24 }', true],
  ['$VIP=FD77:0::100', true],
  ['vrrp_instance VI_10 {\n virtual_ipaddress { 10.77.0.10 110.77.0.100 }', false],
])('keepalived runs the package if its file has %j: %s', (text, expected) => {
  const { packages } = parseCluster(`cluster: shop
key: /key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] } } }
packages:
  VI-1: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }, { address: 'fd77::100', net: public }] }`);
  expect(matcherOfKeepalivedConfig(text)(packages[0]!)).toBe(expected);
});
