import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { thisHost } from '../../../src/cli/setup/keepalived/host.js';
import { importKeepalived } from '../../../src/cli/setup/keepalived/import.js';
import { parseCluster } from '../../../src/config/parse.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('import');

const BASE = `# ours
cluster: shop
key: /key
nets: { public: { heartbeat: public }, inner: { heartbeat: private } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 }, inner: { primary: eth1, address: 10.78.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 }, inner: { primary: eth1, address: 10.78.0.2/24 } }
`;

function imported(conf: string, { beta = '', configIds = [] as string[], users = ['nobody'], base = BASE } = {}) {
  const [own, other] = [join(folder, 'k.conf'), join(folder, 'other.conf')];
  writeFileSync(own, conf);
  writeFileSync(other, beta);
  const locate = (program: string) => (program === 'killall' ? '/usr/bin/killall' : program);
  const host = { ...thisHost, locate, hasUser: (name: string) => users.includes(name) };
  const request = { files: beta ? [own, other] : [own], self: 'alpha', configIds };
  const { text, notes, mustFix } = importKeepalived(base, parseCluster(base), request, host);
  parseCluster(text);
  const { packages } = parse(text) as { packages: Record<string, object> };
  return { text, packages, mustFix, notes: notes.map((note) => note.replaceAll(`${folder}/`, '')) };
}

const instance = (more = '', name = 'web', address = '10.77.0.100') =>
  `vrrp_instance ${name} {\n interface eth0\n virtual_router_id 51\n virtual_ipaddress { ${address} }\n ${more}\n}\n`;
const ADDRESS = { address: '10.77.0.100', net: 'public' };
const script = (more = '') => `vrrp_script ok {\n script /ok\n ${more}\n}\n`;

test.each([
  ['state MASTER', { nodes: ['alpha', 'beta'], failback: 'automatic', movesMax: 1000 }],
  ['state BACKUP', { nodes: ['beta', 'alpha'] }],
  ['use_vmac', { resources: [{ ...ADDRESS, mac: '02:00:5e:00:01:33' }] }],
  [
    'virtual_ipaddress_excluded {\n 10.78.0.100/24 dev eth1\n}',
    { resources: [ADDRESS, { address: '10.78.0.100/24', net: 'inner' }] },
  ],
  [
    'virtual_routes { 10.88.0.0/16 gw 10.77.0.254 dev eth0 }\n virtual_rules { from 10.77.0.100 table 7 }',
    { resources: [ADDRESS, { route: '10.88.0.0/16 via 10.77.0.254 dev eth0' }, { rule: 'from 10.77.0.100 table 7' }] },
  ],
  [`notify_master "/up 'two words' #1"`, { hooks: [{ on: 'active', command: ['/up', 'two words', '#1'] }] }],
  ['notify_fault /down nobody', { hooks: [{ on: 'fault', command: ['/down'], user: 'nobody' }] }],
  [
    'priority 90\n notify /tell',
    { nodePriorities: { alpha: 90 }, hooks: [{ command: ['/tell'], keepalivedArguments: ['INSTANCE', 'web'] }] },
  ],
  ['state MASTER\n nopreempt', { failback: 'automatic' }],
  ['state MASTER\n state BACKUP\n nopreempt', { nodes: ['alpha', 'beta'], failback: 'automatic' }],
  ['virtual_ipaddress { fd00::5/64 }', { resources: [ADDRESS] }],
  ['virtual_routes { 10.88.0.0/16 dev eth1 }', { checks: [{ interface: 'eth1', required: true }] }],
  ['virtual_rules { iif eth2 table 7 }', { checks: [{ interface: 'eth2', required: true }] }],
  [
    'virtual_ipaddress {\n ~LST(N, 8, 12) 10.77.0.${N}\n ~LST({NET, DEV}, {78, eth1}) 10.${NET}.0.9 dev ${DEV}\n }',
    {
      resources: [ADDRESS, { address: '10.77.0.8' }, { address: '10.77.0.12' }, { address: '10.78.0.9', net: 'inner' }],
    },
  ],
  ['preempt_delay 30', { failbackDelay: '30s' }],
  ['track_interface { eth0\n eth1 }', { checks: [{ interface: 'eth1', required: true }] }],
  ['virtual_ipaddress { 10.77.0.101 label eth0:1 }', { resources: [ADDRESS, { label: 'eth0:1' }] }],
  [
    '$NET=10.77.0\n virtual_ipaddress {\n ~SEQ(N, 8, 9) ${NET}.${N}\n }',
    { resources: [ADDRESS, { address: '10.77.0.8' }, { address: '10.77.0.9' }] },
  ],
  ['@alpha priority 10\n @^alpha priority 20\n state MASTER', { nodes: ['beta', 'alpha'] }],
])('a keepalived vrrp_instance with %j is imported as an equivalent package', (more, expected) => {
  expect(imported(instance(more)).packages['web']).toMatchObject(expected);
});

