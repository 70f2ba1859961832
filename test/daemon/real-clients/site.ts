/** One row's share of the cluster: its package, addresses, ports and servers, and the changes that can be made to them. */

import { isIPv6 } from 'node:net';
import type { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { BackgroundProcess, loadNftRules, runOrThrow } from '../../../drivers/namespaces/shell.js';
import { SERVERS, type ServerSettings, type Service } from './servers.js';

export type Family = 4 | 6;
export type NodeName = 'alpha' | 'beta';

export const NODES: NodeName[] = ['alpha', 'beta'];
/** The last parts of the addresses. */
export const HOSTS = { alpha: 1, beta: 2, clients: [11, 12, 13, 14, 15], router: 254 };

export function addressOf(family: Family, host: number): string {
  return family === 4 ? `10.77.0.${host}` : `fd77::${host}`;
}

/** Returns the nftables expression that matches packets with one of these source or destination addresses. */
export function match(field: 'saddr' | 'daddr', ...addresses: string[]): string {
  return `${isIPv6(addresses[0]!) ? 'ip6' : 'ip'} ${field} { ${addresses.join(', ')} }`;
}

export class Site {
  readonly name: string;
  /** The virtual IPs. The package has `second` or `otherFamily` only if a client uses it. */
  readonly addresses: { first: string; second: string; otherFamily: string };
  /** A server listens on `extra` only if the row asks for it. */
  readonly ports: { main: number; extra: number };
  readonly loopback: string;
  readonly transport: 'tcp' | 'udp';
  readonly #processes = new Map<string, BackgroundProcess>();
  readonly #tables: { host: string; table: string }[] = [];

  constructor(
    readonly lab: NamespacesLab,
    readonly family: Family,
    readonly service: Service,
    index: number,
  ) {
    this.name = `row${index}`;
    this.addresses = {
      first: addressOf(family, 100 + index),
      second: addressOf(family, 170 + index),
      otherFamily: addressOf(family === 4 ? 6 : 4, 100 + index),
    };
    this.ports = { main: 8000 + index, extra: 9000 + index };
    this.transport = service === 'nginx' || service === 'redis' ? 'tcp' : 'udp';
    this.loopback = family === 4 ? '127.0.0.1' : '::1';
  }

  /** The nftables expression for requests to the main port, on the first address unless another is given. */
  requests(address = this.addresses.first, port = this.ports.main): string {
    return `${match('daddr', address)} ${this.transport} dport ${port}`;
  }

  /** The nftables expression for the answers to these requests. */
  answers(): string {
    return `${match('saddr', this.addresses.first)} ${this.transport} sport ${this.ports.main}`;
  }

  settingsOn(node: NodeName, port = this.ports.main): ServerSettings {
    return { folder: this.lab.pathOf(node, `server-${port}`), port };
  }

  run(host: string, ...command: string[]): Promise<string> {
    return runOrThrow('ip', ['netns', 'exec', this.lab.namespaceOf(host), ...command]);
  }

  spawn(host: string, key: string, command: string[]): void {
    const args = ['netns', 'exec', this.lab.namespaceOf(host), ...command];
    this.#processes.set(`${host} ${key}`, new BackgroundProcess('ip', args));
  }

  /** Starts the server, or restarts it with these settings. */
  async serve(node: NodeName, changes: Partial<ServerSettings> = {}): Promise<void> {
    const settings = { ...this.settingsOn(node, changes.port), ...changes };
    const command = SERVERS[this.service](settings);
    await this.kill(node, settings.port);
    this.spawn(node, String(settings.port), command);
  }

  reload(node: NodeName, changes: Partial<ServerSettings> = {}): void {
    SERVERS[this.service]({ ...this.settingsOn(node), ...changes });
    process.kill(this.#processes.get(`${node} ${this.ports.main}`)!.pid!, 'SIGHUP');
  }

  async kill(node: NodeName, port = this.ports.main): Promise<void> {
    await this.#processes.get(`${node} ${port}`)?.stop();
  }

  /** Adds a rule that counts its packets. The hook `ingress` is that of the switch port to which alpha is connected. */
  async filter(
    host: NodeName | 'switch',
    hook: 'input' | 'output' | 'prerouting' | 'ingress',
    packets: string,
    action = 'drop',
  ): Promise<void> {
    const table = `${hook === 'ingress' ? 'netdev' : 'inet'} ${this.name}_${this.#tables.length}`;
    const type = `type ${hook === 'prerouting' ? 'nat' : 'filter'} hook ${hook}${hook === 'ingress' ? ' device p1' : ''}`;
    this.#tables.push({ host, table });
    const rules = `table ${table} { chain rules { ${type} priority 0; ${packets} counter ${action}; }; }`;
    await loadNftRules(this.lab.namespaceOf(host), rules);
  }

  /** Returns how many packets the first rule has matched, or null if there is no rule. */
  async filteredPackets(): Promise<number | null> {
    const [first] = this.#tables;
    if (first === undefined) return null;
    return Number(/counter packets (\d+)/.exec(await this.run(first.host, 'nft', `list table ${first.table}`))![1]);
  }

  /** Returns the last output of the processes that have ended. */
  logs(): string[] {
    const ended = [...this.#processes].filter(([, { isRunning }]) => !isRunning);
    return ended.map(([key, { stderrTail }]) => `${key}: ${stderrTail.slice(-400)}`);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#processes.values()].map((each) => each.stop()));
  }
}
