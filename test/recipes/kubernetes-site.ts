/**
 * Three servers with real Kubernetes API servers on alpha and beta. etcd and kubectl run on the client. There are no
 * kubelets, so kubeadm only creates the certificates.
 */

import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundProcess, runOrThrow, runUnchecked } from '../../drivers/namespaces/shell.js';
import { packageRoot } from '../../src/config/version.js';
import { Servers, type Host } from '../cli/setup/servers.js';
import { findCondaPrograms } from '../kit/conda.js';
import { waitUntil } from '../kit/wait.js';

export const API_ADDRESS = '10.77.0.110';
export const API_HOSTS = ['alpha', 'beta'] as const;
export type ApiHost = (typeof API_HOSTS)[number];

const ETCD = 'http://10.77.0.50:2379';
const PATIENCE = { withinMs: 300_000, everyMs: 500 };
/** A watch is blind for longer than this only if it never recovers. */
const RECOVERY = { withinMs: 90_000, everyMs: 100 };
const addressOf = (host: ApiHost): string => `10.77.0.${API_HOSTS.indexOf(host) + 1}`;

/** Writes the time into a ConfigMap through each API server's own address, so that no failover interrupts the changes. */
const WRITER = `const [pki, ...hosts] = process.argv.slice(1);
const [ca, cert, key] = ['ca.crt', 'apiserver-kubelet-client.crt', 'apiserver-kubelet-client.key'].map((it) => fs.readFileSync(pki + '/' + it));
const options = { port: 6443, ca, cert, key, servername: 'kubernetes', method: 'PATCH', path: '/api/v1/namespaces/default/configmaps/clock',
  headers: { 'content-type': 'application/merge-patch+json' } };
setInterval(() => hosts.forEach((host) => https.request({ ...options, host, signal: AbortSignal.timeout(2000) }, (it) => it.on('error', () => {}).resume())
  .on('error', () => {}).end(JSON.stringify({ data: { time: String(Date.now()) } }))), 200);`;

export class KubernetesSite {
  readonly servers = new Servers('kube', '10.77.0.254');
  readonly #bin = findCondaPrograms('kubernetes', 'kube-apiserver', ['kubernetes-server', 'kubernetes-client']);
  readonly #pki = join(this.servers.folder, 'pki');
  readonly #processes: BackgroundProcess[] = [];
  readonly #apiServers = new Map<Host, BackgroundProcess>();