test.each([
  ['nopreempt', 'failback'],
  ['state MASTER\n strict_mode\n nopreempt', 'failback'],
  ['virtual_routes { 10.88.0.0/16 dev eth0\n 10.89.0.0/16 dev eth1 no_track }', 'checks'],
])('a keepalived instance with %j is imported without %s', (more, key) => {
  expect(imported(instance(more)).packages['web']).not.toHaveProperty(key);
});

test.each([
  [
    'script "killall -0 haproxy"',
    { command: ['/usr/bin/killall', '-0', 'haproxy'], every: '1s', timeout: '1s', fall: 1 },
  ],
  ['script /ok\n interval 5\n fall 3\n rise 2', { command: ['/ok'], every: '5s', timeout: '5s', fall: 3, rise: 2 }],
  ['script "/bin/ps ax | grep x"', { command: ['/bin/sh', '-c', '/bin/ps ax | grep x'] }],
  ['script "/bin/pidof x &>/dev/null"', { command: ['/bin/bash', '-c', '/bin/pidof x &>/dev/null'] }],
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
  expect(notes.filter((note) => /not imported/.test(note)).map((note) => note.split(/ w(?:as|ere) not/)[0])).toEqual([
    'k.conf:3: the mail settings',
    'k.conf:6: vrrp_script idle',
    'k.conf:7: virtual_server',
    'k.conf:15: dont_track_primary',
  ]);
});

test.each([
  ['track_script { no }', 'k.conf:5: no was not imported'],
  ['made_up 1', 'k.conf:5: made_up was not imported'],
  ['priority 1 nopreempt', 'k.conf:5: "nopreempt" after priority'],
  ['virtual_ipaddress { 10.77.0.9 scope link }', 'k.conf:5: the address option scope link'],
  ['virtual_routes { 10.1.0.0/16 made_up 1 }', 'cannot translate the option made_up'],
  ['unicast_peer { 10.77.0.9 }', 'no node has this address'],
  ['advert_int 5', 'about 15.7s of silence, which became timing.nodeTimeout'],
  ['version 3\n advert_int 0.1', 'use timing: fast'],
  ['advert_int 0.1', 'which VRRP version 2 rounds to whole seconds'],
  ['', 'about 3.7s of silence, which became timing.nodeTimeout; without that key, baton fails over after 1s'],
  ['priority 99.5', 'k.conf:5: priority 99.5 was not imported'],
  ['virtual_ipaddress { fd00::5/64 }', 'k.conf:5: fd00::5/64 was not imported'],
  ['virtual_routes { default via 10.77.0.254 }', 'k.conf:5: keepalived puts a route before an existing one'],
  ['notify_master /tell master', 'if master is an argument, put the whole command in quotes'],
  ['state MASTER', 'assumed the same settings and a lower priority on beta'],
])('the import of an instance with %j prints a note', (more, note) => {
  expect(imported(instance(more)).notes.join('\n')).toContain(note);
});

test('the files of both nodes decide the priorities and per-node checks of an active/active pair', () => {
  const file = (web: number, db: number, track = '') =>
    script('weight -20') +
    instance(`priority ${web}\n ${track}`) +
    instance(`priority ${db}\n virtual_router_id 52`, 'db', '10.77.0.101');
  expect(imported(file(110, 90, 'track_script { ok }'), { beta: file(100, 100) }).packages).toMatchObject({
    web: {
      nodes: ['alpha', 'beta'],
      nodePriorities: { alpha: 110, beta: 100 },
      checks: [{ weight: -20, nodes: ['alpha'] }],
    },
    db: { nodes: ['beta', 'alpha'] },
  });
});

