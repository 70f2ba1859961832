/**
 * Failure scenarios for HAProxy and nginx behind a virtual IP. The benchmark times them, and tests check their
 * outcome.
 */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { signalAll } from '../../drivers/namespaces/power.js';
import { packageRoot } from '../../src/config/version.js';
import { processName } from '../daemon/systemd.js';
import { waitUntil } from '../kit/wait.js';
import { SITE_NODES, SITE_RESOURCE, type OutagePhases, type WebSiteFixture } from './web-site.js';

const BACK_END = fileURLToPath(new URL('dist/drivers/namespaces/service-process.js', packageRoot()));

const HAPROXY = `
defaults
  mode http
  timeout connect 1s
  timeout client 5s
  timeout server 5s
frontend web
  bind :80
  default_backend pages
frontend health
  bind 127.0.0.2:8404
  monitor-uri /health
  monitor fail if { nbsrv(pages) lt 1 }
backend pages
  server one 127.0.0.1:9000 check inter 200ms fall 1 rise 1
  timeout check 5s
`;

/** A configuration with which HAProxy answers every request itself. */
export const PLAIN_HAPROXY = `
global
  user nobody
  maxconn 1000
frontend web
  mode http
  timeout client 5s
  bind :80
  http-request return status 200
`;

export const README_CHECK = { http: 'http://127.0.0.1/health' };

export const writePlainHaproxyConfig = (site: WebSiteFixture): string => site.write('haproxy.cfg', PLAIN_HAPROXY);

/** Builds the cluster of the README's quick start. `checkSettings` holds further keys of its check. */
export function buildReadmeCluster(site: WebSiteFixture, checkSettings: object = {}): Promise<void> {
  site.nodes = SITE_NODES;
  site.pinged = [];
  const nets = { public: { heartbeat: 'public', targets: ['10.77.0.254'] } };
  const checks = [{ ...README_CHECK, ...checkSettings }];
  return site.build({ checks, resources: [SITE_RESOURCE] }, 'default', { quorum: 'none', nets });
}

/** Runs HAProxy on both nodes and lets a health check decide which node has the address. */
export async function runHaproxyScenario(site: WebSiteFixture): Promise<Record<string, OutagePhases>> {
  const checks = [{ http: 'http://127.0.0.2:8404/health', every: '200ms', timeout: '500ms', fall: 2, rise: 1 }];
  await site.build({ checks, resources: [SITE_RESOURCE] });
  const config = site.write('haproxy.cfg', HAPROXY);
  const backEnds = ['alpha', 'beta'].map((node) => site.spawn(node, process.execPath, BACK_END, '9000'));
  await Promise.all(backEnds.map(({ stdout }) => once(stdout!, 'data')));
  const run = (node: string) => site.spawn(node, 'haproxy', '-db', '-f', config);
  const passes = (node: string) =>
    waitUntil(`${node} passes`, async () => (await site.lab.status('gamma'))?.packages[0]?.checks?.[node]?.passes);
  const listens = (node: string): boolean =>
    execFileSync('ss', ['-N', site.lab.namespaceOf(node), '-Hltn', 'sport = :8404']).length > 0;
  const [alpha, beta] = [run('alpha'), run('beta')];
  await waitUntil('HAProxy listens on both nodes', () => ['alpha', 'beta'].every(listens));
  await site.start();
  const killed = await site.measure('beta', () => alpha.kill('SIGKILL'));
  run('alpha');
  await passes('alpha');
  const hung = await site.measure('alpha', () => beta.kill('SIGSTOP'));
  beta.kill('SIGCONT');
  await passes('beta');
  return { killed, hung, 'back end gone': await site.measure('beta', () => backEnds[0]!.kill('SIGKILL')) };
}

/**
 * An nginx configuration that binds the virtual IP. Its workers switch to another user, which batond itself is
 * not allowed to do.
 */
const NGINX = `
error_log stderr;
events {}
http { access_log off; server { listen ${SITE_RESOURCE.address}:80; return 200 well; } }
`;

/**
 * A notify script with keepalived's arguments: TYPE NAME STATE. The lab's nodes share a file system, so the name of the
 * PID file includes the node name.
 */
const notifyScript = (nginx: string): string => `
case "$3" in
  MASTER) ${nginx} ;;
  BACKUP|FAULT) ${nginx} -s stop ;;
esac`;

export const NGINX_RESOURCE_KINDS = ['systemd', 'exec', 'service', 'notify script'] as const;

/** Returns the nginx resource of the given kind, and the shell commands that install its systemd unit on a node. */
export function nginxResource({ folder }: WebSiteFixture, config: string, kind: (typeof NGINX_RESOURCE_KINDS)[number]) {
  const nginx = `/usr/sbin/nginx -c ${config} -g "pid ${folder}/$BATON_NODE.pid;"`;
  const sh = (script: string, ...words: string[]): string[] => ['/bin/sh', '-c', script, 'sh', ...words];
  const watched = { monitor: sh(`kill -0 $(cat ${folder}/$BATON_NODE.pid)`), every: '200ms' };
  const notify = (state: string): string[] => sh(notifyScript(nginx), 'INSTANCE', 'web', state);
  const unit = `[Unit]\nDefaultDependencies=no\n[Service]\nType=forking\nPIDFile=/run/nginx.pid\nExecStart=/usr/sbin/nginx -c ${config}\nStandardOutput=null\nKillMode=mixed`;
  const resources = {
    systemd: { systemd: { unit: 'site.service', every: '200ms' } },
    exec: { exec: { start: sh(nginx), stop: sh(`${nginx} -s quit`), ...watched } },
    service: { service: ['/usr/sbin/nginx', '-c', config, '-g', `daemon off; pid ${folder}/pid;`] },
    'notify script': { exec: { start: notify('MASTER'), stop: notify('BACKUP'), ...watched } },
  };
  return { resource: resources[kind], prepare: `echo '${unit}' > /run/systemd/system/site.service` };
}

export const writeNginxConfig = (site: WebSiteFixture): string => site.write('nginx.conf', NGINX);

/** Runs nginx as a resource that moves with the address. Throws an error if an nginx process remains on the old node. */
export async function runNginxScenario(
  site: WebSiteFixture,
  kind: (typeof NGINX_RESOURCE_KINDS)[number],
): Promise<Record<string, OutagePhases>> {
  const { resource, prepare } = nginxResource(site, writeNginxConfig(site), kind);
  await site.build({ exclusive: false, resources: [SITE_RESOURCE, resource] });
  await site.start(kind === 'systemd' ? prepare : undefined);
  const leaves = async (node: string, parts: OutagePhases): Promise<OutagePhases> => {
    if ((await site.processes(node, 'nginx')).length > 0) throw new Error(`nginx runs on on ${node}`);
    return parts;
  };
  // Workers outlive a killed master and keep the port open.
  const isMaster = (pid: number): boolean =>
    processName(readFileSync(`/proc/${pid}/stat`, 'latin1').split(' ')[3]!) !== 'nginx';
  const master = (await site.processes('alpha', 'nginx')).filter(isMaster);
  return {
    killed: await leaves('alpha', await site.measure('beta', () => signalAll(master, 'SIGKILL'))),
    moved: await leaves('beta', await site.measure('alpha', () => site.move('alpha'))),
    'power off': await site.measure('beta', () => site.lab.injectFault({ fault: 'power-off', node: 'alpha' })),
  };
}
