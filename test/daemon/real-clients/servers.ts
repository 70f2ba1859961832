/** Configures the real servers of the table. They read and write files only in the lab's folders. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';

export type Service = 'nginx' | 'dnsmasq' | 'unbound' | 'redis' | 'openvpn';

export interface ServerSettings {
  folder: string;
  port: number;
  /** The addresses to bind. Without them, the server accepts requests for every address. */
  listen?: string[];
  /** Further lines for the configuration file. */
  extra?: string;
}

const WILDCARDS = ['0.0.0.0', '::'];

function write(folder: string, name: string, text: string): string {
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/${name}`, `${text}\n`);
  return `${folder}/${name}`;
}

function nginx({ folder, port, listen = WILDCARDS }: ServerSettings): string[] {
  const text = `daemon off; user root; pid ${folder}/pid; events {}
    http {
      access_log ${folder}/access.log;
      keepalive_timeout 300s;
      geo $is_remote { default 1; 127.0.0.1 0; ::1 0; }
      server {
        ${listen.map((address) => `listen ${isIPv6(address) ? `[${address}]` : address}:${port};`).join(' ')}
        location = / { return 200; }
        location = /health { if (-f ${folder}/private-$is_remote) { return 403; } return 200; }
        location / { return 404; }
      }
    }`;
  return ['nginx', '-e', 'stderr', '-c', write(folder, 'nginx.conf', text)];
}

function dnsmasq({ folder, port, listen, extra = '' }: ServerSettings): string[] {
  const binding = listen ? ['bind-interfaces', `listen-address=${listen.join()}`] : [];
  const lines = [`port=${port}`, 'no-resolv', 'no-hosts', 'host-record=example.lan,192.0.2.1', ...binding, extra];
  return ['dnsmasq', '--no-daemon', `--conf-file=${write(folder, 'dnsmasq.conf', lines.join('\n'))}`];
}

function unbound({ folder, port, listen, extra = '' }: ServerSettings): string[] {
  const text = `server:
    port: ${port}
    ${listen?.map((address) => `interface: ${address}`).join('\n') ?? 'interface-automatic: yes'}
    username: ""
    chroot: ""
    pidfile: ""
    directory: "${folder}"
    use-syslog: no
    module-config: iterator
    access-control: 0.0.0.0/0 allow
    access-control: ::/0 allow
    local-zone: "." static
    local-data: "example.lan. A 192.0.2.1"
    ${extra}`;
  return ['unbound', '-d', '-c', write(folder, 'unbound.conf', text)];
}

function redis({ folder, port, listen = WILDCARDS }: ServerSettings): string[] {
  const lines = [`port ${port}`, `bind ${listen.join(' ')}`, 'protected-mode no', 'save ""', `dir ${folder}`];
  return ['redis-server', write(folder, 'redis.conf', lines.join('\n'))];
}

/** The servers and clients share one certificate. Their tunnels get no addresses, and carry only keepalive messages. */
function openvpnPeer(folder: string): string[] {
  const [key, cert] = [`${folder}/../../vpn.key`, `${folder}/../../vpn.crt`];
  mkdirSync(folder, { recursive: true });
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=vpn'.split(' ');
  if (!existsSync(cert)) execFileSync('openssl', [...request, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  return [
    ...'openvpn --dev tun --ifconfig-noexec --route-noexec'.split(' '),
    '--ca',
    cert,
    '--cert',
    cert,
    '--key',
    key,
  ];
}

function openvpn({ folder, port }: ServerSettings): string[] {
  const options = '--server 10.9.0.0 255.255.255.0 --proto udp6 --multihome --dh none --duplicate-cn --keepalive 1 15';
  return [...openvpnPeer(folder), ...options.split(' '), '--port', `${port}`];
}

/** All clients append to the log `clients.log`. */
export function openvpnClient({ folder, port }: ServerSettings, from: string, to: string): string[] {
  const options = `--client --local ${from} --lport 0 --remote ${to} ${port} --connect-retry 1 1 --server-poll-timeout 3`;
  return [...openvpnPeer(folder), ...options.split(' '), '--log-append', `${folder}/clients.log`];
}

/** Each function writes the server's configuration, and returns the command that runs it in the foreground. */
export const SERVERS = { nginx, dnsmasq, unbound, redis, openvpn } satisfies Record<Service, unknown>;

/** Bans the clients that search this nginx for login pages, with the filter and the action that fail2ban ships. */
export function fail2ban({ folder, port }: ServerSettings): string[] {
  const own = `${folder}/fail2ban`;
  const settings = `[Definition]
loglevel = INFO
logtarget = STDERR
syslogsocket = auto
allowipv6 = yes
socket = ${own}/socket
pidfile = ${own}/pid
dbfile = None
dbpurgeage = 1d`;
  const jail = `[web${port}]
enabled = true
backend = polling
usedns = no
ignoreself = false
filter = nginx-botsearch
logpath = ${folder}/access.log
maxretry = 3
findtime = 10m
bantime = 10m
action = nftables[name=web${port}, port=${port}]`;
  write(own, 'fail2ban.conf', settings);
  write(own, 'jail.conf', jail);
  for (const name of ['filter.d', 'action.d']) symlinkSync(`/etc/fail2ban/${name}`, `${own}/${name}`);
  return ['fail2ban-server', '-f', '-c', own, 'start'];
}
