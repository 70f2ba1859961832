import { macvlanName } from '../../base/macvlan.js';
import type { Ms } from '../../base/time.js';
import type { Action, KernelNetworkChange } from '../../core/action.js';
import type { Address, Input, ProgramRun } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import {
  floatingAddressesOfPackage,
  type FloatingAddress,
  findFloatingAddress,
} from '../../core/takeover/floating/floating-address.js';
import { BATON_ADDRESS_PROTOCOL } from '../../core/takeover/nic-config/identity.js';
import { hasProgramFailedOrExited, isRunInProgress, programsOfPackage } from '../../core/takeover/program/stack.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** The tolerance for kernel timeouts, which are rounded to whole jiffies, and for clock drift. */
const ROUNDING_MS: Ms = 12;

interface ServedAddress {
  floating: FloatingAddress;
  /** The end of the lease that the previous daemon run wrote into the kernel. */
  endsAt: Ms;
  powerLosses: number;
  machine: Node;
  /** Whether the kernel listed the address before one of the node's own IPv4 addresses at the daemon's last input. */
  precedesOwnAddress: boolean;
}

/**
 * Rule S13: a daemon that restarts within its lease loses no packet and runs no script. The node keeps answering for
 * its addresses until the kernel's lease ends, and a package that continues without a gap is adopted instead of
 * started. The exceptions are:
 * - The stored cluster state places the package elsewhere, or the cluster has decided that it must leave, even if that
 *   is revoked right away.
 * - A daemon that returns with a different configuration assumes no lease longer than its own timing allows, and gets
 *   none under the old file.
 * - An address with its own MAC may leave a NIC that its network has failed over from. A MAC is never sent from two
 *   ports (rule S8), so it is removed from one NIC before it is tested on the other.
 * - An IPv4 address that precedes one of the node's own is removed and added again, with or without a restart. It would
 *   otherwise be the source address of the node's connections.
 */
