import type { NodeKernelState } from '../../../drivers/lab.js';
import type { KernelNetworkChange } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { maxKernelChangeMs } from './bounds.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { ConditionTimeLimitTracker } from './overdue.js';

/**
 * Reports each node's own addresses that are on another node, which rule S3 forbids. It checks all kernels' address
 * tables at one moment. `owned` maps each node to its addresses.
 */
export function findMisplacedAddresses(
  owned: Readonly<Record<string, readonly string[]>>,
  truths: Readonly<Record<string, NodeKernelState>>,
): string[] {
  const wrong: string[] = [];
  for (const [other, { addresses }] of Object.entries(truths)) {
    const there = new Set(Object.values(addresses).flatMap((on) => on.map((prefix) => prefix.split('/')[0]!)));
    for (const [owner, own] of Object.entries(owned)) {
      if (owner !== other) {
        for (const address of own) {
          if (there.has(address)) wrong.push(`S3: ${address} belongs to ${owner}, but is configured on ${other}`);
        }
      }
    }
  }
  return wrong;
}

/**
 * Rule S3: a stationary address (a node's own address) is never on another node, and is on exactly one NIC of its own
 * node. It may be on two NICs or none for no longer than an interface failover takes. If another program added it to a
 * second NIC or removed it, that is excused until the daemon's netlink worker changes it.
 */
export class StationaryAddressInvariant implements Invariant {
  readonly name = 'S3';
  readonly #facts: ClusterFacts;
  /** Maps each stationary address to its node. */
  readonly #owner = new Map<string, string>();
  /** The addresses whose last addition or removal was made by their node's netlink worker. */
  readonly #changedByWorker = new Set<string>();
  /** Maps each address to the number of NICs that it was last seen on. */
  readonly #count = new Map<string, number>();
  readonly #overdue: ConditionTimeLimitTracker;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
    this.#overdue = new ConditionTimeLimitTracker(facts, maxKernelChangeMs());
    for (const node of facts.cluster.nodes) {
      for (const { addresses } of node.nets) for (const { address } of addresses) this.#owner.set(address, node.name);
    }
  }

  /** Follows the node's own addresses through a change of its configuration. */
  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind !== 'started' && input.kind !== 'file-taken') return;
    const { nodes } = input.kind === 'started' ? machine.cluster : input.cluster;
    const own = nodes
      .find(({ name }) => name === node)!
      .nets.flatMap(({ addresses }) => addresses.map(({ address }) => address));
    for (const [address, owner] of this.#owner) {
      if (owner === node && !own.includes(address)) this.#owner.delete(address);
    }
    for (const address of own) this.#owner.set(address, node);
  }

  made(node: string, step: KernelNetworkChange): void {
    if (step.do !== 'add-address' && step.do !== 'delete-address') return;
    const { local } = step.address;
    if (this.#owner.get(local) !== node) return;
    // Removing an address from a NIC that is set down does not count as losing it. baton does that to an address that
    // it restored in the middle of an `ifdown`, and `ifup` brings the address back.
    const isSetDown = [...this.#facts.host(node).nics()].some(({ name, admin }) => name === step.nic && !admin);
    if (step.do === 'delete-address' && isSetDown && this.#nicsWith(node, local).length === 0) {
      this.#changedByWorker.delete(local);
    } else {
      this.#changedByWorker.add(local);
    }
    this.#count.set(local, this.#nicsWith(node, local).length);
  }

  changed(touched: ReadonlySet<string>): void {
    for (const node of touched) this.#checkNode(node);
  }

  #checkNode(node: string): void {
    const counts = new Map<string, number>();
    for (const nic of this.#facts.host(node).nics()) {
      for (const { local } of nic.addresses) {
        const owner = this.#owner.get(local);
        if (owner === undefined) continue;
        if (owner !== node) {
          this.#facts.violated('S3', `${local} belongs to ${owner}, but is configured on ${node}.${nic.name}`);
        } else {
          counts.set(local, (counts.get(local) ?? 0) + 1);
        }
      }
    }
    for (const [address, owner] of this.#owner) {
      if (owner === node) this.#checkAddress(node, address, counts.get(address) ?? 0);
    }
  }

  #checkAddress(node: string, address: string, count: number): void {
    if ((this.#count.get(address) ?? 0) !== count) this.#changedByWorker.delete(address);
    this.#count.set(address, count);
    const isOurs = this.#changedByWorker.has(address) && this.#facts.host(node).powered;
    this.#overdue.note(node, address, count !== 1 && isOurs, () =>
      this.#facts.violated(
        'S3',
        `${address} must be on exactly one interface of ${node}, but is on ${this.#nicsWith(node, address).join(' and ') || 'none'}`,
      ),
    );
  }

  #nicsWith(node: string, address: string): string[] {
    const found: string[] = [];
    for (const { name, addresses } of this.#facts.host(node).nics()) {
      if (addresses.some(({ local }) => local === address)) found.push(name);
    }
    return found;
  }
}
