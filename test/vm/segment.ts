/**
 * The network of a test case on this host, with one bridge per network in a dedicated namespace. QEMU's NICs are tap
 * devices on the bridges, and nodes on the host kernel attach by veth. A prober on the host kernel, which the emulation
 * does not slow down, asks who has an address.
 *
 *     guest eth0 ══ QEMU ══ tap c0 ┐ bridge sw ┌ veth ══ eth0 of a namespace (a node)
 *     guest eth1 ══ QEMU ══ tap c1 ┘           └ veth ══ eth0 of the watcher
 */

import { removeNamespace } from '../../drivers/namespaces/names.js';
import type { AddressOwnerProbeReport } from '../../drivers/namespaces/prober.js';
import { NetworkProbeProcess, compileProber, monotonicMs } from '../../drivers/namespaces/prober.js';
import { runIpBatch } from '../../drivers/namespaces/shell.js';
import { addNamespace } from '../kit/namespace.js';

export interface ProbeAnswer {
  address: string;
  mac: string;
  at: number;
}

export class VmNetwork {
  readonly namespace: string;
  readonly #nodes: string[] = [];
  readonly #probers: NetworkProbeProcess[] = [];
  /** Every answer that the watcher received, oldest first. */
  readonly answers: ProbeAnswer[] = [];

  private constructor(namespace: string) {
    this.namespace = namespace;
  }

  /** Builds the network. `cards` names the bridge for each of the guest's NICs, in order. */
  static async build(name: string, cards: readonly string[]): Promise<VmNetwork> {
    if (process.getuid?.() !== 0) throw new Error('This case needs root, to create a namespace with tap devices.');
    const segment = new VmNetwork(`btvm${process.pid}-${name}`);
    addNamespace(segment.namespace);
    await runIpBatch(segment.namespace, [
      'link set lo up',
      ...[...new Set(cards)].flatMap((bridge) => [
        `link add ${bridge} type bridge stp_state 0 forward_delay 0 mcast_snooping 0`,
        `link set ${bridge} up`,
      ]),
      ...cards.flatMap((bridge, i) => [`tuntap add c${i} mode tap`, `link set c${i} master ${bridge} up`]),
    ]);
    return segment;
  }

  /** Returns the QEMU arguments for `count` NICs from tap `first` on, each with the ID by which the monitor unplugs it. */
  static cards(count: number, first = 0): string[] {
    return Array.from({ length: count }, (_, i) => first + i)
      .map((i) => [
        ...['-netdev', `tap,id=n${i},ifname=c${i},script=no,downscript=no`],
        ...['-device', `virtio-net-pci,id=card${i},netdev=n${i},romfile=,mac=${guestNicMac(i)}`],
      ])
      .flat();
  }

  /** Adds a node on the host kernel, and attaches its eth0, eth1 and so on to these bridges in order. */
  async addNode(node: string, bridges: readonly string[]): Promise<string> {
    const namespace = `${this.namespace}-${node}`;
    this.#nodes.push(namespace);
    addNamespace(namespace);
    await runIpBatch(namespace, ['link set lo up']);
    for (const [i, bridge] of bridges.entries()) {
      const port = `${node}${i}`;
      await runIpBatch(this.namespace, [
        `link add ${port} type veth peer name eth${i} netns ${namespace}`,
        `link set ${port} master ${bridge} up`,
      ]);
      await runIpBatch(namespace, [`link set eth${i} up`]);
    }
    return namespace;
  }

  /** Adds a watcher host with the address `own`, which asks every 20 ms who has these addresses. */
  async watch(bridge: string, own: string, addresses: readonly string[]): Promise<void> {
    const namespace = await this.addNode('watcher', [bridge]);
    await runIpBatch(namespace, [`address add ${own} dev eth0`]);
    const words = addresses.flatMap((address) => ['watch', address, 'eth0']);
    const take = (told: AddressOwnerProbeReport): void => {
      if ('mac' in told) this.answers.push({ address: told.who, mac: told.mac, at: told.at });
    };
    this.#probers.push(await NetworkProbeProcess.start(await compileProber(), namespace, 'watcher', words, take));
  }

  /** Returns the longest gap between answers for the address after `since`, including a gap that is still ongoing. */
  gapMs(address: string, since: number): number {
    const times = this.answers.filter((one) => one.address === address && one.at >= since).map(({ at }) => at);
    const marks = [since, ...times, monotonicMs()];
    return Math.max(...marks.slice(1).map((at, i) => at - marks[i]!));
  }

  /** Returns the MAC of the latest answer for the address. */
  lastAnsweringMac(address: string): string | undefined {
    return this.answers.findLast((one) => one.address === address)?.mac;
  }

  async destroy(): Promise<void> {
    for (const prober of this.#probers) await prober.stop();
    for (const namespace of [...this.#nodes, this.namespace]) await removeNamespace(namespace);
  }
}

export function guestNicMac(i: number): string {
  return `52:54:00:ba:70:${i.toString(16).padStart(2, '0')}`;
}