export class HitlessRestartInvariant implements Invariant {
  readonly name = 'S13';
  readonly #facts: ClusterFacts;
  /** The addresses that must keep being served, keyed by node and address, such as `alpha 10.77.0.100`. */
  readonly #kept = new Map<string, ServedAddress>();
  /** Maps a node's network to the NIC that it last failed over to. */
  readonly #switchedTo = new Map<string, string>();
  /** Maps each package to its newest committed placement. */
  readonly #placed: Record<string, string> = {};

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind === 'program-changed') this.#excuse(node, input.run);
    // A new configuration file may remove any address from the node.
    if (input.kind === 'file-taken') {
      for (const address of this.#facts.floating) this.#kept.delete(`${node} ${address}`);
    }
    if (input.kind !== 'started') return this.#excuseHalts(node, machine);
    const host = this.#facts.host(node);
    for (const address of this.#facts.floating) {
      const key = `${node} ${address}`;
      this.#kept.delete(key);
      const floating = findFloatingAddress(machine.cluster, address);
      if (!floating || input.durable === null || !host.gateStands || host.leaseLeftMs <= ROUNDING_MS) continue;
      if (!this.#facts.answering(address).includes(node) || !host.lets(address)) continue;
      // Skip an address that another program added while no daemon ran, because baton removes it and adds it again if
      // it belongs there.
      if (!this.#owns(node, address, ({ protocol }) => protocol === BATON_ADDRESS_PROTOCOL)) continue;
      // Skip a package that was ordered to leave the node before this daemon started, although the order may not have
      // reached this node's disk.
      if (isToLeave(node, this.#placed[floating.package])) continue;
      if (!areAllRunning(machine, floating.package, input.runs ?? [])) continue;
      const { nodeTimeoutMs, marginMs } = machine.cluster.timing;
      const knownMs = Math.min(host.leaseLeftMs, nodeTimeoutMs - marginMs);
      const endsAt = this.#facts.now() + knownMs - ROUNDING_MS;
      this.#kept.set(key, { floating, endsAt, powerLosses: host.powerLosses, machine, precedesOwnAddress: false });
    }
  }

  stepped(node: string, _input: Input, actions: readonly Action[]): void {
    if (this.#kept.size === 0) return;
    for (const [key, kept] of this.#kept) {
      if (key.startsWith(`${node} `)) {
        kept.precedesOwnAddress = this.#precedesOwnAddress(node, kept.floating.prefix.address);
      }
    }
    for (const action of actions) {
      if (action.kind !== 'run-program' || action.run.does === 'monitor') continue;
      for (const { prefix } of floatingAddressesOfPackage(this.#facts.cluster, action.run.package)) {
        this.#end(node, prefix.address, `ran the ${action.run.does} command of ${action.run.name}`, () => true);
      }
    }
  }

  /** Stops checking a package when one of its programs changes state for a reason other than the restart. */
  #excuse(node: string, run: ProgramRun): void {
    for (const [key, { floating }] of this.#kept) {
      if (floating.package === run.package && key.startsWith(`${node} `)) this.#kept.delete(key);
    }
  }

  /**
   * Stops checking packages that are ordered to stop. Such an order may reach the disk with a new coordinator's first
   * cluster state and be revoked in the next.
   */
  #excuseHalts(node: string, { state }: Node): void {
    if (this.#kept.size === 0) return;
    for (const [key, { floating }] of this.#kept) {
      const isHalted = state.membership.record.document?.placements[floating.package]?.state === 'halt';
      if (isHalted && key.startsWith(`${node} `)) this.#kept.delete(key);
    }
  }

  made(node: string, step: KernelNetworkChange): void {
    if (step.do !== 'delete-address') return;
    const { local } = step.address;
    const isOff = ({ floating, precedesOwnAddress }: ServedAddress): boolean =>
      !this.#owns(node, local) && !precedesOwnAddress && !this.#mustLeaveNic(node, step.nic, floating);
    this.#end(node, local, `removed ${local}`, isOff);
  }

  changed(): void {
    if (this.#kept.size === 0) return;
    for (const [key, { powerLosses }] of [...this.#kept]) {
      const [node, address] = key.split(' ') as [string, string];
      const host = this.#facts.host(node);
      if (host.powerLosses !== powerLosses || !host.gateStands) this.#kept.delete(key);
      else this.#end(node, address, `closed its gate for ${address}`, () => !host.lets(address));
    }
  }

  journalled({ event, node, net = '', package: name, to = '', cause, evidence }: NodeEvent): void {
    if (event === 'switch-started') this.#switchedTo.set(this.#netKey(node, net), to);
    if (event === 'committed') this.#releaseMovedPackages((evidence?.['placed'] ?? {}) as Record<string, string>);
    if (event !== 'package' || to !== 'running') return;
    for (const [key, kept] of this.#kept) {
      if (kept.floating.package !== name || !key.startsWith(`${node} `)) continue;
      this.#kept.delete(key);
      if (this.#facts.now() < kept.endsAt && cause !== 'adopted') {
        this.#facts.violated(
          'S13',
          `${node} started package ${name} again (${cause}) instead of adopting it, although its lease was still valid`,
        );
      }
    }
  }

  #releaseMovedPackages(placed: Readonly<Record<string, string>>): void {
    Object.assign(this.#placed, placed);
    for (const [key, { floating }] of this.#kept) {
      if (isToLeave(key.split(' ')[0]!, placed[floating.package])) this.#kept.delete(key);
    }
  }

  /**
   * Returns the key of a node's network. It includes the boot, because a power loss resets the network to the host's
   * own configuration.
   */
  #netKey(node: string, net: string): string {
    return `${node} ${this.#facts.host(node).powerLosses} ${net}`;
  }

  /**
   * Returns whether the address must be removed from this NIC or macvlan before it can follow its network to another
   * NIC.
   */
  #mustLeaveNic(node: string, nic: string, { net, mac }: FloatingAddress): boolean {
    const to = this.#switchedTo.get(this.#netKey(node, net));
    return to !== undefined && mac !== undefined && nic !== to && nic !== macvlanName(to, mac);
  }

  #precedesOwnAddress(node: string, address: string): boolean {
    for (const { addresses } of this.#facts.host(node).nics()) {
      const order = addresses.filter(({ family }) => family === 4).map(({ local }) => local);
      const position = order.indexOf(address);
      if (position >= 0) return order.slice(position + 1).some((later) => !this.#facts.floating.includes(later));
    }
    return false;
  }

  #owns(node: string, address: string, isOurs: (address: Address) => boolean = () => true): boolean {
    for (const { addresses } of this.#facts.host(node).nics()) {
      if (addresses.some((one) => one.local === address && isOurs(one))) return true;
    }
    return false;
  }

  #end(node: string, address: string, how: string, isOver: (kept: ServedAddress) => boolean): void {
    const key = `${node} ${address}`;
    const kept = this.#kept.get(key);
    if (kept === undefined || !isOver(kept)) return;
    this.#kept.delete(key);
    const leftMs = kept.endsAt - this.#facts.now();
    if (leftMs <= 0 || this.#isTakenAway(node, kept)) return;
    this.#facts.violated(
      'S13',
      `batond on ${node} was restarted with a valid lease, but ${how} ${leftMs.toFixed(1)} ms before the lease expired`,
    );
  }

  #isTakenAway(node: string, { floating, machine }: ServedAddress): boolean {
    const { membership, takeover } = machine.state;
    const placement = membership.record.document?.placements[floating.package];
    // The address need not be kept if a configuration that was applied just before the restart moved it to another
    // package. Rule F4 puts such an address on hold, so that no node serves it.
    if (membership.record.document?.file?.barred?.includes(floating.prefix.address)) return true;
    return takeover.stopping !== null || placement?.node !== node || placement.state !== 'run';
  }
}

/**
 * Returns whether the placement makes the node release the package. For alpha, that is `alpha halt 1.3` or a placement
 * on another node, such as `beta run 1.3`.
 */
function isToLeave(node: string, placed = ''): boolean {
  const [to, state] = placed.split(' ');
  return state === (to === node ? 'halt' : 'run');
}

/** Returns whether all programs of the package are running, with no command in progress or awaiting evaluation. */
function areAllRunning({ cluster }: Node, name: string, runs: readonly ProgramRun[]): boolean {
  const own = runs.filter((run) => run.package === name);
  const programs = programsOfPackage(cluster, name);
  const isRunning = (run: ProgramRun): boolean =>
    run.does === 'start' &&
    run.program === programs[run.rank]?.id &&
    !(isRunInProgress(run) || hasProgramFailedOrExited(run) || run.endedBy);
  return own.length === programs.length && own.every(isRunning);
}
