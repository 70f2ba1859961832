/** Runs a netlink worker thread for tests inside a network namespace, and records its messages with their arrival times. */

import { execFileSync } from 'node:child_process';
import { MessageChannel, Worker, type MessagePort } from 'node:worker_threads';
import {
  NetlinkWorkerConnection,
  type FromNetlinkWorker,
  type NetlinkWorkerConfig,
  type ToNetlinkWorker,
} from '../../../../drivers/linux/host-network/netlink-worker-port.js';
import { PriorityLoan } from '../../../../drivers/linux/runtime/priority-loan.js';
import type { KernelNetworkChange } from '../../../../src/core/action.js';
import type { Address, NicObservation, Route } from '../../../../src/core/input.js';
import { OBSERVED_SYSCTLS } from '../../../../src/core/takeover/host/settings.js';
import { createTempDirectory, removeDirectory } from '../../../kit/directory.js';

export const ip = (line: string): string => execFileSync('ip', line.split(' '), { encoding: 'utf8', stdio: 'pipe' });
export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

type TimedMessage = FromNetlinkWorker & { at: number };

export class NetlinkWorkerBench {
  readonly runDir: string;
  readonly said: TimedMessage[] = [];
  readonly loan = new PriorityLoan();
  readonly worker: Worker;
  readonly port: MessagePort;
  #wake: () => void = () => undefined;

  constructor(nics: string[], peers: string[] = [], runDir = createTempDirectory('netlink')) {
    this.runDir = runDir;
    const { port1, port2 } = new MessageChannel();
    const program = new URL('../../../../drivers/linux/host-network/netlink-worker.js', import.meta.url);
    this.worker = new Worker(program, { workerData: port2, transferList: [port2] });
    this.port = port1;
    const priorityLoan = this.loan.memory;
    port1.postMessage({
      nics,
      peers,
      settings: [...OBSERVED_SYSCTLS],
      runDir,
      priorityLoan,
    } satisfies NetlinkWorkerConfig);
    port1.on('message', (message: FromNetlinkWorker) => {
      this.said.push({ ...message, at: performance.now() });
      this.#wake();
    });
    this.worker.on('error', (error) => {
      throw error;
    });
  }

  post(message: ToNetlinkWorker): void {
    this.port.postMessage(message);
  }

  /** Waits for the first message that matches, starting at index `from`. */
  async until<T>(matches: (said: TimedMessage) => T | undefined | false, from = 0): Promise<T> {
    const deadline = performance.now() + 20_000;
    for (let i = from; ; i++) {
      for (; i < this.said.length; i++) {
        const found = matches(this.said[i] as TimedMessage);
        if (found) return found;
      }
      if (performance.now() > deadline) throw new Error(`never said; last: ${JSON.stringify(this.said.slice(-3))}`);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        setTimeout(resolve, 100);
      });
      i--;
    }
  }

  /** Waits for the first observation of the NIC that matches, starting at index `from`. */
  observed(
    nic: string,
    matches: (seen: NicObservation) => boolean,
    from = 0,
  ): Promise<TimedMessage & { seen: NicObservation }> {
    return this.until((said) => {
      const seen = said.kind === 'host-observed' && said.nics.find((each) => each.nic === nic);
      return seen && matches(seen) && { ...said, seen };
    }, from);
  }

  missing(nic: string, from = 0): Promise<TimedMessage> {
    return this.until((said) => said.kind === 'host-observed' && said.missing.includes(nic) && said, from);
  }

  /** Returns the number of messages so far that contain an observation of the NIC. */
  countObservations(nic: string): number {
    return this.said.filter((said) => said.kind === 'host-observed' && said.nics.some((each) => each.nic === nic))
      .length;
  }

  async end(): Promise<void> {
    await this.worker.terminate();
    removeDirectory(this.runDir);
  }

  async change(
    id: number,
    steps: KernelNetworkChange[],
    undo?: KernelNetworkChange[],
    record?: { switch?: unknown; ledger?: unknown },
  ) {
    const begin = performance.now();
    const connection = new NetlinkWorkerConnection(this.port, this.loan);
    connection.post({ kind: 'change-host', id, steps, ...(undo && { undo }), ...(record && { record }) });
    const said = await this.until((each) => each.kind === 'host-changed' && each.id === id && each);
    return { said, tookMs: said.at - begin };
  }
}

export const address = (text: string, more: Partial<Address> = {}): Address => {
  const [local = '', length] = text.split('/');
  const family = local.includes(':') ? 6 : 4;
  return { family, local, prefixLength: Number(length), scope: 0, flags: family === 6 ? 2 : 0, ...more };
};

export const route = (destination: string, nic: string, more: Partial<Route> = {}): Route => {
  const family = destination.includes(':') ? 6 : 4;
  return { family, destination, table: 254, protocol: 4, scope: 0, type: 1, tos: 0, nic, flags: 0, ...more };
};

/** Returns the steps that move 10.7.0.1, fd07::1 and three routes from one NIC to another, in make-before-break order. */
export function interfaceFailoverSteps(
  from: string,
  to: string,
): { steps: KernelNetworkChange[]; undo: KernelNetworkChange[] } {
  const pairs: [KernelNetworkChange, KernelNetworkChange][] = [];
  const addresses = [address('10.7.0.1/24', { label: from }), address('fd07::1/64')];
  const routes = [
    route('0.0.0.0/0', '', { gateway: '10.7.0.254' }),
    route('10.200.0.0/16', '', { gateway: '10.7.0.253', metric: 50, metrics: { 2: 1400 } }),
    route('::/0', '', { gateway: 'fd07::fe', metric: 1024 }),
  ];
  for (const each of addresses) {
    pairs.push([
      { do: 'add-address', nic: to, address: each },
      { do: 'delete-address', nic: to, address: each },
    ]);
  }
  for (const each of routes) {
    pairs.push([
      { do: 'replace-route', route: { ...each, nic: to } },
      { do: 'replace-route', route: { ...each, nic: from } },
    ]);
  }
  for (const each of addresses) {
    pairs.push([
      { do: 'delete-address', nic: from, address: each },
      { do: 'add-address', nic: from, address: each },
    ]);
  }
  return { steps: pairs.map(([step]) => step), undo: pairs.map(([, undo]) => undo) };
}

export function buildNics(): void {
  for (const nic of ['eth0', 'eth1']) {
    ip(`link add ${nic} type veth peer name p-${nic}`);
    execFileSync('sysctl', ['-qw', `net.ipv6.conf.${nic}.accept_dad=0`]);
    ip(`link set ${nic} up`);
    ip(`link set p-${nic} up`);
  }
  ip('addr add 10.7.0.1/24 dev eth0');
  ip('addr add fd07::1/64 dev eth0 nodad');
  ip('route add default via 10.7.0.254 proto static');
  ip('route add 10.200.0.0/16 via 10.7.0.253 proto static metric 50 mtu 1400');
  ip('-6 route add default via fd07::fe dev eth0 proto static');
}
