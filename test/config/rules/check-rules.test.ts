import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { newPrivilegedSettings } from '../../../src/config/privileged-settings.js';
import type { ConfigFinding } from '../../../src/config/problem.js';
import { textWithoutSecrets } from '../../../src/config/redaction/redacted-config.js';
import { findConfigWarnings } from '../../../src/config/rules/warnings.js';
import { configErrorsWith, twoNodeConfigWith, type TextReplacement } from '../two-nodes.js';

const check = (text: string): TextReplacement => ['web: { ', `web: { checks: [{ ${text} }], `];
const clusterWith = (text: string) => parseCluster(twoNodeConfigWith([check(text)]));

test.each([
  ['interface: eth9', { target: { kind: 'interface', name: 'eth9' }, everyMs: 250, fall: 1, rise: 1 }],
  ['interface: eth9, every: 1s, rise: 5', { everyMs: 1000, fall: 1, rise: 5 }],
  ['command: dig @127.0.0.1 example.lan', { target: { command: ['/bin/sh', '-c', 'dig @127.0.0.1 example.lan'] } }],
  ['command: /opt/My App/check', { target: { command: ['/opt/My App/check'] } }],
  ['tcp: 80, nodes: [beta]', { nodes: ['beta'], everyMs: 2000, fall: 3, rise: 2 }],
  ["http: 'http://127.0.0.1/', host: 'example.com:8080'", { target: { host: 'example.com:8080' } }],
])('the check { %s } is parsed', (text, expected) => {
  expect(clusterWith(text).packages[0]!.checks).toMatchObject([expected]);
});

test.each([
  ['interface: ../eth0', 'expected an interface name'],
  ['command: [sleep, 1]', '/bin/sleep, ...]'],
  ['command: ./check now', 'must begin with an absolute path'],
  ['tcp: 80, host: example.com', 'host applies only to an http check'],
  ["http: 'http://127.0.0.1/', host: 'http://example.com/'", 'expected a host name'],
  ['tcp: 80, nodes: []', 'at least one node'],
  ['tcp: 80, nodes: [gamma]', 'gamma is not a node of package web'],
  ['tcp: 80, nodes: [beta], leader: true', 'must run on every node'],
])('the check { %s } is rejected', (text, error) => {
  expect(configErrorsWith([check(text)])).toEqual([expect.stringContaining(error)]);
});

test('extending a command check to another node makes its command new on that node', () => {
  const [before, after] = [clusterWith('command: /bin/true, nodes: [beta]'), clusterWith('command: /bin/true')];
  expect(newPrivilegedSettings(after, [before], 'alpha')).toMatchObject([{ commands: [['/bin/true']] }]);
  expect(newPrivilegedSettings(after, [before], 'beta')).toEqual([]);
});

const ADDRESS = '{ address: 10.77.0.100, net: public }';
const PROGRAM = '{ systemd: postgresql.service }';
const STORAGE = '{ ocf: { agent: ocf:heartbeat:Filesystem, parameters: { device: /dev/sdb, directory: /srv } } }';

function checkWarnings(keys: string, resources = ADDRESS, others = ''): ConfigFinding[] {
  const cluster = parseCluster(`
cluster: shop
key: /etc/baton/key
quorum: { arbiter: { etcd: { endpoints: ['http://10.79.0.9:2379'] } } }
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages:
  db: { nodes: [alpha, beta], resources: [${resources}], ${keys} }
  ${others}
`);
  return findConfigWarnings(cluster).filter(({ path }) => path.includes('checks'));
}

test.each([
  ['tcp: 3306', 'MariaDB'],
  ['tcp: 5432', 'PostgreSQL'],
  ['tcp: localhost:6379, required: true', 'Redis'],
  ['tcp: 10.77.0.1:6379, nodes: [alpha]', 'Redis'],
])('the check { %s } gets a warning that does not fail the configuration', (text, database) => {
  expect(checkWarnings(`checks: [{ ${text} }]`)).toEqual([
    {
      path: ['packages', 'db', 'checks', 0, 'tcp'],
      text: expect.stringMatching(`${database}.*leader: true`) as string,
    },
  ]);
});

test.each([
  ['another service', 'checks: [{ tcp: 80 }]'],
  ['a database on another host', 'checks: [{ tcp: 10.77.0.9:5432 }]'],
  ['a package with a leader check', 'checks: [{ tcp: 5432 }, { file: /run/primary, leader: true }]'],
  ['a package with a required command', 'checks: [{ tcp: 5432 }, { command: /bin/is-primary, required: true }]'],
  ['a package that does not fail over', 'checks: [{ tcp: 5432 }], failover: manual'],
  ['a program of the package', 'checks: [{ tcp: 5432 }], exclusive: false', `${ADDRESS}, ${PROGRAM}`],
  ['a database that moves with its storage', 'checks: [{ tcp: 5432 }], exclusive: true', `${ADDRESS}, ${STORAGE}`],
  [
    'a program of a dependency',
    'checks: [{ tcp: 5432 }], dependsOn: [server]',
    ADDRESS,
    `server: { nodes: [alpha, beta], exclusive: false, resources: [${PROGRAM}] }`,
  ],
])('a tcp check gets no warning for %s', (_, keys, resources?: string, others?: string) => {
  expect(checkWarnings(keys, resources, others)).toEqual([]);
});

test.each([
  ['/usr/bin/dig @127.0.0.1 example.lan', ["[/usr/bin/dig, '@127.0.0.1', example.lan]"]],
  ['/usr/bin/mysqladmin ping --password=Hunter2', ['[/usr/bin/mysqladmin, ping, --password=***]']],
  ['/bin/ss -l | grep -q :53', ['[/bin/sh, -c, /bin/ss -l | grep -q :53]']],
  ['/opt/My App/check', []],
])('the path %s gets the corrections %j', (line, corrections) => {
  const warnings = findConfigWarnings(clusterWith(`command: ${line}`)).filter(({ path }) => path.at(-1) === 'command');
  expect(warnings.map(({ text }) => text.split('write command: ')[1])).toEqual(corrections);
});

test.each(['redis-cli -a Hunter2 ping', 'PGPASSWORD=Hunter2 psql -l'])(
  'the line %s is masked, and stays valid',
  (line) => {
    const masked = textWithoutSecrets(twoNodeConfigWith([check(`command: ${line}`)]));
    expect(masked).not.toContain('Hunter2');
    expect(parseCluster(masked).packages[0]!.checks).toHaveLength(1);
  },
);

test.each([
  { why: 'a standby replaces it', nic: 'eth0', warns: true },
  { why: 'its network has no standby', nic: 'hb0', warns: false },
  { why: 'baton does not manage it', nic: 'eth9', warns: false },
])('an interface check of $nic gets a warning only if it should: $why', ({ nic, warns }) => {
  const found = findConfigWarnings(clusterWith(`interface: ${nic}`)).filter(({ path }) => path.at(-1) === 'interface');
  expect(found.map(({ text }) => text)).toEqual(warns ? [expect.stringContaining('eth1 has taken over')] : []);
});
