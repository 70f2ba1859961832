/** Configures the two servers as an administrator would. The file overrides no default but the rate of notifications. */

import type { DebianMachine } from '../deb/machine.js';
import type { DebianTestSite } from '../deb/site.js';
import type { Service } from './judge.js';

export const DEBIAN_PACKAGES = [
  ...['haproxy', 'redis-server', 'postgresql', 'resource-agents', 'e2fsprogs', 'psmisc', 'kmod'],
  ...['ifupdown', 'needrestart', 'curl'],
];

export const SERVICE_ADDRESSES: Record<Service, string> = {
  haproxy: '10.77.0.100',
  redis: '10.77.0.101',
  postgresql: '10.77.0.102',
};

export const SERVICE_UNITS: Record<Service, string> = {
  haproxy: 'haproxy.service',
  redis: 'redis-server.service',
  postgresql: 'postgresql@15-main.service',
};

export const MOUNT_POINT = '/srv/db';
export const PAGER_PORT = 8080;

const CLUSTER_FILE = `cluster: soak
key: /etc/baton/cluster.key
quorum: { arbiter: { disk: /dev/arbiter } }
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
fenceAgents:
  - { command: [/usr/local/sbin/fence-power], action: reboot, cuts: power }
notify:
  - { webhook: 'http://10.77.0.254:${PAGER_PORT}/', limit: { messages: 1000, per: 1m } }
  - { webhook: 'http://10.77.0.254:${PAGER_PORT}/incidents', group: true, limit: { messages: 1000, per: 1m } }
packages:
  web:
    nodes: [alpha, beta]
    checks:
      - http: http://127.0.0.1/health
    resources:
      - { address: ${SERVICE_ADDRESSES.haproxy}, net: public }
  cache:
    nodes: [beta, alpha]
    exclusive: false
    resources:
      - { address: ${SERVICE_ADDRESSES.redis}, net: public }
      - systemd: ${SERVICE_UNITS.redis}
  db:
    nodes: [alpha, beta]
    exclusive: true
    resources:
      - ocf:
          agent: ocf:heartbeat:Filesystem
          parameters: { device: /dev/shared, directory: ${MOUNT_POINT}, fstype: ext4 }
      - { address: ${SERVICE_ADDRESSES.postgresql}, net: public }
      - systemd: ${SERVICE_UNITS.postgresql}
`;

const FENCE_AGENT = `#!/bin/sh
exec curl -fsS -X POST --unix-socket /srv/shared/power.sock "http://localhost/$1/$2"
`;

const HAPROXY_FRONTEND = `frontend web
    bind :80
    no log
    monitor-uri /health
    http-request return status 200 content-type text/plain lf-string "%[hostname]\\n"
`;

const interfaces = (number: number): string => `auto eth0
iface eth0 inet static
    address 10.77.0.${number}/24
    gateway 10.77.0.254
`;

const append = (path: string, text: string): string => `cat >> ${path} <<'END'\n${text}END`;

function configure(machine: DebianMachine, number: number): Promise<string> {
  // The client asks Redis for syslog-ident to learn which node has answered.
  const redis = `bind 0.0.0.0\nprotected-mode no\nsyslog-ident ${machine.name}\n`;
  return machine.runAsync(`
    apt-get install -y /srv/shared/baton.deb
    mkdir -p /etc/baton ${MOUNT_POINT}
    systemctl disable --now redis-server postgresql
    systemctl stop ${SERVICE_UNITS.postgresql}
    echo manual > /etc/postgresql/15/main/start.conf
    ${append('/etc/network/interfaces', interfaces(number))}
    ${append('/etc/haproxy/haproxy.cfg', HAPROXY_FRONTEND)}
    ${append('/etc/redis/redis.conf', redis)}
    ${append('/etc/postgresql/15/main/pg_hba.conf', 'host all postgres 10.77.0.0/24 trust\n')}
    ${append('/usr/local/sbin/fence-power', FENCE_AGENT)}
    chmod 755 /usr/local/sbin/fence-power
    pg_conftool set listen_addresses '*'
    pg_conftool set data_directory ${MOUNT_POINT}/main
    systemctl daemon-reload
    systemctl restart haproxy`);
}

/**
 * Configures both servers, leaving batond enabled but not started. Returns the output of `baton check --host` on both
 * nodes.
 */
export async function setUpSoakServers({ alpha, beta }: DebianTestSite): Promise<string> {
  await alpha.runAsync(`cd /; runuser -u postgres -- psql -c 'CREATE TABLE soak (id integer PRIMARY KEY)'`);
  await Promise.all([configure(alpha, 1), configure(beta, 2)]);
  await alpha.runAsync(`
    mkfs.ext4 -q /dev/shared
    mount /dev/shared ${MOUNT_POINT}
    cp -a /var/lib/postgresql/15/main ${MOUNT_POINT}
    umount ${MOUNT_POINT}
    ${append('/etc/baton/cluster.yaml', CLUSTER_FILE)}
    baton keygen
    baton arbiter init`);
  await beta.runAsync('baton join alpha');
  const enable = (machine: DebianMachine) => machine.runAsync('baton check --host; systemctl --quiet enable batond');
  return (await Promise.all([alpha, beta].map(enable))).join('\n');
}