test('the command assigns NODE=FILE arguments and --config-id, and baton check accepts the file that it writes', () => {
  const config = join(folder, 'cluster.yaml');
  writeFileSync(config, BASE);
  writeFileSync(join(folder, 'first.conf'), instance('priority 50\n @main priority 200'));
  writeFileSync(join(folder, 'second.conf'), instance('priority 100\n notify_master /tell'));
  const baton = (...words: string[]) =>
    spawnSync(process.execPath, ['bin/baton.js', ...words, '--config', config], { encoding: 'utf8' });
  const files = [`beta=${folder}/first.conf`, `alpha=${folder}/second.conf`];
  expect(baton('import', '--config-id', 'beta=main', ...files, '--config-id', 'alpha=spare', '--write')).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(
      /^note: [^]*\nsimulated: web: Can an operator move it\? .*\nmust fix: .*\/tell is missing/,
    ) as string,
  });
  expect(parse(readFileSync(config, 'utf8'))).toMatchObject({
    packages: { web: { nodes: ['beta', 'alpha'], hooks: [{ command: ['/tell'], nodes: ['alpha'] }] } },
  });
  expect(baton('check').status).toBe(0);
});

test('--write keeps a symbolic link, and the mode, owner and group of its target', () => {
  const [link, target, conf] = [join(folder, 'link.yaml'), join(folder, 'target.yaml'), join(folder, 'link.conf')];
  writeFileSync(target, BASE, { mode: 0o640 });
  if (process.getuid!() === 0) chownSync(target, 0, 4242);
  const { mode, uid, gid } = statSync(target);
  symlinkSync('target.yaml', link);
  writeFileSync(conf, instance('priority 50'));
  const args = ['bin/baton.js', 'import', `alpha=${conf}`, `beta=${conf}`, '--write', '--config', link];
  expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({ status: 0 });
  expect.soft(lstatSync(link).isSymbolicLink()).toBe(true);
  for (const path of [link, `${link}.before`]) expect(statSync(path)).toMatchObject({ mode, uid, gid });
  expect(readFileSync(target, 'utf8')).toContain('packages:');
  expect(readFileSync(`${link}.before`, 'utf8')).toBe(BASE);
});

test.each([
  ['', 'flag weight 0', { required: true }, [true, true, false, false]],
  ['', 'flag weight 0 reverse', { required: true }, [false, false, true, true]],
  ['', 'flag weight -20', { weight: -20 }, [true, true, false, false]],
  ['', 'flag', { weight: 1 }, [false, false, true, true]],
  ['priority 255', 'flag', { required: true }, [true, true, false, false]],
])('with %j, the track_file entry %j becomes a check of the number in the file', (more, entry, expected, passes) => {
  const path = join(folder, 'flag');
  const { packages } = imported(`track_file flag { file ${path} }\n${instance(`${more}\n track_file { ${entry} }`)}`);
  const [check] = (packages['web'] as { checks: { command: string[] }[] }).checks;
  expect(check).toMatchObject(expected);
  const results = [null, '0\n', '1\n', ' 10'].map((text) => {
    if (text === null) rmSync(path, { force: true });
    else writeFileSync(path, text);
    return spawnSync(check!.command[0]!, check!.command.slice(1)).status === 0;
  });
  expect(results).toEqual(passes);
});

test('a script that is defined after its instance is reported and not imported, because keepalived ignores it', () => {
  const { packages, notes } = imported(instance('track_script { ok }') + script());
  expect(packages['web']).not.toHaveProperty('checks');
  expect(notes.join()).toContain('k.conf:5: ok was not imported, because keepalived ignores a vrrp_script that is');
});

test.each([
  [
    script('script "pgrep keepalived"') + instance('track_script { ok }'),
    'this command refers to the keepalived process',
  ],
  [`global_defs { enable_script_security }\n${instance('notify_stop /stop')}`, 'keepalived does not run such a script'],
  [
    `${instance()}virtual_server 10.77.0.100 80 { real_server 10.77.0.1 80 { notify_down "killall keepalived" } }`,
    'k.conf:7: this command stops keepalived',
  ],
  [`${instance()}virtual_server 10.77.0.100 80 { quorum_down /down }`, 'the quorum_down script is missing'],
])('the import of %j warns that a script behaves differently', (conf, note) => {
  expect(imported(conf).notes.join()).toContain(note);
});

test('--config-id maps the names in conditions to nodes', () => {
  const conf = instance('@main priority 1\n @spare priority 2');
  expect(imported(conf, { configIds: ['alpha=spare', 'beta=main'] }).packages['web']).toMatchObject({
    nodes: ['alpha', 'beta'],
  });
});

test('a reversed weight becomes the opposite weight on the negated command', () => {
  expect(
    imported(script('weight 10 reverse\n fall 3') + instance('track_script { ok }')).packages['web'],
  ).toMatchObject({
    checks: [{ command: ['/bin/sh', '-c', '! "$@"', 'reverse', '/ok'], weight: -10, rise: 3, fall: 1 }],
  });
});

