import { expect, test } from 'vitest';
import { describeChecks } from '../../../src/cli/setup/keepalived/check-behavior.js';
import type { ImportHost } from '../../../src/cli/setup/keepalived/host.js';
import { parseCluster } from '../../../src/config/parse.js';

const shell = (line: string): string[] => ['/bin/sh', '-c', line];

/** Returns the service that the weighted check is found to miss on a standby node, with `?` if it does not name it. */
function stoppedService(check: string, hooks: object[], script = ''): string | null {
  const node = (i: number): object => ({ public: { primary: 'eth0', address: `10.77.0.${i}/24` } });
  const web = {
    nodes: ['alpha', 'beta'],
    nodePriorities: { alpha: 101, beta: 100 },
    checks: [{ command: shell(check), weight: -10 }],
    hooks,
    resources: [{ address: '10.77.0.100', net: 'public' }],
  };
  const nets = { public: { heartbeat: 'public' } };
  const nodes = { alpha: node(1), beta: node(2) };
  const file = { cluster: 'shop', key: '/key', quorum: 'none', nets, nodes, packages: { web } };
  const cluster = parseCluster(JSON.stringify(file));
  const host: ImportHost = {
    locate: (program) => program,
    inspect: (path) => (path === '/notify' ? { isExecutable: true, whyUnsafe: null, text: script } : null),
    hasUser: () => true,
  };
  const [found] = describeChecks(cluster, cluster.packages[0]!, host).activeOnlyChecks;
  return found === undefined ? null : `${found.command.service}${found.isNamed ? '' : '?'}`;
}

const unit = (name: string): [string, string] => [`systemctl start ${name}`, `systemctl stop ${name}`];

test.each<[check: string, onActive: string, onStandby: string, service: string | null]>([
  ['systemctl is-active web', ...unit('web'), 'web'],
  ['pidof mysqld', ...unit('mariadb.service'), 'mariadb.service'],
  ['killall -0 dhcpd', ...unit('cron isc-dhcp-server'), 'isc-dhcp-server'],
  ['/etc/check_nginx.sh', 'service nginx start', 'sudo service nginx stop >/dev/null', 'nginx'],
  ['pidof haproxy', '/etc/init.d/haproxy restart', '/etc/init.d/haproxy stop', 'haproxy'],
  ['pidof nginx', 'nginx', 'nginx -s stop', 'nginx'],
  ['pidof haproxy', 'haproxy', 'pkill -9 haproxy', 'haproxy'],
  ['pidof haproxy', 'systemctl start haproxy', 'true', 'haproxy'],
  ['curl -f http://127.0.0.1/', ...unit('nginx'), 'nginx?'],
  ['pidof haproxy', 'docker start lb', 'docker stop lb', 'lb?'],
  ['pidof haproxy', ...unit('cron'), null],
  ['pidof nginx', ...unit('nginx-exporter'), null],
  ['ping -c1 10.77.0.254', ...unit('nginx'), null],
  ['pidof haproxy', 'systemctl restart haproxy', 'true', null],
  ['pidof haproxy', 'systemctl start haproxy', 'systemctl start haproxy', null],
  ['pidof haproxy', 'systemctl start haproxy', 'systemctl stop haproxy; systemctl start haproxy', null],
  ['pidof haproxy', 'true', 'killall -HUP haproxy', null],
  ['pidof haproxy', 'echo systemctl start haproxy', 'logger systemctl stop haproxy', null],
  ['pidof nginx || systemctl start nginx', ...unit('nginx'), null],
])(
  'the check %j with the hooks %j and %j misses the service %j on a standby',
  (check, onActive, onStandby, service) => {
    const hooks = [
      { on: 'active', command: shell(onActive) },
      { on: 'standby', command: shell(onStandby) },
    ];
    expect(stoppedService(check, hooks)).toBe(service);
  },
);

const SCRIPTS: Record<string, (onStandby: string) => string> = {
  'a case': (verb) =>
    `STATE=$3\ncase $STATE in\n "MASTER") systemctl start nginx\n ;;\n "BACKUP") systemctl ${verb} nginx ;;\n "FAULT") systemctl stop nginx ;;\n *) systemctl stop nginx\nesac`,
  'a default branch': (verb) => `case "$3" in MASTER) service nginx start;; *) service nginx ${verb};; esac`,
  'an if': (verb) =>
    `if [ "$3" = "MASTER" ]; then\n systemctl start nginx\nelif [ "$3" = FAULT ] || [ "$3" = BACKUP ]; then\n systemctl ${verb} nginx\nelse\n systemctl stop nginx\nfi`,
  'an else': (verb) => `if [[ $3 == MASTER ]]; then systemctl start nginx; else systemctl ${verb} nginx; fi`,
  'functions and variables': (verb) =>
    `UNIT="nginx"\nctl() {\n systemctl $1 \${UNIT}\n}\nfunction fail { ctl stop; }\ncase $3 in\nMASTER) ctl start;;\nBACKUP|STOP) ctl ${verb};;\nFAULT) fail;;\nesac`,
};

test.each(Object.keys(SCRIPTS))('a notify script with %s is followed into the branch for BACKUP', (name) => {
  const hooks = [{ on: ['active', 'standby'], command: ['/notify'], keepalivedArguments: ['INSTANCE', 'web'] }];
  const found = ['stop', 'restart'].map((verb) => stoppedService('pidof nginx', hooks, SCRIPTS[name]!(verb)));
  expect(found).toEqual(['nginx', null]);
});

test('a script that gets the state as its own argument is followed, even if it calls itself', () => {
  const hooks = [
    { on: 'active', command: ['/notify', 'master'] },
    { on: 'standby', command: ['/notify', 'backup'] },
  ];
  const script =
    '/notify $1\n/notify $1\ncase $1 in\nmaster) systemctl start nginx;;\nbackup) systemctl stop nginx;;\nesac';
  expect(stoppedService('pidof nginx', hooks, script)).toBe('nginx');
});
