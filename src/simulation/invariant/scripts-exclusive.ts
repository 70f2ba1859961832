import type { Cluster } from '../../base/cluster.js';
import type { Action } from '../../core/action.js';
import type { LocalPackageState } from '../../core/environment.js';
import type { Input } from '../../core/input.js';
import { isRelayed } from '../../core/membership/moves/move.js';
import type { Node } from '../../core/node.js';
import { floatingAddressesOfPackage, findFloatingAddress } from '../../core/takeover/floating/floating-address.js';
import { FencedNodeTracker, fenceTarget } from './fenced-nodes.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

type JobState = LocalPackageState['state'];

/**
 * The permitted state transitions of a package on one node. From `halting` it must go to `halted`, because a start
 * during a stop would run two commands at once.
 */
const NEXT: Readonly<Record<JobState, readonly JobState[]>> = {
  halted: ['starting'],
  starting: ['running', 'halting', 'suspended', 'starting'],
  running: ['halting', 'suspended', 'running'],
  suspended: ['starting', 'halting'],
  halting: ['halted'],
};

function isExclusive({ packages }: Cluster, name: string): boolean {
  return packages.some((pkg) => pkg.name === name && pkg.exclusive);
}

/** Returns the node from which the package is being relayed to this one, or undefined if there is no such move. */
export function relaySource({ cluster, options, state }: Node, name: string): string | undefined {
  const placement = state.membership.record.document?.placements[name];
  if (!isRelayed(placement) || isExclusive(cluster, name)) return undefined;
  return placement.node === options.node ? placement.giver.node : undefined;
}

/**
 * Rule S11: a package runs one script at a time, and starts only after its stop or the end of the lease, and after
 * fencing if that is configured. `programs-in-order.ts` checks program commands, and this class checks package states
 * and fence agents. On each node a package goes through its states in order. It does not start while another node with
 * intact nftables rules answers for one of its addresses, or reports the package while it holds a lease. A node is
 * never fenced and unfenced at once, or by two agents of one daemon. The lease of a node that was fenced after it
 * started the package does not count (rule C6c), but the node must still have stopped answering, or it violates rule S1
 * (one owner per address). `fenced-nodes.ts` covers what such a node may start itself.
 */