test.each([
  ['global_defs { script_user nobody }\n', [], 'nobody'],
  ['', ['keepalived_script'], 'keepalived_script'],
])('with %j and the users %j, a script runs as %s', (globals, users, user) => {
  expect(imported(globals + instance('notify_stop /stop'), { users }).packages['web']).toMatchObject({
    hooks: [{ user }],
  });
});

test.each([
  ['pgrep x || systemctl stop keepalived', true],
  ['kill $(cat /run/keepalived.pid)', true],
  ['# killall keepalived\nkillall -0 x >> /etc/keepalived/log', false],
])('the warning that a script with %j stops keepalived is printed: %s', (code, isPrinted) => {
  writeFileSync(join(folder, 'check.sh'), `#!/bin/sh\n${code}\n`);
  const { notes } = imported(script(`script ${folder}/check.sh`) + instance('track_script { ok }'));
  expect(notes.join().includes('check.sh:2 stops keepalived')).toBe(isPrinted);
});

test('the import warns of a script that baton would refuse to run, because other users can change it', () => {
  const path = join(folder, 'shared.sh');
  writeFileSync(path, '#!/bin/sh\n');
  chmodSync(path, 0o777);
  expect(imported(instance(`notify_stop ${path}`)).notes.join()).toContain('baton does not run this script as root');
});

test.each([
  ['', '', '', 3700],
  ['priority 200', 'priority 250', '', 3300],
  ['advert_int 5', 'advert_int 10', '', 30_700],
  ['advert_int 2\n down_timer_adverts 4', '', '', 8700],
  ['version 3\n advert_int 5', '', '', 18_100],
  ['advert_int 0.2', 'advert_int 1.4', '', 3700],
  ['version 3\n advert_int 0.5', 'version 3\n advert_int 0.1', '', 1900],
  ['version 3\n advert_int 0.25', 'version 3\n advert_int 0.1', '', 1000],
  ['advert_int 5', 'advert_int 5', 'timing: default', 1000],
  [
    'advert_int 5',
    'advert_int 5',
    'packages: { old: { nodes: [alpha], resources: [{ address: 10.77.0.9, net: public }] } }\nquorum: none',
    1000,
  ],
])('instances with %j and %j, imported into a file with %j, get a nodeTimeout of %d ms', (web, db, more, ms) => {
  const conf = instance(web) + instance(`${db}\n virtual_router_id 52`, 'db', '10.77.0.101');
  const { timing, packages } = parseCluster(imported(conf, { base: BASE + more }).text);
  expect(timing.nodeTimeoutMs).toBe(ms);
  expect(packages.at(-1)!.failbackDelayMs).toBe(ms === 1000 ? undefined : ms);
});

test.each([
  ['vrrp_version 3', `global_defs {\n vrrp_version 3\n}\n${instance('advert_int 0.5')}`],
  ['an IPv6 address', instance('advert_int 0.5', 'web', 'fd77::100')],
])('with %s, a fraction of a second is not rounded', (_, conf) => {
  const base = BASE.replace(/10\.77\.0\.(\d)\/24/g, "[$&, 'fd77::$1/64']");
  expect(parseCluster(imported(conf, { base }).text).timing.nodeTimeoutMs).toBe(1900);
});

const tracking = (line: string): string => script(`script "${line}"`) + instance('state MASTER\n track_script { ok }');

test.each([
  ['http://10.77.0.1:8080/', 'http://10.77.0.2:8080/'],
  ['-h10.77.0.1', '-h10.77.0.2'],
  ['--host=10.78.0.1', '--host=10.78.0.2'],
  ['http://[fd77:0::1]/', 'http://[fd77::2]/'],
  ['10.77.0.10', null],
  ['110.77.0.1', null],
])("with only alpha's file, a check with the argument %s has the argument %s on beta", (own, theirs) => {
  const base = BASE.replace(/10\.77\.0\.(\d)\/24/g, "[$&, 'fd77::$1/64']");
  const { packages, mustFix } = imported(tracking(`/bin/true ${own}`), { base });
  const checkOn = (node: string, word: string): object => ({ command: ['/bin/true', word], nodes: [node] });
  const checks = theirs === null ? [{ command: ['/bin/true', own] }] : [checkOn('beta', theirs), checkOn('alpha', own)];
  expect(packages['web']).toMatchObject({ checks });
  expect(mustFix).toEqual([]);
});

