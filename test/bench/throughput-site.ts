/**
 * Two nodes and a client on one bridge, with a virtual IP that baton or keepalived manages. The kernel lab is not used,
 * because its switch inspects every frame, which would hide a part of the difference between the programs.
 */

import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { namespacePids, signalAll } from '../../drivers/namespaces/power.js';
import { packageRoot } from '../../src/config/version.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { addNamespace, deleteNamespace } from '../kit/namespace.js';
import { waitUntil } from '../kit/wait.js';
import { Keepalived } from './keepalived.js';

export const VIRTUAL_IP = '10.77.0.100';
const HOSTS = { alpha: '10.77.0.1', beta: '10.77.0.2', client: '10.77.0.254' };
const NODES = ['alpha', 'beta'] as const;
const DEFAULT_ADVERT_INTERVAL_S = 1;

type Host = keyof typeof HOSTS | 'switch';

export class ThroughputSite {
  /** `uncounted` is baton with `reachability: false`. */
  readonly program: 'baton' | 'uncounted' | 'keepalived';
  readonly #folder = createTempDirectory('throughput');
  readonly #namespaces: string[] = [];

  constructor(program: ThroughputSite['program']) {
    this.program = program;
  }

  /** Returns once alpha has the virtual IP. */
  async start(): Promise<void> {
    this.#addHost('switch');
    this.#ip('switch', 'link add lan up type bridge');
    await this.run('switch', ['sysctl', '-qew', 'net.bridge.bridge-nf-call-iptables=0']);
    for (const [host, address] of Object.entries(HOSTS) as [Host, string][]) {
      this.#addHost(host);
      this.#ip(
        'switch',
        `link add name ${host} master lan up type veth peer name eth0 netns ${this.#namespaceOf(host)}`,
      );
      this.#ip(host, `address add ${address}/24 dev eth0`);
      this.#ip(host, 'link set eth0 up');
    }
    if (this.program === 'keepalived') this.#startKeepalived();
    else this.#startBaton();
    await waitUntil(`${this.program} adds the virtual IP`, () => this.#ip('alpha', 'address').includes(VIRTUAL_IP));
  }

  write(name: string, text: string): string {
    const path = join(this.#folder, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  }

  /** Starts a process, which `destroy` ends. */
  spawn(host: Host, command: string[]): ChildProcess {
    return spawn('ip', ['netns', 'exec', this.#namespaceOf(host), ...command], { stdio: 'ignore' });
  }

  async run(host: Host, command: string[]): Promise<string> {
    return (await promisify(execFile)('ip', ['netns', 'exec', this.#namespaceOf(host), ...command])).stdout;
  }

  async destroy(): Promise<void> {
    for (const namespace of this.#namespaces.splice(0)) {
      await waitUntil(`the processes of ${namespace} end`, async () => {
        const pids = await namespacePids(namespace);
        signalAll(pids, 'SIGKILL');
        return pids.length === 0;
      });
      deleteNamespace(namespace);
    }
    removeDirectory(this.#folder);
  }

  #startBaton(): void {
    const counting = this.program === 'baton' ? { ports: [80, '53/udp'] } : { reachability: false };
    const cluster = {
      cluster: 'bench',
      key: this.write('key', randomBytes(32).toString('hex')),
      quorum: 'none',
      nets: { public: { heartbeat: 'public', targets: [HOSTS.client] } },
      nodes: Object.fromEntries(
        NODES.map((node) => [node, { public: { primary: 'eth0', address: `${HOSTS[node]}/24` } }]),
      ),
      packages: {
        web: { nodes: ['alpha'], ...counting, resources: [{ address: VIRTUAL_IP, net: 'public' }] },
      },
    };
    const baton = fileURLToPath(new URL('bin/baton.js', packageRoot()));
    for (const node of NODES) {
      const config = this.write(`${node}.yaml`, JSON.stringify(cluster));
      const directories = ['run', 'state'].flatMap((kind) => [`--${kind}-dir`, join(this.#folder, `${node}-${kind}`)]);
      this.spawn(node, [process.execPath, baton, 'daemon', '--node', node, '--config', config, ...directories]);
    }
  }

  #startKeepalived(): void {
    for (const [rank, node] of NODES.entries()) {
      const place = { node, rank, namespace: this.#namespaceOf(node), folder: join(this.#folder, node) };
      new Keepalived(place, DEFAULT_ADVERT_INTERVAL_S, [VIRTUAL_IP]).start();
    }
  }

  #addHost(host: Host): void {
    addNamespace(this.#namespaceOf(host));
    this.#namespaces.push(this.#namespaceOf(host));
    this.#ip(host, 'link set lo up');
  }

  #namespaceOf(host: Host): string {
    return `bt-throughput-${process.pid}-${this.program}-${host}`;
  }

  #ip(host: Host, command: string): string {
    return execFileSync('ip', ['-n', this.#namespaceOf(host), ...command.split(' ')], { encoding: 'utf8' });
  }
}