export class OneScriptAtATimeInvariant implements Invariant {
  readonly name = 'S11';
  readonly #facts: ClusterFacts;
  /**
   * Maps a node and package, such as `alpha web`, to the package's last logged state on that node. It is absent if a
   * recording begins mid-run and nothing was logged yet.
   */
  readonly #jobs = new Map<string, JobState>();
  /** Maps each node to its running fence agents, and each agent's ID to the node that it fences or unfences. */
  readonly #agents = new Map<string, Map<string, string>>();
  readonly #fenced: FencedNodeTracker;
  /**
   * Maps each node to its number of power losses when its daemon started. The next power loss ends all packages that it
   * runs.
   */
  readonly #powerLosses = new Map<string, number>();
  /** Maps each node to the configuration that its daemon runs, or ran last. */
  readonly #clusters = new Map<string, Cluster>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
    this.#fenced = new FencedNodeTracker(facts);
  }

  /** Resets the tracked state of each package that a new configuration adds or removes. */
  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind !== 'file-taken') return;
    for (const { name } of [...machine.cluster.packages, ...input.cluster.packages]) {
      if (![machine, input].every(({ cluster }) => cluster.packages.some((pkg) => pkg.name === name))) {
        this.#jobs.set(`${node} ${name}`, 'halted');
      }
    }
  }

  stepped(node: string, input: Input, actions: readonly Action[], machine: Node): void {
    if (input.kind === 'started' || input.kind === 'file-taken') this.#clusters.set(node, machine.cluster);
    if (input.kind === 'started') {
      this.#agents.set(node, new Map());
      this.#powerLosses.set(node, this.#facts.host(node).powerLosses);
      for (const { name } of [...this.#facts.cluster.packages, ...machine.cluster.packages]) {
        this.#jobs.set(`${node} ${name}`, 'halted');
      }
    }
    if (input.kind === 'agent-exited') this.#agents.get(node)?.delete(input.id);
    for (const action of actions) if (action.kind === 'run-agent') this.#run(node, action);
    this.#fenced.stepped(node, input, actions);
  }

  #run(node: string, action: Extract<Action, { kind: 'run-agent' }>): void {
    const target = fenceTarget(action);
    if (target === null) return;
    const running = this.#agents.getOrInsert(node, new Map());
    for (const [other, busy] of running) {
      if (busy === target) {
        this.#facts.violated(
          'S11',
          `${node} ran the agent "${action.id}" on ${target} while "${other}" was still running`,
        );
      }
    }
    running.set(action.id, target);
  }

  journalled({ event, node, package: name = '', from, to, cause }: NodeEvent, machine: Node): void {
    if (event !== 'package' || to === undefined) return;
    const key = `${node} ${name}`;
    const was = this.#jobs.get(key) ?? (from as JobState | undefined) ?? 'halted';
    const is = to as JobState;
    if (from !== undefined && from !== was) {
      this.#facts.violated('S11', `${node} logged that package ${name} had been ${from}, but it had been ${was}`);
    }
    // The source node of a relayed move keeps its addresses and programs while it is `halting`, so the package can resume.
    const resumes =
      was === 'halting' && is === 'suspended' && cause === 'resumed' && !isExclusive(machine.cluster, name);
    if (was !== is && !NEXT[was].includes(is) && !resumes) {
      this.#facts.violated(
        'S11',
        `package ${name} on ${node} made a forbidden transition from ${was} to ${is} (${cause})`,
      );
    }
    this.#jobs.set(key, is);
    if (is !== 'starting' || was === 'starting') return;
    if (this.#fenced.mayHoldOldLease(node)) return;
    this.#fenced.forget(node);
    this.#mayStart(node, name, machine);
  }

  #knows(node: string, address: string): boolean {
    return findFloatingAddress(this.#clusters.get(node) ?? this.#facts.cluster, address) !== undefined;
  }

  /**
   * Checks that the node may start the package. It skips an address that a configuration change has put on hold until
   * its previous owner releases it (rule F4). If such an address is served too early, the check for two owners (rule
   * S1) reports it. The same check covers the source node of a relayed move, which serves while this node starts.
   */
  #mayStart(node: string, name: string, machine: Node): void {
    const { cluster, state } = machine;
    const { nodes } = this.#facts;
    const barred = state.membership.record.document?.file?.barred ?? [];
    const hasQuorum = cluster.quorum !== 'none' && state.membership.record.document?.toQuorum === undefined;
    if (!hasQuorum || cluster.fence !== 'gate') return;
    const addresses = floatingAddressesOfPackage(cluster, name)
      .map(({ id }) => id)
      .filter((address) => !barred.includes(address));
    for (const other of nodes) {
      const host = this.#facts.host(other);
      if (other === node || !host.gateStands || other === relaySource(machine, name)) continue;
      const answered = addresses.find((address) => this.#facts.answering(address).includes(other));
      if (answered !== undefined) {
        this.#facts.violated('S11', `${node} started package ${name} while ${other} was answering for ${answered}`);
      }
      if (this.#fenced.has(other) || host.powerLosses > (this.#powerLosses.get(other) ?? Infinity)) continue;
      const job = this.#jobs.get(`${other} ${name}`) ?? 'halted';
      // Ignore addresses that are not in the other node's configuration, because its nftables rules let unknown
      // addresses pass.
      const isGateOpen = addresses.some((address) => host.lets(address) && this.#knows(other, address));
      if (isGateOpen && (job === 'starting' || job === 'running' || job === 'halting')) {
        this.#facts.violated(
          'S11',
          `${node} started package ${name} while it was ${job} on ${other} with a valid lease`,
        );
      }
    }
  }
}
