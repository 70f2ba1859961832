/** Builds the network for the tests of relayed moves: a source node `a`, a destination node `b` and a client on one switch. */

import { execFileSync, spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import type { GateOutcome } from '../../../src/core/input.js';
import type { ConnectionsCounted, DrainAction, GateRelay } from '../../../src/core/io/relay.js';
import { Namespace } from './inside.js';
import type { FromWriter, ToWriter, WriterSetting } from './inside/gate-process.js';
import { NamespaceProcess } from './process.js';

const WRITER = new URL('./inside/gate-process.ts', import.meta.url);
const TRAFFIC = new URL('./inside/relay-traffic.js', import.meta.url);

export const VIPS = ['10.77.9.200', 'fd77:9::200'];
export const CLIENT_IPS = ['10.77.9.3', 'fd77:9::3'];
export const MAC = { a: '02:00:00:00:09:01', b: '02:00:00:00:09:02', client: '02:00:00:00:09:03' } as const;

/**
 * Gives a process real-time priority, as batond has it. On a busy host, an answer could otherwise take longer than the
 * linger time.
 */
function prioritize(pid: number): void {
  spawnSync('chrt', ['--all-tasks', '--fifo', '--pid', '1', String(pid)]);
}

/** The process `relay-traffic.js`, which is a server or a client. */
export class Traffic extends NamespaceProcess<unknown[], { result: unknown }> {
  #isPrioritized = false;

  constructor(namespace: string) {
    super({ name: namespace }, TRAFFIC);
  }

  async call<T>(request: string, ...args: unknown[]): Promise<T> {
    this.send([request, ...args]);
    const { result } = await this.next(() => true);
    // The process starts at normal priority, so that loading its modules does not hold up the host.
    if (!this.#isPrioritized) prioritize(this.pid);
    this.#isPrioritized = true;
    return result as T;
  }
}

export class Host {
  readonly ns: Namespace;
  readonly #traffic: Traffic;
  #gate: NamespaceProcess<ToWriter, FromWriter> | undefined;

  constructor(
    readonly name: keyof typeof MAC,
    lan: Namespace,
  ) {
    this.ns = new Namespace('relay', name);
    const number = MAC[name].at(-1)!;
    lan.ip(`link add to-${name} type veth peer name eth0 address ${MAC[name]} netns ${this.ns.name}`);
    lan.ip(`link set to-${name} master br0 up`);
    this.ns.run('sysctl', '-qw', 'net/ipv4/conf/all/arp_announce=2', 'net/ipv6/conf/eth0/accept_dad=0');
    this.ns.ip('link set eth0 up');
    const addresses = [`10.77.9.${number}/24`, `fd77:9::${number}/64`, ...(name === 'client' ? [] : VIPS)];
    for (const address of addresses) this.ns.ip(`addr add ${address} dev eth0${address.includes(':') ? ' nodad' : ''}`);
    this.#traffic = new Traffic(this.ns.name);
  }

  call<T>(request: string, ...args: unknown[]): Promise<T> {
    return this.#traffic.call(request, ...args);
  }

  /** Starts the gate's process, after killing the previous one. */
  async startGate(setting: Partial<WriterSetting> = {}): Promise<void> {
    await this.#gate?.end();
    const all: WriterSetting = { addresses: VIPS, nics: ['eth0'], renewLateMaxMs: 20, ...setting };
    this.#gate = new NamespaceProcess(this.ns, WRITER, JSON.stringify(all));
    expect(await this.next('relay-probed')).toEqual({ kind: 'relay-probed', error: null });
    prioritize(this.#gate.pid);
  }

  signalGate(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#gate!.signal(signal);
  }

  next<K extends FromWriter['kind']>(kind: K): Promise<Extract<FromWriter, { kind: K }>> {
    return this.#gate!.next((said): said is Extract<FromWriter, { kind: K }> => said.kind === kind);
  }

  relay(step: GateRelay['step'], drains: boolean, more: Partial<GateRelay> = {}): GateRelay {
    const peerMac = MAC[this.name === 'a' ? 'b' : 'a'];
    return { id: 'web 2', step, drains, addresses: VIPS, nic: 'eth0', mac: MAC[this.name], peerMac, ...more };
  }

  async tryWrite(held: string[], relays: GateRelay[], forMs: number | null = 60_000): Promise<GateOutcome> {
    this.#gate!.send({ ask: 'write', id: 1, held, forMs, relays });
    return (await this.next('gate-written')).outcome;
  }

  async write(held: string[], relays: GateRelay[] = [], forMs: number | null = 60_000): Promise<void> {
    expect(await this.tryWrite(held, relays, forMs)).toEqual({ ok: true });
  }

  /** Returns the number of connections, or the error. */
  async drain(does: DrainAction['does']): Promise<number | string> {
    const { count, error } = await this.count(does);
    return error ?? count;
  }

  count(does: DrainAction['does']): Promise<ConnectionsCounted> {
    const order = { relay: 'web 2', addresses: VIPS, peerAddresses: ['10.77.9.2', 'fd77:9::2'], does };
    this.#gate!.send({ ask: 'burst', orders: [{ kind: 'drain-connections', ...order }] });
    return this.next('connections-counted');
  }

  nft(script: string): string {
    return execFileSync('ip', ['netns', 'exec', this.ns.name, 'nft', '-f', '-'], { input: script, encoding: 'utf8' });
  }

  /** Makes this host send its packets for the virtual IPs to a node, whatever the nodes announce. */
  sendTo(node: Host): void {
    for (const address of VIPS) this.ns.ip(`neigh replace ${address} lladdr ${MAC[node.name]} dev eth0 nud permanent`);
  }

  async end(): Promise<void> {
    await Promise.all([this.#gate?.end(), this.#traffic.end()]);
    this.ns.remove();
  }
}

export class RelayNetwork {
  readonly #lan = new Namespace('relay', 'lan');
  readonly a: Host;
  readonly b: Host;
  readonly client: Host;

  constructor() {
    this.#lan.ip('link add br0 up type bridge stp_state 0 forward_delay 0 mcast_snooping 0');
    this.a = new Host('a', this.#lan);
    this.b = new Host('b', this.#lan);
    this.client = new Host('client', this.#lan);
  }

  /** Starts the gates and the servers. Node `a` holds the virtual IPs, and the client sends to it. */
  async start(setting: Partial<WriterSetting> = {}): Promise<void> {
    await Promise.all(
      [this.a, this.b].flatMap((node) => [node.startGate(setting), node.call('serve', node.name, VIPS)]),
    );
    await this.client.call('receive', CLIENT_IPS);
    await this.a.write(VIPS);
    this.client.sendTo(this.a);
  }

  async end(): Promise<void> {
    await Promise.all([this.a, this.b, this.client].map((host) => host.end()));
    this.#lan.remove();
  }
}
