import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseCluster } from '../../../src/config/parse.js';
import { parseKeepalivedFile } from '../../../src/cli/setup/keepalived-syntax.js';
import { importKeepalivedPackages } from '../../../src/cli/setup/keepalived.js';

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
  const { text, notes } = importKeepalivedPackages(BASE, parseKeepalivedFile(join(folder, 'k.conf')), host);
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
])('a keepalived vrrp_instance with %j is imported as an equivalent package', (more, expected) => {
  expect(imported(instance(more)).packages['web']).toMatchObject(expected);
});

test('a keepalived instance with nopreempt is imported without automatic failback', () => {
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
])('a tracked vrrp_script with %j is imported as a health check', (block, check) => {
  const { packages } = imported(`vrrp_script ok\n{\n ${block}\n}\n${instance('track_script { ok }')}`);
  expect(packages['web']).toMatchObject({ checks: [check] });
});

test.each([
  ['', 'ok', true],
  ['weight 0', 'ok', true],
  ['weight -20', 'ok', undefined],
  ['', 'ok weight 10', undefined],
  ['weight -20', 'ok weight 0', true],
])('a vrrp_script with %j that is tracked as %j is imported with required set to %s', (weight, entry, required) => {
  const { packages } = imported(
    `vrrp_script ok {\n script /ok\n ${weight}\n}\n${instance(`track_script { ${entry} }`)}`,
  );
  expect((packages['web'] as { checks: { required?: boolean }[] }).checks[0]!.required).toBe(required);
});

test('a keepalived sync group is imported as one package without duplicate health checks, even from included files', () => {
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

test('the import reports each unsupported keepalived setting with its line number, and silently skips VRRP protocol settings', () => {
  const { notes } = imported(`! a comment
global_defs { router_id a
  notification_email { me@example.net } }
vrrp_script ok { script /ok
  weight -20 }
vrrp_script idle { script /idle }
virtual_server 10.77.0.100 80 { lb_kind DR }
${instance('state MASTER\n authentication { auth_pass sesame }\n track_script { ok }\n dont_track_primary')}`);
  expect(notes.map((note) => note.replace(/(not imported|none).*/, '$1'))).toEqual([
    'k.conf:3: notification_email was not imported',
    'k.conf:5: weight was not imported',
    'k.conf:6: vrrp_script idle was not imported',
    'k.conf:7: virtual_server was not imported',
    'k.conf:15: dont_track_primary was not imported',
    'the file uses quorum: none',
  ]);
});

test.each([
  ['vrrp_instance web {\n', 'k.conf:1: the vrrp_instance block has no closing brace'],
  ['\n}', 'k.conf:2: unexpected }'],
  ['script "a', 'a closing quote is missing'],
  ['@alpha priority 1', 'conditionals and parameter substitution'],
  ['include k.conf', 'form a loop'],
  ['include none.conf', 'none.conf: ENOENT'],
  ['', 'nothing to import'],
  [instance('track_script { no }'), 'k.conf:5: vrrp_script no is not defined'],
  [instance('interface eth9'), 'interface eth9 is not configured for node alpha'],
  [instance('', 'a_1') + instance('', 'a-1'), 'a package named a-1 already exists'],
])('the import rejects the keepalived configuration %j with an explanation', (conf, text) => {
  expect(() => imported(conf)).toThrow(text);
});