test('a check or route that ties beta to alpha must be fixed, if the import cannot translate it', () => {
  writeFileSync(join(folder, 'own.sh'), '#!/bin/sh\nnc -z 10.77.0.1 80\n', { mode: 0o700 });
  const copied = tracking('/bin/true 10.77.0.1');
  const results = [
    imported(tracking(`${folder}/own.sh`)),
    imported(tracking('/bin/true http://alpha/')),
    imported(copied, { beta: copied }),
  ];
  for (const { mustFix } of results) expect(mustFix.join()).toContain('the check on beta may fail when alpha does');
  expect(imported(instance('virtual_routes { src 10.77.0.1 10.88.0.0/16 dev eth0 }')).mustFix.join()).toContain(
    'beta cannot add the route',
  );
});

test.each([
  ['[ $(ps -C nginx --no-header | wc -l) -eq 0 ]', '{ process: nginx, required: true }'],
  ['! ps -ef | grep -v grep | grep haproxy', '{ process: haproxy, required: true }'],
  ['pgrep keepalived && ! killall -0 mysqld', '{ process: mysqld, required: true }'],
  ['! ss -lnt | grep -q ":3306"', '{ tcp: 3306, required: true }'],
  ['! curl -sf http://127.0.0.1:8080/up', "{ http: 'http://127.0.0.1:8080/up', required: true }"],
  ['! systemctl -q is-active redis', '{ command: [/bin/systemctl, is-active, --quiet, redis], required: true }'],
  ['[ -e /down ]', 'give its check required: true and no weight'],
])('for a script that stops keepalived if %j, the import proposes %s', (condition, check) => {
  writeFileSync(join(folder, 'stops.sh'), `#!/bin/sh\nif ${condition}; then\n  systemctl stop keepalived\nfi\n`);
  const advice = imported(tracking(`${folder}/stops.sh`)).mustFix.find((it) => it.includes('stops keepalived'));
  expect(advice!.slice(-check.length)).toBe(check);
});

test('a local real server whose failure stops keepalived gets a check of its port, and IPVS itself needs no fix', () => {
  const conf = (more: string) =>
    `${instance()}virtual_server 10.77.0.100 80 { real_server 10.77.0.1 3306 { ${more} } }`;
  expect(imported(conf('notify_down "killall keepalived"')).mustFix.join()).toContain('{ tcp: 3306, required: true }');
  expect(imported(conf('weight 1')).mustFix).toEqual([]);
});

test('mail alerts become a notification receiver', () => {
  const globals =
    'global_defs { notification_email { a@example.net }\n notification_email_from b@example.net\n smtp_server 127.0.0.1 }\n';
  expect(parse(imported(globals + instance('smtp_alert')).text)).toMatchObject({
    notify: [{ mail: { to: ['a@example.net'], from: 'b@example.net', server: 'smtp://127.0.0.1:25' } }],
  });
});

test.each(['s*/*/*.conf', 'sites/shop/[0-9]?.conf', 'sites/shop/*.{cfg,conf}'])(
  'include follows the pattern %s',
  (pattern) => {
    mkdirSync(join(folder, 'sites/shop'), { recursive: true });
    writeFileSync(join(folder, 'sites/shop/10.conf'), instance());
    expect(Object.keys(imported(`include ${pattern}`).packages)).toEqual(['web']);
  },
);

test.each([
  ['vrrp_instance web {\n', 'k.conf:1: the vrrp_instance block has no closing brace'],
  ['\n}', 'k.conf:2: unexpected }'],
  ['script "a', 'a closing quote is missing'],
  ['@main priority 1', '--config-id alpha=main'],
  ['$A=${A}x\n$A', 'the parameters form a loop'],
  ['include k.conf', 'form a loop'],
  ['include none.conf', 'none.conf: ENOENT'],
  ['', 'nothing to import'],
  [instance('interface eth9'), 'interface eth9 is not configured for node alpha'],
  [instance('', 'a_1') + instance('', 'a-1', '10.77.0.101'), 'a package named a-1 already exists'],
])('the import rejects the keepalived configuration %j with an explanation', (conf, text) => {
  expect(() => imported(conf)).toThrow(text);
});

test.each([
  ['a new pair', BASE, 'keep'],
  ['a pair that has chosen its quorum', `${BASE}quorum: none`, undefined],
  ['a pair that has chosen to surrender', `${BASE}onTargetLoss: surrender`, undefined],
  ['a pair with a routed network', BASE.replace('heartbeat: private', 'heartbeat: private, routed: true'), undefined],
])('the import into %s sets onTargetLoss accordingly', (_, base, expected) => {
  expect(parseCluster(imported(instance(), { base }).text).onTargetLoss).toBe(expected);
});
