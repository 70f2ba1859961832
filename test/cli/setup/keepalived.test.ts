import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseCluster } from '../../src/config/parse.js';
import { readKeepalived } from '../../src/first-file/keepalived-syntax.js';
import { withKeepalived } from '../../src/first-file/keepalived.js';

const folder = mkdtempSync(join(tmpdir(), 'baton-import-'));
afterAll(() => rmSync(folder, { recursive: true }));

const BASE = `# ours
cluster: shop
key: /key
nets: { public: { heartbeat: public }, inner: { heartbeat: private } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 }, inner: { primary: eth1, address: 10.78.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 }, inner: { primary: eth1, address: 10.78.0.2/24 } }
`;

function imported(conf: string) {
  writeFileSync(join(folder, 'k.conf'), conf);
  const cluster = parseCluster(BASE);
  const locate = (program: string) => (program === 'killall' ? '/usr/bin/killall' : program);
  const host = { cluster, self: cluster.nodes[0]!, locate };
  const { text, notes } = withKeepalived(BASE, readKeepalived(join(folder, 'k.conf')), host);
  parseCluster(text);
  const { packages } = parse(text) as { packages: Record<string, object> };
  return { text, packages, notes: notes.map((note) => note.replace(`${folder}/`, '')) };
}

const instance = (more = '', name = 'web', address = '10.77.0.100') =>
  `vrrp_instance ${name} {\n interface eth0\n virtual_router_id 51\n virtual_ipaddress { ${address} }\n ${more}\n}\n`;
const ADDRESS = { address: '10.77.0.100', net: 'public' };
const exec = (start: unknown, stop: unknown) => ({ exec: { start, stop }, deferred: true });

test.each([
  ['state MASTER', { nodes: ['alpha', 'beta'], failback: 'automatic' }],
  ['state BACKUP', { nodes: ['beta', 'alpha'] }],
  ['use_vmac', { resources: [{ ...ADDRESS, mac: '02:00:5e:00:01:33' }] }],
  [
    'virtual_ipaddress_excluded {\n 10.78.0.100/24 dev eth1\n}',
    { resources: [ADDRESS, { address: '10.78.0.100/24', net: 'inner' }] },
  ],
  [
    'virtual_routes { 10.88.0.0/16 gw 10.77.0.254 dev eth0 }\n virtual_rules { from 10.77.0.100 table 7 }',
    { resources: [ADDRESS, { route: '10.88.0.0/16 via 10.77.0.254' }, { rule: 'from 10.77.0.100 table 7' }] },
  ],
  [`notify_master "/up 'two words' #1"`, { resources: [ADDRESS, exec(['/up', 'two words', '#1'], '/bin/true')] }],
  [
    'priority 90\n notify /tell',
    {
      resources: [
        ADDRESS,
        exec(['/tell', 'INSTANCE', 'web', 'MASTER', 90], ['/tell', 'INSTANCE', 'web', 'BACKUP', 90]),
      ],
    },
  ],
])('an instance with %j', (more, expected) => {
  expect(imported(instance(more)).packages['web']).toMatchObject(expected);
});

test('nopreempt leaves a package where it is', () => {
  expect(imported(instance('nopreempt')).packages['web']).not.toHaveProperty('failback');
});

test.each([
  [
    'script "killall -0 haproxy"',
    { command: ['/usr/bin/killall', -0, 'haproxy'], every: '1s', timeout: '1s', fall: 1 },
  ],
  ['script /ok\n interval 5\n fall 3\n rise 2', { command: ['/ok'], every: '5s', timeout: '5s', fall: 3, rise: 2 }],
  ['script "/bin/ps ax | grep x"', { command: ['/bin/sh', '-c', '/bin/ps ax | grep x'] }],
  ['script "exit 0"', { command: ['/bin/sh', '-c', 'exit 0'] }],
])('a tracked %j', (block, check) => {
  const { packages } = imported(`vrrp_script ok\n{\n ${block}\n}\n${instance('track_script { ok }')}`);
  expect(packages['web']).toMatchObject({ checks: [check] });
});

test('a sync group is one package with each check once, also from files that are included', () => {
  mkdirSync(join(folder, 'conf.d'));
  writeFileSync(join(folder, 'conf.d/a.conf'), instance('track_process { lb }', 'A'));
  writeFileSync(join(folder, 'conf.d/b.conf'), instance('track_process { lb }', 'B', '10.77.0.101'));
  writeFileSync(join(folder, 'conf.d/b.conf.old'), '}');
  const group = 'vrrp_sync_group VG_1 { group {\n A\n B\n} }';
  const { packages, text } = imported(`vrrp_track_process lb { process haproxy }\n${group}\ninclude conf.d/*.conf`);
  expect(Object.keys(packages)).toEqual(['VG-1']);
  expect(packages['VG-1']).toMatchObject({ checks: [{ process: 'haproxy' }], resources: [ADDRESS, {}] });
  expect(text).toMatch(/^# ours\n/);
});

test('what has no equivalent is named with its line, and what VRRP needs for itself is not', () => {
  const { notes } = imported(`! a comment
global_defs { router_id a
  notification_email { me@example.net } }
vrrp_script ok { script /ok
  weight -20 }
vrrp_script idle { script /idle }
virtual_server 10.77.0.100 80 { lb_kind DR }
${instance('state MASTER\n authentication { auth_pass sesame }\n track_script { ok }\n dont_track_primary')}`);
  expect(notes.map((note) => note.replace(/(equivalent|left out|none).*/, '$1'))).toEqual([
    'k.conf:3: notification_email has no equivalent',
    'k.conf:5: weight has no equivalent',
    'k.conf:6: vrrp_script idle is left out',
    'k.conf:7: virtual_server has no equivalent',
    'k.conf:15: dont_track_primary has no equivalent',
    'quorum: none',
  ]);
});

test.each([
  ['vrrp_instance web {\n', 'k.conf:1: the block of vrrp_instance is not closed'],
  ['\n}', 'k.conf:2: this } belongs to nothing'],
  ['script "a', 'a quote is not closed'],
  ['@alpha priority 1', 'conditions and parameters are not read'],
  ['include k.conf', 'in a circle'],
  ['include none.conf', 'none.conf: ENOENT'],
  ['', 'nothing to import'],
  [instance('track_script { no }'), 'k.conf:5: there is no vrrp_script no'],
  [instance('interface eth9'), 'no NIC eth9 for alpha'],
  [instance('', 'a_1') + instance('', 'a-1'), 'there is a package a-1 already'],
])('refused: %j', (conf, text) => {
  expect(() => imported(conf)).toThrow(text);
});