  /** Runs the recipe's commands for baton, and returns the output of each. */
  async followRecipe(): Promise<string[]> {
    const page = readFileSync(new URL('docs/recipes/kubernetes.md', packageRoot()), 'utf8');
    const outputs: string[] = [];
    for (const [, host, line] of page.matchAll(/# On (\w+)\n +(baton .*)/g)) {
      outputs.push(await this.servers.succeed(host as Host, line!));
    }
    return outputs;
  }

  async startKubernetes(): Promise<void> {
    const version = (await runOrThrow(join(this.#bin, 'kubeadm'), ['version', '-o', 'short'])).trim();
    const endpoint = `--control-plane-endpoint ${API_ADDRESS}:6443 --apiserver-advertise-address ${addressOf('alpha')}`;
    const common = `--kubernetes-version ${version}`;
    for (const phase of [
      `certs ca ${common}`,
      `certs apiserver ${common} ${endpoint}`,
      `certs apiserver-kubelet-client ${common}`,
      'certs sa',
      `kubeconfig super-admin --kubeconfig-dir ${this.#pki} ${common} ${endpoint}`,
    ]) {
      await this.servers.succeed('alpha', `${this.#bin}/kubeadm init phase ${phase} --cert-dir ${this.#pki}`);
    }
    const data = join(this.servers.folder, 'etcd');
    const urls = ['--listen-client-urls', ETCD, '--advertise-client-urls', ETCD];
    this.#start(this.servers.lan.name, 'etcd', '--data-dir', data, ...urls);
    for (const host of API_HOSTS) await this.startApiServer(host);
    const isCreated = async (): Promise<boolean> =>
      (await runUnchecked('ip', this.#kubectl('create', 'configmap', 'clock'))).code === 0;
    await waitUntil('the API answers on the virtual IP', isCreated, PATIENCE);
    const binding = ['writer', '--clusterrole=cluster-admin', '--user=kube-apiserver-kubelet-client'];
    await runOrThrow('ip', this.#kubectl('create', 'clusterrolebinding', ...binding));
    this.#start(this.servers.lan.name, process.execPath, '-e', WRITER, this.#pki, ...API_HOSTS.map(addressOf));
  }

  /** Resolves once the server is ready. */
  async startApiServer(host: ApiHost): Promise<void> {
    const flags = {
      'advertise-address': addressOf(host),
      'etcd-servers': ETCD,
      'authorization-mode': 'Node,RBAC',
      'service-cluster-ip-range': '10.96.0.0/12',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'client-ca-file': `${this.#pki}/ca.crt`,
      'tls-cert-file': `${this.#pki}/apiserver.crt`,
      'tls-private-key-file': `${this.#pki}/apiserver.key`,
      'service-account-key-file': `${this.#pki}/sa.pub`,
      'service-account-signing-key-file': `${this.#pki}/sa.key`,
    };
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const server = this.#start(this.servers.spaces[host].name, join(this.#bin, 'kube-apiserver'), ...args);
    this.#apiServers.set(host, server);
    const isReady = async (): Promise<boolean> => {
      if (!server.isRunning) throw new Error(`kube-apiserver exited: ${server.stderrTail}`);
      return (await this.servers.on(host, `curl -skf --noproxy '*' -m 3 https://127.0.0.1:6443/readyz`)).code === 0;
    };
    await waitUntil(`the API server on ${host} is ready`, isReady, PATIENCE);
  }

  killApiServer(host: Host): Promise<void> {
    return this.#apiServers.get(host)!.stop();
  }

  /** The link goes first, so that no client receives a reset. */
  powerOff(host: Host): void {
    this.servers.lan.ip(`link set ${host} down`);
    this.servers.killAll(host);
    this.servers.spaces[host].ip('address flush dev eth0');
  }

  /** Waits until one node with an API server has the virtual IP, and returns it. */
  async active(): Promise<ApiHost> {
    const holder = (): ApiHost | undefined => API_HOSTS.find((it) => this.servers.holders(API_ADDRESS).join() === it);
    await waitUntil('a node with an API server has the virtual IP', holder, PATIENCE);
    return holder()!;
  }

  /**
   * Follows the ConfigMap with `kubectl get --watch` during a fault, and returns the longest time without a change. kubectl
   * ends when its watch breaks, so a loop starts it again, as an informer would reconnect. Throws if it stays blind.
   */
  async blindMsDuring(fault: () => unknown, observeMs: number): Promise<number> {
    const watch = this.#kubectl('get', 'configmap', 'clock', '--watch', '--output=jsonpath={.data.time}{"\\n"}');
    const loop = spawn('sh', ['-c', 'while :; do ip "$@"; sleep 0.1; done', '-', ...watch], {
      stdio: ['ignore', 'pipe', 'ignore'],
      detached: true,
    });
    let [seenAt, longestMs] = [0, 0];
    createInterface(loop.stdout).on('line', () => {
      longestMs = Math.max(longestMs, performance.now() - seenAt);
      seenAt = performance.now();
    });
    const seesChange = (since = performance.now()): Promise<void> =>
      waitUntil('the watch sees a change', () => seenAt > since, RECOVERY);
    try {
      await seesChange();
      await sleep(2000);
      longestMs = 0;
      await fault();
      await sleep(observeMs);
      await seesChange();
      return longestMs;
    } finally {
      process.kill(-loop.pid!, 'SIGKILL');
    }
  }

  async destroy(): Promise<void> {
    await Promise.all(this.#processes.map((each) => each.stop()));
    if (existsSync(this.servers.folder)) this.servers.remove();
  }

  /** Returns the arguments of `ip` that run kubectl on the client. */
  #kubectl(...args: string[]): string[] {
    const files = [`--kubeconfig=${this.#pki}/super-admin.conf`, `--cache-dir=${this.#pki}/cache`];
    return ['netns', 'exec', this.servers.lan.name, 'env', '-i', join(this.#bin, 'kubectl'), ...files, ...args];
  }

  #start(namespace: string, ...command: string[]): BackgroundProcess {
    const started = new BackgroundProcess('ip', ['netns', 'exec', namespace, ...command]);
    this.#processes.push(started);
    return started;
  }
}
